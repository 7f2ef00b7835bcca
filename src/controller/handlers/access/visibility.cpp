// handlers/access/visibility.cpp — see visibility.hpp.
#include "handlers/access/visibility.hpp"

#include <algorithm>
#include "admission/admission.hpp"
#include "conf/lines.hpp"
#include "io/worker.hpp"
#include "wire/msg/job_requests.hpp"

namespace flurm::ctld {
namespace {

/// A slow name service must neither occupy all workers nor delay lists for long.
constexpr std::size_t kGroupLookupsMax = 2;
constexpr std::uint64_t kGroupLookupMs = 1000;

io::Task<> look_up_groups(Controller& c, std::uint32_t uid, io::Event done) {
  auto lookup = io::on_slow_worker(c.loop, [&users = c.users, uid] {
    const auto user = users.by_uid(uid);
    return user && users.group_names_of(*user);
  });
  co_await lookup;
  c.group_lookups.erase(uid);
  done.set({});
}

}  // namespace

Visibility::Visibility(const Controller& c, const state::ClusterState& state, std::uint32_t uid,
                       std::uint16_t show_flags) {
  if (show_flags & wire::show_all || c.is_operator(uid)) return;
  // Hiding is no access control, so a failed lookup hides nothing.
  const auto groups = groups_matter(state) ? c.users.cached_groups_of(uid) : std::nullopt;
  for (const auto& partition : state.partitions)
    if (partition->flags & model::partition_flag::hidden || (groups && !allows_groups(*partition, *groups)))
      hidden_.insert(partition->name);
}

bool Visibility::shows_any(std::string_view partitions) const {
  return hidden_.empty() || partitions.empty() ||
         std::ranges::any_of(conf::split_list(partitions),
                             [&](std::string_view name) { return !hidden_.contains(name); });
}

std::vector<bool> Visibility::hidden_nodes(const state::ClusterState& state) const {
  if (hidden_.empty()) return {};
  std::vector<bool> nodes(state.next_node_id);
  for (const bool hides : {true, false})
    for (const auto& partition : state.partitions)
      if (hidden_.contains(partition->name) == hides)
        for (const model::NodeId id : partition->nodes) nodes[id] = hides;
  return nodes;
}

bool visibility_needs_groups(const Controller& c, const Call& call) {
  using enum wire::MsgType;
  constexpr std::array kLists = {REQUEST_JOB_INFO,  REQUEST_JOB_USER_INFO,    REQUEST_JOB_STEP_INFO,
                                 REQUEST_NODE_INFO, REQUEST_NODE_INFO_SINGLE, REQUEST_PARTITION_INFO};
  return std::ranges::count(kLists, call.type) != 0 && !c.is_slurm_user(call.uid) &&
         groups_matter(*c.replica.snapshot()) && !c.users.has_current_groups(call.uid);
}

io::Task<> refresh_groups(Controller& c, std::uint32_t uid) {
  if (c.group_lookups.size() >= kGroupLookupsMax || !c.group_lookups.insert(uid).second) co_return;
  io::Event done(c.loop);
  io::spawn(look_up_groups(c, uid, done));
  auto waiting = done.wait(io::Deadline::in_ms(kGroupLookupMs));
  (void)co_await waiting;
}

}  // namespace flurm::ctld
