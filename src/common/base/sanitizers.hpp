// base/sanitizers.hpp — whether this build has ASan or TSan, which reserve terabytes of address space as shadow memory.
#pragma once

namespace flurm {

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
inline constexpr bool kHasShadowMemory = true;
#elif defined(__has_feature)
inline constexpr bool kHasShadowMemory = (__has_feature(address_sanitizer) + __has_feature(thread_sanitizer)) != 0;
#else
inline constexpr bool kHasShadowMemory = false;
#endif

}  // namespace flurm
