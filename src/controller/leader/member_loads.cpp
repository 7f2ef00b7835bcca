// leader/member_loads.cpp — see member_loads.hpp.
#include "leader/member_loads.hpp"

#include "io/worker.hpp"
#include "rpc/client.hpp"
#include "translate/federation.hpp"
#include "wire/msg/job_requests.hpp"
#include "wire/msg/node_info.hpp"

namespace flurm::ctld {
namespace {

fed::Load load_of_nodes(const wire::NodeInfoArray& nodes) {
  fed::Load load;
  for (const wire::NodeInfo& node : nodes.node_array) {
    const auto base = static_cast<NodeBase>(node.node_state & 0xf);
    if (base != NodeBase::idle && base != NodeBase::mixed && base != NodeBase::allocated) continue;
    if (node.node_state & (node_flag::drain | node_flag::fail | node_flag::maint)) continue;
    load.cpus += node.cpus;
    load.demand += node.alloc_cpus;
  }
  return load;
}

fed::Loads with_pending_jobs(fed::Loads loads, const state::ClusterState& state) {
  state.pending.for_each([&](std::uint64_t, const auto& job) {
    if (job->fed && !job->fed->started && job->priority != 0 && loads.contains(job->fed->route))
      loads[job->fed->route].demand += fed::demand_of(*job);
    return true;
  });
  return loads;
}

}  // namespace

io::Task<fed::Loads> sample_member_loads(ControllerContext& context) {
  constexpr std::uint64_t kTimeoutMs = 2000;
  const fed::Federation federation = context.replica.federation();
  rpc::Client client(context.loop, context.authenticator);
  fed::Loads loads;
  for (const fed::Member& member : federation.members) {
    if (const fed::Sibling* sibling = federation.sibling(member.id); sibling && !sibling->reachable) continue;
    const wire::ClusterRec record = member_record(federation, member);
    const rpc::Address address{record.control_host, static_cast<std::uint16_t>(record.control_port)};
    auto calling =
        client.call(address, wire::MsgType::REQUEST_NODE_INFO, wire::NodeInfoRequest{.show_flags = wire::show_all},
                    std::clamp(member.version, wire::kOldestVersion, wire::kNewestVersion),
                    {.timeout_ms = kTimeoutMs, .restrict_uid = context.slurm_user});
    const Result<rpc::Response> response = co_await calling;
    if (response && response->is<wire::NodeInfoArray>())
      loads[member.id] = load_of_nodes(response->as<wire::NodeInfoArray>());
  }
  auto counting = io::on_worker(
      context.loop, [loads, state = context.replica.snapshot()] { return with_pending_jobs(loads, *state); });
  co_return co_await counting;
}

}  // namespace flurm::ctld
