// state_convert/resources.cpp — the CPUs, cores, memory and devices of a job.
#include <algorithm>
#include "base/words.hpp"
#include "model/gres_request.hpp"
#include "state_convert/records.hpp"
#include "translate/gres.hpp"
#include "translate/info.hpp"

namespace flurm::handover {
namespace {

/// JobResources::node_req: who else may be on the job's cores, and on its nodes.
constexpr std::uint32_t kCoresShared = 0, kCoresOwn = 1, kNodesOwn = 64000;

Result<void> check_shapes(const state::ClusterState& state, const wire::JobResources& record, const Row& row) {
  std::size_t next = 0;
  for (std::size_t run = 0; run < record.sock_core_rep_count.size(); ++run) {
    const std::uint32_t cores =
        std::uint32_t{item_or_zero(record.sockets_per_node, run)} * item_or_zero(record.cores_per_socket, run);
    for (std::uint32_t i = 0; i < record.sock_core_rep_count[run] && next < row.shares.size(); ++i) {
      const model::Node& node = *state.node(row.shares[next++].node);
      if (node.core_count() != cores)
        return fail(Errc::einval, "node {} has {} cores in Slurm's state, but {} in slurm.conf", node.config.name,
                    cores, node.core_count());
    }
  }
  return {};
}

wire::GresJobState write_wish(const model::GresRequest& wish, const model::JobRequest& r) {
  const std::uint64_t tasks =
      r.num_tasks != kNoVal32 ? r.num_tasks : r.min_nodes * std::max<std::uint32_t>(r.ntasks_per_node, 1);
  const std::uint64_t sockets = std::uint64_t{r.min_nodes} * (r.sockets_per_node == kNoVal16 ? 1 : r.sockets_per_node);
  return {.plugin_id = wire::gres_plugin_id(wish.name),
          .cpus_per_gres = static_cast<std::uint16_t>(wish.cpus_each),
          .gres_per_job = wish.per_job,
          .gres_per_node = wish.per_node,
          .gres_per_socket = wish.per_socket,
          .gres_per_task = wish.per_task,
          .mem_per_gres = wish.memory_each_mib,
          .ntasks_per_gres = wish.tasks_each ? wish.tasks_each : kNoVal16,
          .total_gres =
              std::max({wish.per_job, wish.per_node * r.min_nodes, wish.per_socket * sockets, wish.per_task * tasks}),
          .type_name = wish.type};
}

/// slurmctld takes the devices in use from the wishes, each of which has those of all types that answer it.
void add_held(wire::GresJobState& wish, const wire::GresJobState& held) {
  if (wish.node_cnt == 0) {
    wish.node_cnt = held.node_cnt;
    wish.total_gres = 0;
    wish.gres_cnt_node_alloc.emplace(held.node_cnt);
    wish.gres_cnt_step_alloc.emplace(held.node_cnt);
    wish.gres_per_bit_alloc.resize(held.node_cnt);
  }
  wish.total_gres += held.total_gres;
  if (held.gres_bit_alloc && !wish.gres_bit_alloc) wish.gres_bit_alloc.emplace(held.node_cnt);
  for (std::uint32_t i = 0; i < held.node_cnt; ++i) {
    (*wish.gres_cnt_node_alloc)[i] += (*held.gres_cnt_node_alloc)[i];
    if (held.gres_bit_alloc) add_bits((*wish.gres_bit_alloc)[i], (*held.gres_bit_alloc)[i]);
    add_counts(wish.gres_per_bit_alloc[i], held.gres_per_bit_alloc[i]);
  }
}

}  // namespace

Row::Row(const state::ClusterState& state, const NodePlaces& order, std::vector<model::NodeShare> unordered)
    : shares(std::move(unordered)) {
  std::ranges::stable_sort(shares, {}, [&](const model::NodeShare& share) { return order[share.node]; });
  for (std::uint32_t i = 0; i < shares.size(); ++i) {
    const std::uint32_t count = state.node(shares[i].node)->core_count();
    places[shares[i].node] = {i, cores, count};
    cores += count;
  }
}

std::vector<std::uint64_t> mask_of(const wire::Bits& bits, std::uint32_t first, std::uint32_t count) {
  std::vector<std::uint64_t> mask((std::size_t{count} + 63) / 64);
  for (std::uint32_t i = 0; i < count; ++i)
    if (bits.test(first + i)) model::set_device(mask, i);
  return mask;
}

void add_bits(wire::Bits& sum, const wire::Bits& more) {
  if (!sum.present()) sum = more;
  for (std::uint32_t i = 0; i < sum.size(); ++i)
    if (more.test(i)) sum.set(i);
}

void add_counts(wire::GresPerBit& sum, const wire::GresPerBit& more) {
  if (!more.counts) return;
  if (!sum.counts) sum.counts.emplace(more.counts->size());
  for (std::size_t i = 0; i < sum.counts->size(); ++i) (*sum.counts)[i] += item_or_zero(*more.counts, i);
}

Result<void> read_gres(const Reading& in, const wire::GresJobState& record, std::vector<model::NodeShare>& shares) {
  const auto kinds = split_names(in.state.settings.gres_types);
  const auto kind = std::ranges::find(kinds, record.plugin_id, wire::gres_plugin_id);
  if (kind == kinds.end()) return fail(Errc::invalid_gres, "it has a generic resource that is not in GresTypes");
  for (std::size_t i = 0; record.gres_cnt_node_alloc && i < shares.size(); ++i) {
    const std::uint64_t count = item_or_zero(*record.gres_cnt_node_alloc, i);
    const wire::Bits devices = record.gres_bit_alloc ? item_or_zero(*record.gres_bit_alloc, i) : wire::Bits{};
    if (count == 0) continue;
    shares[i].gres.push_back(
        {std::string(*kind), record.type_name, count, devices.size(), mask_of(devices, 0, devices.size())});
    if (devices.count() > 1 && i < record.gres_per_bit_alloc.size() && record.gres_per_bit_alloc[i].counts)
      shares[i].gres.back().per_device = *record.gres_per_bit_alloc[i].counts;
  }
  return {};
}

Result<Row> read_resources(const Reading& in, const wire::JobResources& record,
                           const std::vector<wire::GresJobState>& gres) {
  FLURM_TRY(const auto ids, nodes_named(in.state, record.nodes));
  std::vector<model::NodeShare> shares(ids.size());
  for (std::size_t i = 0; i < ids.size(); ++i) shares[i].node = ids[i];
  Row row(in.state, in.places, std::move(shares));
  if (ids.empty() || ids.size() != record.nhosts || ids.size() != row.places.size())
    return fail(Errc::einval, "node list '{}' does not match the node count {}", record.nodes, record.nhosts);
  FLURM_TRY_VOID(check_shapes(in.state, record, row));
  for (const auto& [id, place] : row.places) {
    model::NodeShare& share = row.shares[place.index];
    share.cpus = item_or_zero(record.cpus, place.index);
    share.memory_mib = item_or_zero(record.memory_allocated, place.index);
    share.cores = mask_of(record.core_bitmap, place.first_core, place.cores);
  }
  for (const wire::GresJobState& each : gres) {
    FLURM_TRY_VOID(read_gres(in, each, row.shares));
  }
  return row;
}

model::Job in_order_of(const Row& row, model::Job job) {
  job.allocation = std::make_shared<const model::Allocation>(
      model::Allocation{row.shares, job.allocation->nodes, job.allocation->whole_node});
  return job;
}

wire::JobResources write_resources(const Writing& to, const model::Job& job) {
  wire::JobResources out = ctld::job_resources(to.state, job);
  const model::Partition* partition = to.state.partition(job.partition);
  const bool shares = partition && (partition->max_share & kShareForce ||
                                    (partition->max_share > 1 && job.request->shared == job_shared::ok));
  out.node_req = shares ? kCoresShared : job.allocation->whole_node ? kNodesOwn : kCoresOwn;
  out.ncpus = job.allocation->total_cpus();
  out.threads_per_core = job.request->threads_per_core;
  out.next_step_node_inx = job.next_step_node;
  out.node_ranks.clear();
  out.node_bitmap = wire::Bits(static_cast<std::uint32_t>(to.state.node_ids->size()));
  for (const model::NodeShare& share : job.allocation->shares)
    if (to.places[share.node] != kNoVal32) out.node_bitmap.set(to.places[share.node]);
  return out;
}

void write_gres(const Writing& to, const model::Job& job, slurm::Job& record) {
  auto& wishes = record.gres_list_req;
  if (const auto asked = model::gres_requests(*job.request, to.state.settings.gres_types))
    for (const model::GresRequest& wish : *asked) wishes.push_back(write_wish(wish, *job.request));
  if (!job.allocation) return;
  record.gres_list_alloc = ctld::job_gres(job, to.state.settings);
  for (wire::GresJobState& held : record.gres_list_alloc) {
    auto wish = std::ranges::find_if(wishes, [&](const auto& each) {
      return each.plugin_id == held.plugin_id && (each.type_name.empty() || each.type_name == held.type_name);
    });
    if (wish == wishes.end())  // it came with a whole node
      wish = wishes.insert(wish, wire::GresJobState{.plugin_id = held.plugin_id, .type_name = held.type_name});
    add_held(*wish, held);
    held.gres_cnt_step_alloc.emplace(held.node_cnt);
    if (!held.gres_bit_alloc) continue;
    held.gres_bit_step_alloc.emplace();
    for (const wire::Bits& devices : *held.gres_bit_alloc)
      held.gres_bit_step_alloc->push_back(devices.present() ? wire::Bits(devices.size()) : devices);
    for (std::uint32_t i = 0; i < held.node_cnt; ++i)
      if (const auto& counts = held.gres_per_bit_alloc[i].counts)
        held.gres_per_bit_step_alloc[i].counts.emplace(counts->size());
  }
}

}  // namespace flurm::handover
