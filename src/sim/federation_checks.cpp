// sim/federation_checks.cpp — see federation_checks.hpp.
#include "sim/federation_checks.hpp"

#include "ctld/core.hpp"
#include "fmt/format.h"

namespace flurm::sim {
namespace {

/// Null without a leader.
ctld::Replica::Snapshot leader_state(const MemberCluster& cluster) {
  const Controller* leader = cluster.judge.leader();
  return leader ? leader->core().replica().snapshot() : nullptr;
}

std::string cluster_of(const Ledger::Run& run) { return run.name.substr(0, run.name.find('-')); }

std::string describe_job(const model::Job& job) {
  const std::string text = fmt::format("job {} ({}) state={:#x} reason={} restarts={}", job.id.v, job.request->name,
                                       job.state.number(), static_cast<unsigned>(job.reason), job.restart_count);
  if (!job.fed) return text + " not federated";
  const model::Federated& record = *job.fed;
  return text + fmt::format(
                    " holder={} started={} blocked={} viable={:03b} active={:03b} declined={:03b} asked={:03b} "
                    "awaited={:03b} due={}",
                    record.holder, record.started, record.blocked, record.viable, record.active, record.declined,
                    record.asked, record.awaited, record.due.v);
}

std::string describe_link(const MemberCluster& from, model::ClusterId to, const fed::Sibling& sibling) {
  return fmt::format("{} to cluster {}: reachable={} synced={} outbox={} last_sent={} received={}", from.name, to,
                     sibling.reachable, sibling.synced, sibling.outbox.size(), sibling.last_sent, sibling.received);
}

/// Nodes do not fail and users do not requeue, so even a run with another restart count is one too many.
std::string check_job(const model::Job& job, const Promises& promises, const Ledger& ledger) {
  const auto allowed = promises.clusters.find(job.request->name.str());
  unsigned runs = 0;
  for (const auto& [key, run] : ledger.runs) {
    if (key.first != job.id.v) continue;
    runs += run.begun;
    if (allowed != promises.clusters.end() && !allowed->second.contains(cluster_of(run)))
      return fmt::format("ran on {} despite --clusters={}", run.name, allowed->second);
  }
  if (runs > 1) return fmt::format("ran {} times", runs);
  if (job.state.base == model::JobBase::complete && runs == 1) return {};
  if (job.state.base == model::JobBase::cancelled && promises.cancels_sent.contains(job.id.v)) return {};
  return fmt::format("lost after {} runs", runs);
}

}  // namespace

std::string check_links(const MemberClusters& clusters) {
  for (const auto& cluster : clusters) {
    const auto state = leader_state(*cluster);
    if (!state) return cluster->name + " has no leader";
    if (state->federation.self != cluster->id)
      return fmt::format("{} has not joined the federation (state format {})", cluster->name, state->format);
    for (const auto& [id, sibling] : state->federation.siblings)
      if (!sibling.reachable || !sibling.runs_flurm() || !sibling.outbox.empty())
        return "stalled link from " + describe_link(*cluster, id, sibling);
  }
  return {};
}

std::string check_drained(const MemberClusters& clusters, const Ledger& ledger) {
  for (const auto& cluster : clusters) {
    const auto state = leader_state(*cluster);
    if (!state) return cluster->name + " has no leader";
    std::string broken;
    state->jobs.for_each([&](std::uint64_t, const auto& job) {
      if (!job->state.finished()) broken = fmt::format("unfinished on {}: {}", cluster->name, describe_job(*job));
      return broken.empty();
    });
    if (!broken.empty()) return broken;
  }
  for (const auto& [key, run] : ledger.runs)
    if (!run.over) return fmt::format("job {} still runs on {}", key.first, run.name);
  return {};
}

std::string check_runs(const MemberClusters& clusters, const Ledger& ledger) {
  for (const auto& cluster : clusters) {
    const auto state = leader_state(*cluster);
    for (const auto& [id, name] : cluster->promises.accepted) {
      const model::Job* job = state->job(JobId{id});
      if (!job) return fmt::format("job {} ({}) is missing at its origin", id, name);
      if (const std::string broken = check_job(*job, cluster->promises, ledger); !broken.empty())
        return broken + ": " + describe_job(*job);
    }
  }
  return {};
}

std::uint64_t count_remote_runs(const MemberClusters& clusters, const Ledger& ledger) {
  std::uint64_t count = 0;
  for (const auto& [key, run] : ledger.runs)
    for (const auto& cluster : clusters)
      if (cluster->id == model::origin_of(JobId{key.first}) && cluster->name != cluster_of(run)) ++count;
  return count;
}

std::string describe_federation(const MemberClusters& clusters, const Ledger& ledger) {
  std::string text;
  for (const auto& cluster : clusters) {
    const auto state = leader_state(*cluster);
    text += fmt::format("cluster {} ({}): leader {}, {} submissions refused\n", cluster->id, cluster->name,
                        state ? cluster->judge.leader()->machine().name : "none", cluster->promises.refused);
    if (!state) continue;
    for (const auto& [id, sibling] : state->federation.siblings)
      text += "  " + describe_link(*cluster, id, sibling) + "\n";
    state->jobs.for_each([&](std::uint64_t, const auto& job) {
      text += "  " + describe_job(*job) + "\n";
      return true;
    });
  }
  for (const auto& [key, run] : ledger.runs)
    text += fmt::format("job {} run {}: node={} starts={} ended={}\n", key.first, key.second, run.name, run.begun,
                        run.over);
  return text;
}

}  // namespace flurm::sim
