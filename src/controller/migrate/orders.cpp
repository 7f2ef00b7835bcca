// migrate/orders.cpp — see orders.hpp.
#include "migrate/orders.hpp"

#include <algorithm>
#include <set>

#include "base/hostlist.hpp"
#include "base/slurm_releases.hpp"
#include "conf/lines.hpp"

namespace flurm::migrate {

using state::Migration;
using Mode = Migration::Mode;
using Phase = Migration::Phase;

namespace {

/// Far enough from Slurm's numbers for months beside it.
std::uint32_t first_own_id(const model::Settings& settings, std::uint32_t slurms_next) {
  const std::uint32_t gap = std::clamp<std::uint32_t>((settings.max_job_id - settings.first_job_id) / 8, 1, 5'000'000);
  const std::uint64_t first = (std::uint64_t{slurms_next} / gap + 2) * gap;
  return static_cast<std::uint32_t>(first + gap <= settings.max_job_id ? first : settings.first_job_id + gap);
}

Result<void> give(const state::ClusterState& state, const Order& order, Migration& to) {
  if (order.mode != Mode::active)
    return fail(Errc::einval, "partitions and nodes can be specified only for mode active");
  if (!order.partitions.empty()) {
    const auto names = conf::split_list(order.partitions);
    const std::set<std::string> once(names.begin(), names.end());
    to.partitions.assign(once.begin(), once.end());
  }
  std::set<model::NodeId> nodes;
  for (const std::string& name : to.partitions) {
    const model::Partition* partition = state.partition(name);
    if (!partition) return fail(Errc::einval, "unknown partition '{}'; see 'sinfo -a'", name);
    if (order.nodes.empty()) nodes.insert(partition->nodes.begin(), partition->nodes.end());
  }
  const auto names = expand_hosts(order.nodes);
  if (!names) return fail(Errc::einval, "nodes: {}", names.error().text);
  for (const std::string& name : *names) {
    const model::Node* node = state.node(name);
    if (!node) return fail(Errc::einval, "node '{}' is not in slurm.conf", name);
    nodes.insert(node->id);
  }
  to.given_nodes.assign(nodes.begin(), nodes.end());
  return {};
}

Result<void> go_back(const state::ClusterState& state, const Order& order, Migration& to) {
  bool rewrites = false;  // the files that wait for slurmctld are of another release
  if (!order.release.empty() || to.slurm_protocol == 0) {
    FLURM_TRY(const std::uint16_t protocol, protocol_of_release(order.release));
    rewrites = to.phase == Phase::awaiting_slurm && protocol != to.slurm_protocol;
    if (!to.beside_slurm() || rewrites) to.slurm_protocol = protocol;
  }
  const bool has_none =
      !rewrites && to.mode == Mode::shadow && !to.frozen() && state.jobs.empty() && state.reports.empty();
  to.going_back = !has_none;
  if (to.beside_slurm() && !to.frozen()) to.phase = has_none ? Phase::awaiting_slurm : Phase::stopping_slurm;
  return {};
}

}  // namespace

Result<std::uint16_t> protocol_of_release(const std::string& release) {
  const auto* found = std::ranges::find(wire::kVersions, release, wire::release_name);
  if (found != wire::kVersions.end()) return *found;
  return fail(Errc::einval, "--release must specify the Slurm release of your slurmctld; allowed: {} to {}",
              wire::release_name(wire::kOldestVersion), wire::release_name(wire::kNewestVersion));
}

Result<Migration> after_order(const state::ClusterState& state, const Order& order, std::uint32_t slurms_next_id) {
  Migration to = state.migration;
  to.failure.clear();
  if (!order.partitions.empty() || !order.nodes.empty()) FLURM_TRY_VOID(give(state, order, to));
  if (!order.mode) {
    FLURM_TRY_VOID(go_back(state, order, to));
  } else if (to.going_back) {
    return fail(Errc::einval, "a rollback is in progress; run 'flurm migrate roll-back' to finish it");
  } else if (order.mode == Mode::standalone) {
    if (to.beside_slurm() && !to.frozen()) to.phase = Phase::stopping_slurm;
  } else if (!to.beside_slurm()) {
    return fail(Errc::einval, "FLURM is not running beside a slurmctld; run 'flurm migrate roll-back' first");
  } else {
    to.mode = *order.mode;
    const bool takes_jobs = to.mode == Mode::primary || (to.mode == Mode::active && !to.partitions.empty());
    if (takes_jobs && to.first_job_id == 0) to.first_job_id = first_own_id(state.settings, slurms_next_id);
  }
  FLURM_TRY_VOID(state::check_transition(state, to));
  return to;
}

Migration after_phase(Migration migration) {
  switch (migration.phase) {
    case Phase::stopping_slurm:
      migration.phase = Phase::adopting;
      break;
    case Phase::adopting:
      return {.revision = migration.revision,
              .going_back = migration.going_back,
              .slurm_protocol = migration.slurm_protocol,
              .slurm_host = migration.slurm_host,
              .slurm_port = migration.slurm_port};
    case Phase::none:
      if (migration.going_back) migration.phase = Phase::writing;
      break;
    case Phase::writing:
      migration.mode = Mode::shadow;
      migration.phase = Phase::awaiting_slurm;
      migration.going_back = false;
      break;
    case Phase::awaiting_slurm:
      migration.phase = Phase::none;
      break;
  }
  return migration;
}

Migration after_failure(Migration migration, std::string why) {
  migration.phase = migration.phase == Phase::stopping_slurm ? Phase::awaiting_slurm : Phase::none;
  migration.going_back = false;
  migration.failure = std::move(why);
  return migration;
}

}  // namespace flurm::migrate
