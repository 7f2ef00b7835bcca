// federation/dependencies.cpp — a dependency is tested by the origin of the job that it names; a singleton by everyone.
#include <algorithm>

#include "federation/protocol.hpp"
#include "model/dependency.hpp"

namespace flurm::fed {
namespace {

using model::Dependency;

bool is_open(const Dependency& dependency) { return dependency.state == Dependency::State::unfulfilled; }
bool is_singleton(const Dependency& dependency) { return dependency.type == Dependency::Type::singleton; }

/// Slurm may report "12" as the whole array "12_*".
auto identity(const Dependency& each) {
  return std::tuple(each.type, each.job.v, each.task == kInfinite32 ? kNoVal32 : each.task, each.after_minutes);
}
using Results = std::map<decltype(identity({})), Dependency::State>;

Results by_identity(const std::vector<Dependency>& dependencies) {
  Results results;
  for (const Dependency& each : dependencies) results[identity(each)] = each.state;
  return results;
}

}  // namespace

void Protocol::request_watches(const model::Job& job, Record& record) {
  if (job.dependencies.empty()) return;
  // A task that is split off its array needs watches under its own ID.
  if (const std::string watched = fmt::format("{} {}", job.id.v, job.request->dependency);
      watched != record.watched.str()) {
    record.watched = watched;
    record.watchers = record.singleton_clear = 0;
  }
  for (auto& [id, sibling] : federation_.siblings) {
    if (record.watchers & cluster_bit(id)) continue;
    Message watch{.kind = Kind::watch, .job = job.id, .uid = job.request->user_id, .text = job.request->name.str()};
    for (const Dependency& each : job.dependencies) {
      if (is_open(each) && (is_singleton(each) ? jobs_.has_remote_singletons() : origin_of(each.job) == id))
        watch.dependencies.push_back(each);
    }
    if (!watch.dependencies.empty() && !sibling.has_room()) {
      sibling.overflowed |= sibling.reachable;
      continue;
    }
    record.watchers |= cluster_bit(id);
    if (!watch.dependencies.empty()) send(cluster_bit(id), std::move(watch));
  }
}

/// Adds to the job's earlier list, so that a late duplicate removes nothing. An empty list ends the watch.
void Protocol::receive_watch(Message watch) {
  const JobId id = watch.job;
  if (const Message* old = federation_.watches.find(id.v); old && !watch.dependencies.empty()) {
    const Results fresh = by_identity(watch.dependencies);
    for (const Dependency& each : old->dependencies)
      if (!fresh.contains(identity(each)) && watch.dependencies.size() < kWatchedMax)
        watch.dependencies.push_back(each);
  }
  std::erase_if(watch.dependencies,
                [&](const Dependency& each) { return !is_open(each) || !(is_singleton(each) || is_ours(each.job)); });
  federation_.watches.erase(id.v);
  if (watch.dependencies.empty()) return;
  if (federation_.watches.size() < kWatchesMax) {
    federation_.watches.set(id.v, std::make_shared<const Message>(std::move(watch)));
    return;
  }
  for (Dependency& each : watch.dependencies) each.state = Dependency::State::failed;
  send(cluster_bit(origin_of(id)), {.kind = Kind::resolved, .job = id, .dependencies = std::move(watch.dependencies)});
}

void Protocol::resolve(JobId id, const std::vector<Dependency>& results) {
  if (!federation_.watches.find(id.v)) return;
  Message rest = *federation_.watches.find(id.v);
  const Results done = by_identity(results);
  std::erase_if(rest.dependencies, [&](const Dependency& each) { return done.contains(identity(each)); });
  federation_.watches.erase(id.v);
  if (!rest.dependencies.empty()) federation_.watches.set(id.v, std::make_shared<const Message>(std::move(rest)));
  send(cluster_bit(origin_of(id)), {.kind = Kind::resolved, .job = id, .dependencies = results});
}

void Protocol::receive_results(ClusterId from, const model::Job& job, const std::vector<Dependency>& results) {
  if (job.dependencies.empty()) return;
  const Results theirs = by_identity(results);
  jobs_.edit(job.id, [&](model::Job& changed) {
    for (Dependency& each : changed.dependencies) {
      const auto found = theirs.find(identity(each));
      if (found == theirs.end() || !is_open(each)) continue;
      if (is_singleton(each) && found->second == Dependency::State::fulfilled)
        changed.fed->singleton_clear |= cluster_bit(from);
      else if (is_singleton(each) || origin_of(each.job) == from)
        each.state = found->second;
    }
  });
  jobs_.test_dependencies(job.id);
}

void Protocol::fail_dependencies(const model::Job& job, ClusterSet gone) {
  if (job.dependencies.empty()) return;
  jobs_.edit(job.id, [&](model::Job& changed) {
    for (Dependency& each : changed.dependencies)
      if (is_open(each) && cluster_bit(origin_of(each.job)) & gone) each.state = Dependency::State::failed;
  });
}

}  // namespace flurm::fed
