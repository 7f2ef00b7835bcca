// state_convert/dependencies.cpp — the dependencies of our jobs, and those that we test for other clusters.
#include "state_convert/records.hpp"

namespace flurm::handover {
namespace {

/// Of Dependency::depend_flags.
constexpr std::uint16_t kDependOr = 1, kDependRemote = 2;

}  // namespace

Result<std::vector<model::Dependency>> read_dependencies(std::string_view text,
                                                         const std::vector<slurm::Dependency>& records) {
  using Type = model::Dependency::Type;
  using State = model::Dependency::State;
  std::vector<model::Dependency> out;
  if (text.empty()) return out;  // all are satisfied
  for (const slurm::Dependency& each : records) {
    const auto type = static_cast<Type>(each.depend_type);
    if (type < Type::after || type > Type::after_burst_buffer ||
        each.depend_state > static_cast<std::uint32_t>(State::failed))
      return fail(Errc::dependency, "its dependency {} has an unknown type or state", text);
    out.push_back({.type = type,
                   .job = {each.job_id},
                   .task = type == Type::singleton ? kNoVal32 : each.array_task_id,
                   .after_minutes = each.depend_time / 60,
                   .or_next = (each.depend_flags & kDependOr) != 0,
                   .state = static_cast<State>(each.depend_state)});
  }
  return out;
}

std::vector<slurm::Dependency> write_dependencies(const Writing& to,
                                                  const std::vector<model::Dependency>& dependencies) {
  std::vector<slurm::Dependency> records;
  for (const model::Dependency& each : dependencies) {
    slurm::Dependency& out = records.emplace_back();
    out.job_id = each.job.v;
    // slurmctld matches a sibling's results by these, and stores 0 for a singleton.
    out.array_task_id = out.parsed_array_task_id = each.job.v == 0 ? 0 : each.task;
    out.depend_type = static_cast<std::uint16_t>(each.type);
    if (each.or_next) out.depend_flags |= kDependOr;
    if (to.state.federation.sibling(model::origin_of(each.job))) out.depend_flags |= kDependRemote;
    out.depend_state = static_cast<std::uint32_t>(each.state);
    out.depend_time = each.after_minutes * 60;
  }
  return records;
}

}  // namespace flurm::handover
