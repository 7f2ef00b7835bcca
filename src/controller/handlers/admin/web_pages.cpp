// handlers/admin/web_pages.cpp — see the header. Source: slurm 26.05 src/slurmctld/http.c.
#include "handlers/admin/web_pages.hpp"

#include <algorithm>
#include <utility>

#include "base/health.hpp"
#include "conf/lines.hpp"
#include "conf/values.hpp"
#include "translate/metrics.hpp"

namespace flurm::ctld {
namespace {

constexpr const char* kIndex =
    "/readyz: 204 while requests are served\n/livez, /healthz: 204 while the controller runs\n/metrics: for "
    "Prometheus\n";
constexpr const char* kMetrics =
    "/metrics/jobs\n/metrics/nodes\n/metrics/partitions\n/metrics/jobs-users-accts\n/metrics/scheduler\n";

rpc::MakePage fixed_page(int status, std::string text) {
  return [page = rpc::WebPage{status, std::move(text)}](const http::Request&) { return page; };
}

bool metrics_need_token(const conf::Config& config) {
  return !config.metrics_auth_users.empty() ||
         (config.private_data != 0 && !conf::has_option(config.metrics_params, "ignore_private_data"));
}

std::string_view token_in(const http::Request& request) {
  constexpr std::string_view kBearer = "Bearer ";
  if (const auto own = request.headers.find("x-slurm-user-token"); own != request.headers.end()) return own->second;
  const auto found = request.headers.find("authorization");
  const std::string_view value = found == request.headers.end() ? std::string_view() : found->second;
  return conf::same_word(value.substr(0, kBearer.size()), kBearer) ? value.substr(kBearer.size()) : std::string_view();
}

/// For root, SlurmUser and the users of MetricsAuthUsers.
rpc::MakePage restricted(Controller& c, rpc::MakePage page) {
  return [page = std::move(page), &authenticator = c.authenticator, &users = c.users, slurm_user = c.slurm_user,
          allowed = c.config->metrics_auth_users](const http::Request& request) -> rpc::WebPage {
    const Result<uid_t> uid = authenticator.token_user(token_in(request));
    if (!uid) return {401, "metrics need a valid token of 'scontrol token', sent as 'Authorization: Bearer TOKEN'\n"};
    if (*uid == 0 || *uid == slurm_user) return page(request);
    const auto user = users.by_uid(*uid);
    if (user && std::ranges::count(conf::split_list(allowed), user->name) != 0) return page(request);
    return {403, "metrics are only for root, SlurmUser and the users of MetricsAuthUsers\n"};
  };
}

/// With ?verbose, it lists the controller's problems for root and SlurmUser.
rpc::MakePage readiness_page(Controller& c) {
  return [&authenticator = c.authenticator, slurm_user = c.slurm_user](const http::Request& request) -> rpc::WebPage {
    if (!request.query.contains("verbose")) return {204, ""};
    const Result<uid_t> uid = authenticator.token_user(token_in(request));
    if (!uid) return {401, "details need a valid token of 'scontrol token', sent as 'Authorization: Bearer TOKEN'\n"};
    if (*uid != 0 && *uid != slurm_user) return {403, "details are only for root and SlurmUser\n"};
    std::string text = "ready\n";
    for (const health::Problem& problem : health::problems()) text += problem.text + "\n";
    return {200, std::move(text)};
  };
}

rpc::MakePage metrics_page(Controller& c, const std::string& path) {
  const auto from_state = [&](std::string (*text)(const state::ClusterState&)) {
    return [text, state = c.replica.snapshot()](const http::Request&) { return rpc::WebPage{200, text(*state)}; };
  };
  if (path == "/metrics") return fixed_page(200, kMetrics);
  if (path == "/metrics/jobs") return from_state(job_metrics);
  if (path == "/metrics/nodes") return from_state(node_metrics);
  if (path == "/metrics/partitions") return from_state(partition_metrics);
  if (path == "/metrics/jobs-users-accts")
    return [&users = c.users, state = c.replica.snapshot()](const http::Request&) {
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
  if (path == "/metrics/scheduler") return fixed_page(200, scheduler_metrics(statistics(c)));
  return fixed_page(404, "no such endpoint; see /metrics for a list\n");
}

}  // namespace

rpc::MakePage web_page(Controller& c, const std::string& path) {
  if (path == "/") return fixed_page(200, kIndex);
  if (path == "/readyz") return readiness_page(c);
  if (path == "/livez" || path == "/healthz") return fixed_page(204, "");
  if (!path.starts_with("/metrics")) return fixed_page(404, "no such endpoint; see / for a list\n");
  if (c.config->metrics_type != "metrics/openmetrics")
    return fixed_page(404, "metrics are disabled; set MetricsType=metrics/openmetrics in slurm.conf\n");
  if (metrics_need_token(*c.config)) return restricted(c, metrics_page(c, path));
  return metrics_page(c, path);
}

}  // namespace flurm::ctld
