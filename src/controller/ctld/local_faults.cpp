// ctld/local_faults.cpp — see local_faults.hpp.
#include "ctld/local_faults.hpp"

#include <sys/eventfd.h>

#include <cerrno>
#include <cstring>

#include "exec/fd.hpp"
#include "io/worker.hpp"

namespace flurm::ctld {

std::string LocalFaults::check(std::uint64_t interval_ms, bool has_peers) {
  constexpr std::uint64_t kProbeEveryMs = 250, kProbeAloneEveryMs = 5000, kProbeOverdueMs = 2000;
  since_probe_ms_ += interval_ms;
  if (authenticator_.plugin() == wire::AuthSection::munge && !is_probing_ &&
      since_probe_ms_ >= (has_peers || munged_failed_ ? kProbeEveryMs : kProbeAloneEveryMs))
    io::spawn(probe_munged());
  if (const exec::Fd spare(eventfd(0, EFD_CLOEXEC)); !spare)
    return fmt::format("cannot open a file descriptor: {}", std::strerror(errno));
  if (munged_failed_ || (is_probing_ && since_probe_ms_ >= kProbeOverdueMs))
    return "munged is not responding, so clients cannot authenticate";
  return {};
}

io::Task<> LocalFaults::probe_munged() {
  is_probing_ = true;
  since_probe_ms_ = 0;
  // The other workers may all be waiting for munged.
  auto probing = io::on_slow_worker(loop_, [this] { return authenticator_.encode("").has_value(); });
  const bool responded = co_await probing;
  munged_failed_ = !responded;
  is_probing_ = false;
}

}  // namespace flurm::ctld
