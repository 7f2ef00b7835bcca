// state/commands/migration.cpp — see state/cluster/migration.hpp.
#include "state/cluster/migration.hpp"

#include <algorithm>
#include <array>

#include "codec/archive.hpp"
#include "state/accounting/budgets.hpp"
#include "state/commands/handlers.hpp"
#include "state/edit.hpp"
#include "state/format.hpp"

namespace flurm::state {
namespace {

using Mode = Migration::Mode;
using Phase = Migration::Phase;

constexpr std::array<std::string_view, 4> kModeNames = {"standalone", "shadow", "active", "primary"};
constexpr std::array<std::string_view, 5> kPhaseNames = {"none", "stopping_slurm", "adopting", "writing",
                                                         "awaiting_slurm"};

bool may_follow(const Migration& from, const Migration& to) {
  const bool same_mode = from.mode == to.mode;
  if (from.phase == to.phase && same_mode) return true;
  switch (from.phase) {
    case Phase::none:
      if (to.phase == Phase::stopping_slurm || to.phase == Phase::awaiting_slurm)
        return same_mode && from.beside_slurm();
      if (to.phase == Phase::writing) return same_mode && !from.beside_slurm();
      return to.phase == Phase::none && from.beside_slurm() && to.beside_slurm() &&
             (from.mode == Mode::active || to.mode == Mode::active);
    case Phase::stopping_slurm:
      return same_mode && to.phase != Phase::writing;
    case Phase::adopting:
      return !to.beside_slurm() && (to.phase == Phase::none || to.phase == Phase::writing);
    case Phase::writing:
      return to.phase == Phase::none ? same_mode : to.phase == Phase::awaiting_slurm && to.mode == Mode::shadow;
    case Phase::awaiting_slurm:
      return same_mode && (to.phase == Phase::none || to.phase == Phase::stopping_slurm);
  }
  return false;
}

/// All that was written into Slurm's files goes, without a word to nodes or accounting.
void forget_what_slurm_has(ClusterState& state) {
  state.jobs.for_each([&](std::uint64_t, const auto& job) {
    forget_charges(state, *job);
    return true;
  });
  state.jobs = state.pending = state.active = state.dependent = state.planned = state.timed = state.buffered = {};
  state.stall_watched = state.keeping = {};
  state.replacements = {};
  state.effects = state.job_effects = {};
  state.federation = {.revision = state.federation.revision, .last_number = state.federation.last_number};
  state.federation_timers = {};
  state.array_tasks = {};
  state.array_counts = {};
  state.task_records = {};
  state.task_records_by_user = {};
  state.dependency_watch.forget();
  state.finished = {};
  state.steps = {};
  state.step_sums = {};
  state.steps_with_ports = {};
  state.submitted = {};
  state.crontabs = {};
  state.reports = {};
  state.assoc_usage = state.qos_usage = {};
  state.orphaned_usage.clear();
  state.step_reports = state.tasks_without_record = state.pending_tasks = 0;
  state.reservations.clear();
  state.triggers.clear();
  state.events.clear();
  state.next_job_id = 1;
  for (const auto& [name, id] : *state.node_ids) {
    edit_node(state, id, [](model::Node& node) {
      node.jobs.clear();
      node.completing_jobs.clear();
    });
    recount_node(state, id);
  }
}

}  // namespace

void fields(codec::Archive& ar, Migration& migration) {
  ar("revision", migration.revision);
  ar("mode", migration.mode);
  ar("phase", migration.phase);
  ar("going_back", migration.going_back);
  ar("since", migration.since);
  ar("slurm_protocol", migration.slurm_protocol);
  ar("slurm_host", migration.slurm_host);
  ar("slurm_port", migration.slurm_port);
  ar("first_job_id", migration.first_job_id);
  ar("partitions", migration.partitions);
  ar("given_nodes", migration.given_nodes);
  ar("held_nodes", migration.held_nodes);
  ar("closed_partitions", migration.closed_partitions);
  ar("failure", migration.failure);
  ar("paused_partitions", migration.paused_partitions, codec::since(15));
}

std::string_view name_of(Mode mode) { return kModeNames.at(static_cast<std::size_t>(mode)); }
std::string_view name_of(Phase phase) { return kPhaseNames.at(static_cast<std::size_t>(phase)); }

std::optional<Mode> migration_mode(std::string_view name) {
  const auto* found = std::ranges::find(kModeNames, name);
  if (found == kModeNames.end()) return std::nullopt;
  return static_cast<Mode>(found - kModeNames.begin());
}

Result<void> check_transition(const ClusterState& state, const Migration& to) {
  const Migration& from = state.migration;
  if (from.revision == 0 && to.mode == Mode::shadow && to.phase == Phase::none) {
    if (state.jobs.empty()) return {};
    return fail(Errc::einval, "this controller has {} jobs of its own: mode shadow begins with an empty RaDataDir",
                state.jobs.size());
  }
  if (!may_follow(from, to)) {
    if (from.phase != Phase::none)
      return fail(Errc::einval,
                  "a step is not finished ({}); allowed: flurm migrate take-over, flurm migrate roll-back",
                  name_of(from.phase));
    return fail(Errc::einval, "mode {} cannot follow {}; allowed: {}", name_of(to.mode), name_of(from.mode),
                from.beside_slurm() ? "active, standalone" : "flurm migrate roll-back");
  }
  for (const model::NodeId id : from.held_nodes) {
    const model::Node* node = state.node(id);
    if (node && to.beside_slurm() && !std::ranges::binary_search(to.held_nodes, id) &&
        node->jobs.size() + node->completing_jobs.size() != 0)
      return fail(Errc::einval, "node {} cannot go back to Slurm while it has jobs", node->config.name);
  }
  return {};
}

bool is_slurms(const ClusterState& state, JobId job) {
  const Migration& migration = state.migration;
  if (!migration.beside_slurm() || state.job(job)) return false;
  return migration.first_job_id == 0 || job.v < migration.first_job_id || job.v >= state.next_job_id;
}

void mark_slurms_nodes(ClusterState& state) {
  const Migration& migration = state.migration;
  if (migration.revision == 0 || !state.node_ids) return;
  for (const auto& [name, id] : *state.node_ids) {
    const bool slurms = migration.beside_slurm() && !std::ranges::binary_search(migration.held_nodes, id);
    if (state.node(id)->slurms != slurms) edit_node(state, id, [&](model::Node& node) { node.slurms = slurms; });
  }
}

Reply apply_to(ClusterState& state, const SetMigration& command) {
  const Migration from = state.migration;
  const Migration& to = command.to;
  if (to.revision != from.revision) return {.code = Errc::outdated, .text = "another step of the migration came first"};
  if (const auto allowed = check_transition(state, to); !allowed)
    return {.code = allowed.error().code, .text = allowed.error().text};
  state.migration = to;
  ++state.migration.revision;
  state.migration.since = to.mode == from.mode && to.phase == from.phase ? from.since : state.now;
  if (!from.beside_slurm() && to.beside_slurm() && state.node_ids) forget_what_slurm_has(state);
  if (to.first_job_id != 0 && to.first_job_id != from.first_job_id) state.next_job_id = to.first_job_id;
  mark_slurms_nodes(state);
  if (from.beside_slurm() && !to.beside_slurm()) {
    state.own_assoc_usage = state.own_qos_usage = {};
    state.dependency_watch.forget();  // what waited for a job of Slurm's has not been tested
    // Only now can a dependency on a number of Slurm's be seen to mean a whole array.
    PersistentMap<model::Job>(state.dependent).for_each([&](std::uint64_t, const auto& job) {
      edit_job(state, job->id, [&](model::Job& changed) { bind_dependencies(state, changed.dependencies); });
      return true;
    });
    state.dependencies_stale = true;
  }
  state.jobs_changed = state.nodes_changed = state.partitions_changed = state.reservations_changed = state.now;
  return {};
}

Reply apply_to(ClusterState& state, const SettleDependencies& command) {
  if (!state.dependent.find(command.job.v)) return {};
  edit_job(state, command.job, [&](model::Job& job) {
    for (std::size_t i = 0; i < std::min(job.dependencies.size(), command.dependencies.size()); ++i) {
      model::Dependency open = command.dependencies[i];
      open.state = model::Dependency::State::unfulfilled;
      if (job.dependencies[i] == open) job.dependencies[i] = command.dependencies[i];
    }
  });
  refresh_dependencies_of(state, command.job);
  return {};
}

}  // namespace flurm::state
