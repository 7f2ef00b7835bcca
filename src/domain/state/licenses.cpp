// state/licenses.cpp — see licenses.hpp.
#include "state/licenses.hpp"

#include <optional>

#include "model/license_request.hpp"
#include "state/format.hpp"

namespace flurm::state {

model::Licenses licenses_in_use(const ClusterState& state) {
  model::Licenses used;
  state.active.for_each([&](std::uint64_t, const auto& job) {
    if (job->state.running() || job->state.suspended())
      for (const auto& [name, count] : model::licenses_of(job->licenses())) used[name] += count;
    return true;
  });
  return used;
}

void update_license_deficits(ClusterState& state, const acct::Books& before) {
  if (state.format < kHasCurrentLimits) return;
  std::optional<model::Licenses> used;
  std::string deficits;
  for (const auto& [id, resource] : state.books->resources.rows()) {
    if (resource->last_consumed == 0) continue;
    const std::string name = resource->name + "@" + resource->server;
    std::uint64_t deficit = model::license_count(state.license_deficits, name);
    if (const acct::Resource* old = before.resources.find(id); !old || *old != *resource) {
      if (!used) used = licenses_in_use(state);
      deficit = resource->deficit(state.settings.cluster_name, (*used)[name]);
    }
    if (deficit != 0) deficits += fmt::format("{}{}:{}", deficits.empty() ? "" : ",", name, deficit);
  }
  state.license_deficits = std::move(deficits);
}

void hold_for_missing_licenses(const ClusterState& state, model::Job& job) {
  const std::string& request = job.request->licenses;
  if (state.format < kHasCurrentLimits || job.priority == 0 || request.empty()) return;
  if (model::check_license_request(request, model::licenses_of(state.licenses()), state.settings.allow_zero_licenses))
    return;
  job.priority = 0;
  job.reason = model::JobReason::held_admin;
  job.state_desc = fmt::format("License request '{}' is no longer valid, holding job", request);
}

std::string with_license_servers(const ClusterState& state, std::string_view list) {
  if (!state.settings.fuzzy_licenses || list.empty()) return std::string(list);
  return model::with_license_servers(list, model::licenses_of(state.licenses()));
}

}  // namespace flurm::state
