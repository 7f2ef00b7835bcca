// ctld/probes.cpp — see probes.hpp.
#include "ctld/probes.hpp"

#include <sys/statvfs.h>
#include "base/health.hpp"
#include "io/file_access.hpp"
#include "io/timer.hpp"
#include "io/worker.hpp"

namespace flurm::ctld {
namespace {

constexpr std::uint64_t kProbeIntervalMs = 5000;

io::Task<> probe_munged(const ControllerContext& context) {
  const health::Problem problem{"munged is not responding, so clients cannot authenticate",
                                health::Severity::unhealthy};
  health::Condition failure;
  while (true) {
    auto pause = io::sleep(context.loop, kProbeIntervalMs);
    co_await pause;
    // The other workers may all be waiting for munged.
    auto probing = io::on_slow_worker(context.loop, [&] {
      const health::BlockingCall call(problem);
      context.authenticator.encode("") ? failure.clear() : failure.set(problem);
    });
    co_await probing;
  }
}

io::Task<> probe_state_save_location(const ControllerContext& context) {
  while (true) {
    auto probing = io::access_file(context.loop, "StateSaveLocation", [path = context.config->state_save_location] {
      struct statvfs about{};  // unlike stat(), it is not answered from NFS's attribute cache
      statvfs(path.c_str(), &about);
    });
    co_await probing;
    auto pause = io::sleep(context.loop, kProbeIntervalMs);
    co_await pause;
  }
}

}  // namespace

void start_probes(const ControllerContext& context) {
  if (context.authenticator.plugin() == wire::AuthSection::munge) io::spawn(probe_munged(context));
  io::spawn(probe_state_save_location(context));
}

}  // namespace flurm::ctld
