// cli/observe.cpp — see observe.hpp.
#include "cli/observe.hpp"

#include <algorithm>

#include "base/hidden_details.hpp"
#include "base/hostlist.hpp"
#include "cli/control.hpp"
#include "cli/history.hpp"
#include "fmt/ranges.h"

namespace flurm::cli {
namespace {

Result<Site> whom_to_ask(const ObserveOptions& options, bool leader_first) {
  FLURM_TRY(Site site, find_site(options.local_dir));
  if (!options.controller.empty()) {
    const auto named = std::ranges::find(site.names, options.controller);
    if (named == site.names.end())
      return fail(Errc::einval, "--controller: unknown controller '{}'; the controllers are {}", options.controller,
                  fmt::join(site.names, ", "));
    site.hosts = {site.hosts[static_cast<std::size_t>(named - site.names.begin())]};
  }
  if (!leader_first || site.hosts.size() < 2) return site;
  const auto leader = std::ranges::find_if(site.hosts, [&](const std::string& host) {
    return http_get(site, host, "/health").value_or("").contains(R"("consensus":"leader")");
  });
  if (leader != site.hosts.end()) std::iter_swap(site.hosts.begin(), leader);
  return site;
}

}  // namespace

Result<void> print_report(const ObserveOptions& options, const std::string& path, bool leader_first,
                          const std::string& parameters) {
  FLURM_TRY(const Site site, whom_to_ask(options, leader_first));
  std::string query = "?" + parameters + (options.json ? "" : "format=text&");
  query.pop_back();
  FLURM_TRY(const std::string page, read_page(site, path, query, true));
  fmt::print("{}", page);
  return {};
}

Result<void> print_report(const ObserveOptions& options, const std::string& path, const Parameters& parameters,
                          bool takes_times) {
  std::string query;
  for (auto [name, value] : parameters) {
    if (takes_times && (name == "since" || name == "until")) {
      FLURM_TRY(const TimeS time, parse_time(value));
      value = std::to_string(time.v);
    }
    query += fmt::format("{}={}&", name, percent_encoded(value));
  }
  return print_report(options, path, false, query);
}

Result<void> explain_job(const ObserveOptions& options, const std::string& job) {
  const std::string named = job.substr(0, std::min(job.find("_["), job.find("_*")));  // a whole array
  if (named.empty() || named.find_first_not_of("0123456789_+") != named.npos)
    return fail(Errc::einval,
                "'{}' is not a valid job ID; use 12, 12_3 (array task) or 12+1 (heterogeneous job component)", job);
  Result<void> explained = print_report(options, "/api/jobs/" + named + "/explain", false);
  if (explained || explained.error().code != Errc::error) return explained;
  const bool is_purged = explained.error().text.contains("not found") || explained.error().text.contains("no longer");
  return is_purged && print_report(options, "/api/jobs/" + named + "/attempts", false) ? Result<void>() : explained;
}

Result<void> explain_node(const ObserveOptions& options, const std::string& node) {
  if (!valid_host_name(node)) return fail(Errc::einval, "--node: '{}' is not the name of a node", node);
  return print_report(options, "/api/nodes/" + node + "/attempts", false);
}

int check_health(const ObserveOptions& options) {
  const auto site = whom_to_ask(options, true);
  const std::string query = options.json ? "" : "?format=text";
  auto page = site ? read_page(*site, "/health", query, false) : fail(site.error());
  // Without a credential at first, because the fault may be in authentication.
  if (page && page->contains(health::kHidden)) page = read_page(*site, "/health", query, true).value_or(*page);
  if (!page) {
    fmt::print(options.json ? stderr : stdout, "{}: {}\n", site ? "unhealthy" : "unknown", page.error().text);
    return site ? 2 : 3;
  }
  fmt::print("{}", *page);
  const std::string word =
      options.json ? read_fields(*page).value_or(Fields{})["status"] : page->substr(0, page->find(':'));
  return word == "healthy" ? 0 : word == "degraded" ? 1 : 2;
}

}  // namespace flurm::cli
