// noded/supervisors/spare_supervisors.cpp — see spare_supervisors.hpp.
#include "noded/supervisors/spare_supervisors.hpp"

#include <poll.h>

#include <cstddef>
#include <utility>

namespace flurm::noded {
namespace {

constexpr std::size_t kSparesMax = 16;
/// A spare waits for once to twice this time.
constexpr std::uint64_t kLookMs = 1000;

/// A spare says nothing; so it has been killed.
bool has_hung_up(const exec::Fd& socket) {
  pollfd news{socket.get(), POLLIN, 0};
  return poll(&news, 1, 0) != 0;
}

}  // namespace

SpareSupervisors::SpareSupervisors(io::Loop& loop) : timer_(loop, [this] { dismiss_stale(); }) {}

void SpareSupervisors::keep(std::uint32_t uid, exec::Fd socket) {
  if (!socket) return;
  if (spares_.size() == kSparesMax) spares_.pop_front();
  spares_.push_back({.uid = uid, .socket = std::move(socket)});
  if (!timer_.running()) timer_.start(kLookMs, kLookMs);
}

exec::Fd SpareSupervisors::take(std::uint32_t uid) {
  for (auto spare = spares_.end(); spare != spares_.begin();) {
    if ((--spare)->uid != uid) continue;
    exec::Fd socket = std::move(spare->socket);
    spare = spares_.erase(spare);
    if (!has_hung_up(socket)) return socket;
  }
  return {};
}

void SpareSupervisors::dismiss_stale() {
  std::erase_if(spares_, [](const Spare& spare) { return spare.is_stale; });
  for (Spare& spare : spares_) spare.is_stale = true;
  if (spares_.empty()) timer_.stop();
}

}  // namespace flurm::noded
