// handlers/admin/web_pages.cpp — see the header. Source: slurm 26.05 src/slurmctld/http.c.
#include "handlers/admin/web_pages.hpp"

#include <utility>

#include "translate/metrics.hpp"

namespace flurm::ctld {
namespace {

constexpr const char* kIndex =
    "/readyz: 204 while requests are served\n/livez, /healthz: 204 while the controller runs\n/metrics: for "
    "Prometheus\n";
constexpr const char* kMetrics =
    "/metrics/jobs\n/metrics/nodes\n/metrics/partitions\n/metrics/jobs-users-accts\n/metrics/scheduler\n";

}  // namespace

std::function<rpc::WebPage()> web_page(Controller& c, const std::string& path) {
  const auto fixed = [](int status, std::string text) {
    return [page = rpc::WebPage{status, std::move(text)}] { return page; };
  };
  if (path == "/") return fixed(200, kIndex);
  if (path == "/readyz" || path == "/livez" || path == "/healthz") return fixed(204, "");
  if (!path.starts_with("/metrics")) return fixed(404, "no such endpoint; see / for a list\n");
  if (c.config->metrics_type != "metrics/openmetrics")
    return fixed(404, "metrics are disabled; set MetricsType=metrics/openmetrics in slurm.conf\n");
  // Nobody knows here who asks.
  if (c.config->private_data != 0)
    return fixed(403, "metrics are not available on this port when PrivateData is set\n");
  const auto from_state = [&](std::string (*text)(const state::ClusterState&)) {
    return [text, state = c.replica.snapshot()] { return rpc::WebPage{200, text(*state)}; };
  };
  if (path == "/metrics") return fixed(200, kMetrics);
  if (path == "/metrics/jobs") return from_state(job_metrics);
  if (path == "/metrics/nodes") return from_state(node_metrics);
  if (path == "/metrics/partitions") return from_state(partition_metrics);
  if (path == "/metrics/jobs-users-accts")
    return [&users = c.users, state = c.replica.snapshot()] {
      bool timed_out = false;
      const auto name = [&](std::uint32_t uid) {
        if (!timed_out) {
          const auto found = users.by_uid(uid);
          timed_out = !found && found.error().code == Errc::timed_out;
        }
        const auto user = users.cached_by_uid(uid);
        return user ? user->name : std::to_string(uid);
      };
      return rpc::WebPage{200, user_metrics(*state, name)};
    };
  if (path == "/metrics/scheduler") return fixed(200, scheduler_metrics(statistics(c)));
  return fixed(404, "no such endpoint; see /metrics for a list\n");
}

}  // namespace flurm::ctld
