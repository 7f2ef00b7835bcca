// admission/array_copies.cpp — see array_copies.hpp.
#include "admission/array_copies.hpp"

#include <algorithm>

namespace flurm::ctld {
namespace {

/// So many are no more than the rest of a record.
constexpr std::size_t kFewCopies = 100;
constexpr std::size_t kDependencyCopiesMax = 1'000'000, kRangeCopiesMax = 10'000'000;

Result<void> check_copies(std::size_t each, std::string_view what, std::size_t records, std::size_t most) {
  if (each <= kFewCopies || each * records <= most) return {};
  return fail(Errc::pathname_too_long, "{} {} for each of {} job records exceed the total limit of {}", each, what,
              records, most);
}

Result<void> check_target(const state::ClusterState& state, const state::Target& target,
                          const std::vector<model::Dependency>* dependencies) {
  const model::Job* any = state.first_of_array(target.job);
  if (!any || !any->array || (!target.whole_array && target.tasks.empty())) return {};
  const JobId id = any->array->array_job;
  const model::Job* own = state.job(id);
  std::size_t split = 0, each = 0;
  if (own && own->array) {
    const model::TaskSet& pending = own->array->pending;
    split = pending.common(target.tasks).count();
    if (split == pending.count()) split = 0;  // they stay together
    FLURM_TRY_VOID(check_copies(pending.ranges().size(), "ranges of tasks", split, kRangeCopiesMax));
    if (split != 0) each = own->dependencies.size();
  }
  if (dependencies) {
    FLURM_TRY_VOID(check_corresponding_copies(*dependencies, any->array->task_count));
    each = std::max(each, dependencies->size());
  }
  if (each <= kFewCopies) return {};  // without a look at all records
  return check_copies(each, "dependencies", state.with_array(id).size() + split, kDependencyCopiesMax);
}

}  // namespace

Result<void> check_array_copies(const state::ClusterState& state, std::span<const state::Target> targets,
                                const std::vector<model::Dependency>* dependencies) {
  for (const state::Target& target : targets) FLURM_TRY_VOID(check_target(state, target, dependencies));
  return {};
}

Result<void> check_corresponding_copies(const std::vector<model::Dependency>& dependencies, std::uint32_t tasks) {
  if (std::ranges::count(dependencies, model::Dependency::Type::after_correspond, &model::Dependency::type) == 0)
    return {};
  return check_copies(dependencies.size(), "dependencies", tasks, kDependencyCopiesMax);
}

}  // namespace flurm::ctld
