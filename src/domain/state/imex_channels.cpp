// state/imex_channels.cpp — see imex_channels.hpp.
#include "state/imex_channels.hpp"

#include <algorithm>

#include "base/bitmap.hpp"

namespace flurm::state {

std::optional<std::uint32_t> find_imex_channel(const ClusterState& state) {
  if (state.settings.imex_channels == 0) return 0;
  Bitmap free(std::min<std::size_t>(state.settings.imex_channels, state.active.size() + 1) + 1);
  free.set_all();
  state.active.for_each([&](std::uint64_t, const auto& job) {
    if (job->allocation && free.test(job->allocation->imex_channel)) free.clear(job->allocation->imex_channel);
    return true;
  });
  const std::size_t channel = free.first(1);
  return channel < free.size() ? std::optional(static_cast<std::uint32_t>(channel)) : std::nullopt;
}

}  // namespace flurm::state
