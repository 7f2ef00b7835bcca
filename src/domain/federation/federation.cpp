// federation/federation.cpp — see federation.hpp.
#include "federation/federation.hpp"

#include <algorithm>
#include <utility>

#include "base/words.hpp"

namespace flurm::fed {
namespace {

/// "a,b" selects the clusters with either feature, "!a,b" those with neither.
Result<ClusterSet> with_features(const std::vector<Member>& members, std::string_view features) {
  if (features.empty()) return ~ClusterSet{0};
  const bool negated = features.starts_with('!');
  ClusterSet all = 0;
  for (const std::string_view feature : split_names(features.substr(negated ? 1 : 0))) {
    ClusterSet having = 0;
    for (const Member& member : members)
      if (std::ranges::any_of(member.features, [&](const std::string& each) { return same_word(each, feature); }))
        having |= cluster_bit(member.id);
    if (!having) return fail(Errc::invalid_cluster_feature, "no cluster has the feature {}", feature);
    all |= having;
  }
  if (negated && std::ranges::all_of(members, [&](const Member& each) { return (all & cluster_bit(each.id)) != 0; }))
    return fail(Errc::invalid_cluster_feature, "the constraint excludes every cluster");
  return negated ? ~all : all;
}

}  // namespace

bool Sibling::acknowledged(std::uint64_t number) const {
  bool done = true;
  outbox.for_each([&](std::uint64_t oldest, const auto&) {
    done = oldest > number;
    return false;
  });
  return done;
}

const Member* Federation::member(ClusterId id) const {
  const auto found = std::ranges::find(members, id, &Member::id);
  return found == members.end() ? nullptr : &*found;
}

const Member* Federation::member(std::string_view cluster) const {
  const auto found = std::ranges::find_if(members, [&](const Member& each) { return same_word(each.name, cluster); });
  return found == members.end() ? nullptr : &*found;
}

const Sibling* Federation::sibling(ClusterId id) const {
  const auto found = siblings.find(id);
  return found == siblings.end() ? nullptr : &found->second;
}

ClusterSet Federation::others() const {
  ClusterSet all = 0;
  for (const auto& [id, each] : siblings) all |= cluster_bit(id);
  return all;
}

std::string Federation::names(ClusterSet clusters) const {
  std::string list;
  for (const Member& each : members)
    if (clusters & cluster_bit(each.id)) list += (list.empty() ? "" : ",") + each.name;
  return list;
}

void Federation::note_removed(const model::Job& copy, TimeS now) {
  if (std::exchange(removed_pruned, now) != now)
    PersistentMap(removed).for_each([&](std::uint64_t key, const auto& each) {
      if (each->submit_time < now) removed.erase(key);
      return true;
    });
  if (copy.submit_time >= now)
    removed.set(copy.id.v, std::make_shared<const RemovedCopy>(RemovedCopy{copy.id, copy.submit_time}));
}

TimeS Federation::submit_time_of_copy(JobId id, TimeS now) const {
  const RemovedCopy* earlier = removed.find(id.v);
  return earlier ? std::max(now, earlier->submit_time + 1) : now;
}

bool Federation::keeps_connection(std::string_view cluster, TimeS now) const {
  constexpr std::int64_t kConnectBackS = 10;
  const Sibling* from = member(cluster) ? sibling(member(cluster)->id) : nullptr;
  return from &&
         (from->reachable || from->runs_flurm() || now - std::max(from->since, from->connected) < kConnectBackS);
}

Result<ClusterSet> Federation::viable(std::string_view clusters, std::string_view features, bool local_only) const {
  FLURM_TRY(const ClusterSet featured, with_features(members, features));
  ClusterSet named = clusters.empty() || same_word(clusters, "all") ? ~ClusterSet{0} : 0, open = 0;
  for (const std::string_view cluster : split_names(clusters))
    if (const Member* found = member(cluster)) named |= cluster_bit(found->id);
  for (const Member& each : members)
    if (each.accepts_jobs()) open |= cluster_bit(each.id);
  const ClusterSet all = featured & named & open;
  if (!all) return fail(Errc::fed_no_valid_clusters);
  if (!local_only) return all;
  if (all & cluster_bit(self)) return cluster_bit(self);
  return fail(Errc::fed_no_valid_clusters, "this kind of job must run on the cluster where it is submitted");
}

Message Federation::sync_for(ClusterId id, const PersistentMap<model::Job>& jobs, TimeS now) const {
  const Sibling& to = siblings.at(id);
  Message sync{.kind = Kind::sync,
               .number = to.outbox.empty() ? last_number : kUnorderedSync,
               .time = now,
               .received = to.received};
  jobs.for_each([&](std::uint64_t, const auto& job) {
    if (!job->fed) return true;
    const bool is_forgettable = origin_of(job->id) == self && job->state.finished();  // omitting it says the same
    if (origin_of(job->id) == id || (!is_forgettable && (job->fed->viable | job->fed->active) & cluster_bit(id)))
      sync.jobs.push_back({job->id, job->state.number(), job->exit_code, job->start_time});
    return true;
  });
  // A list that exceeds the frame limit would block the connection. FLURM needs it only after a loss of state.
  constexpr std::size_t kJobsMax = 80'000;
  if (to.runs_flurm() && sync.jobs.size() > kJobsMax) return {.kind = Kind::sync, .number = kUnorderedSync};
  return sync;
}

}  // namespace flurm::fed
