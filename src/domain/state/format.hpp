// state/format.hpp — the number of the stored form, in front of everything that is stored or sent to other controllers.
//
// A release reads kOldestFormat to kFormat, and refuses others by name instead of misreading them. Its controllers can
// work beside those of the last release, so what they store and tell each other is written in the format *in use*,
// ClusterState::format, which the command UseFormat raises when all members know a newer one. Data in a format before
// the last release's is only replayed: the first leader raises that format before it does anything else.
//
// docs/develop/adding-a-command.md says how to change what is stored.
#pragma once
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "base/result.hpp"
#include "codec/pack.hpp"
#include "codec/unpack.hpp"
#include "model/format.hpp"

namespace flurm::state {

/// The newest format that this build knows. Defined in format.cpp alone, so that a build of the next release, for tests,
/// differs in one file (src/programs/programs.cmake).
extern const std::uint16_t kFormat;
using model::kLastReleaseFormat;
using model::kOldestFormat;

/// Whether controllers of this release serve a cluster that has this format in use.
constexpr bool can_run_in(std::uint16_t format) { return format >= kLastReleaseFormat; }

/// What users get from a format that the last release does not have.
struct Feature {
  std::uint16_t since;
  std::string_view name;
};
std::span<const Feature> features();

/// u16 format (big-endian), then the value in it.
template <class T>
std::string pack_with_format(const T& value, std::uint16_t format) {
  return codec::pack(format, format) + codec::pack(value, format);
}

/// The format in front of what pack_with_format() has written. Errors: corrupt.
inline Result<std::uint16_t> stored_format(std::string_view bytes) {
  return codec::unpack<std::uint16_t>(bytes.substr(0, 2), kFormat);
}

/// Errors: corrupt, also for formats that this release does not read; the text begins with `what`. `also`: an earlier one
/// that it may be in.
template <class T>
Result<T> unpack_with_format(std::string_view bytes, std::string_view what, std::uint16_t also = kOldestFormat) {
  if (bytes.size() < 2) return fail(Errc::corrupt, "{}: {} bytes", what, bytes.size());
  const auto format = stored_format(bytes);
  if (!format || ((*format < kOldestFormat || *format > kFormat) && *format != also))
    return fail(Errc::corrupt, "{}: format {}, this release reads formats {} to {}", what, format ? *format : 0,
                kOldestFormat, kFormat);
  auto value = codec::unpack<T>(bytes.substr(2), *format);
  if (!value) return fail(Errc::corrupt, "{}: {}", what, value.error().text);
  return value;
}

}  // namespace flurm::state
