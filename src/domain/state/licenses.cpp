// state/licenses.cpp — see licenses.hpp.
#include "state/licenses.hpp"

#include <optional>

#include "state/format.hpp"

namespace flurm::state {

model::Licenses licenses_in_use(const ClusterState& state) {
  model::Licenses used;
  state.active.for_each([&](std::uint64_t, const auto& job) {
    if (job->state.running() || job->state.suspended())
      for (const auto& [name, count] : model::licenses_of(job->request->licenses)) used[name] += count;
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
  if (state.format < kHasCurrentLimits || job.priority == 0) return;
  for (const auto& [name, count] : model::licenses_of(job.request->licenses)) {
    if (count <= model::license_count(state.licenses(), name)) continue;
    job.priority = 0;
    job.reason = model::JobReason::held_admin;
    job.state_desc = fmt::format("License request '{}' is no longer valid, holding job", job.request->licenses.str());
  }
}

}  // namespace flurm::state
