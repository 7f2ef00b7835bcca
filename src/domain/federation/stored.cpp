// federation/stored.cpp — the stored form of the federation's state.
#include "codec/archive.hpp"
#include "federation/federation.hpp"

namespace flurm::fed {
namespace {

template <class Row, class Key>
void keyed_table(codec::Archive& ar, const char* name, PersistentMap<Row>& table, Key key) {
  std::vector<Row> list;
  table.for_each([&](std::uint64_t, const auto& each) {
    list.push_back(*each);
    return true;
  });
  ar(name, list);
  if (!ar.fills()) return;
  for (const Row& each : list) table.set(key(each), std::make_shared<const Row>(each));
}

}  // namespace

void fields(codec::Archive& ar, JobSummary& summary) {
  ar("id", summary.id);
  ar("state", summary.state);
  ar("exit_code", summary.exit_code);
  ar("start_time", summary.start_time);
}

void fields(codec::Archive& ar, Message& message) {
  ar("kind", message.kind);
  ar("job", message.job);
  ar("number", message.number);
  ar("state", message.state);
  ar("code", message.code);
  ar("uid", message.uid);
  ar("flags", message.flags);
  ar("signal", message.signal);
  ar("time", message.time);
  ar("viable", message.viable);
  ar("run", message.run);
  ar("dependencies", message.dependencies);
  ar("jobs", message.jobs);
  ar("received", message.received);
  ar("text", codec::bytes(message.text));
}

void fields(codec::Archive& ar, Member& member) {
  ar("id", member.id);
  ar("name", member.name);
  ar("host", member.host);
  ar("port", member.port);
  ar("version", member.version);
  ar("state", member.state);
  ar("flags", member.flags);
  ar("select_plugin", member.select_plugin);
  ar("features", member.features);
}

void fields(codec::Archive& ar, Sibling& sibling) {
  ar("received", sibling.received);
  ar("last_update", sibling.last_update);
  ar("last_sent", sibling.last_sent);
  ar("reachable", sibling.reachable);
  ar("since", sibling.since);
  ar("synced", sibling.synced);
  ar("overflowed", sibling.overflowed);
  ar("resent_up_to", sibling.resent_up_to);
  ar("sync_deadline", sibling.sync_deadline);
  ar("syncs_owed", sibling.syncs_owed);
  ar("syncs_wanted", sibling.syncs_wanted);
  ar("connected", sibling.connected);
  ar("host", sibling.host);
  ar("port", sibling.port);
  keyed_table(ar, "outbox", sibling.outbox, [](const Message& each) { return each.number; });
}

void fields(codec::Archive& ar, Load& load) {
  ar("cpus", load.cpus);
  ar("demand", load.demand);
}

void fields(codec::Archive& ar, Routing& routing) {
  ar("policy", routing.policy);
  ar("disabled", routing.disabled);
  ar("loads", routing.loads);
  ar("choices", routing.choices);
  ar("last_choice", routing.last_choice);
}

void fields(codec::Archive& ar, RemovedCopy& copy) {
  ar("job", copy.job);
  ar("submit_time", copy.submit_time);
}

void fields(codec::Archive& ar, Federation& federation) {
  ar("name", federation.name);
  ar("self", federation.self);
  ar("members", federation.members);
  ar("revision", federation.revision);
  ar("siblings", federation.siblings);
  ar("last_number", federation.last_number);
  ar("resumed", federation.resumed);
  ar("routing", federation.routing);
  keyed_table(ar, "watches", federation.watches, [](const Message& each) { return each.job.v; });
  keyed_table(ar, "removed", federation.removed, [](const RemovedCopy& each) { return each.job.v; });
  ar("removed_pruned", federation.removed_pruned);
}

}  // namespace flurm::fed
