// state_convert/reservations.cpp — reservations.
#include <algorithm>
#include <optional>
#include "base/words.hpp"
#include "state_convert/records.hpp"
#include "translate/gres.hpp"
#include "translate/reservation.hpp"

namespace flurm::handover {
namespace {

/// Of Reservation::ctld_flags (slurm 26.05 src/slurmctld/slurmctld.h RESV_CTLD_*).
constexpr std::uint32_t kAccountsDenied = 1, kUsersDenied = 2, kWholeNodes = 4, kPrologRan = 32, kQosDenied = 64,
                        kPartitionsDenied = 128;

void pair_reservation(auto& s, auto& r, auto pair) {
  pair(s.resv_id, r.id);
  pair(s.name, r.name);
  pair(s.users, r.users);
  pair(s.accounts, r.accounts);
  pair(s.groups, r.groups);
  pair(s.flags, r.flags);
  pair(s.partition, r.partition);
  pair(s.features, r.features);
  pair(s.licenses, r.licenses);
  pair(s.burst_buffer, r.burst_buffer);
  pair(s.comment, r.comment);
  pair(s.start_time_first, r.start);
  pair(s.end_time, r.end);
  pair(s.duration, r.duration);
  pair(s.max_start_delay, r.max_start_delay_s);
  pair(s.purge_comp_time, r.purge_after_s);
  pair(s.idle_start_time, r.idle_since);
}

/// "a,b", or "-a,-b" for all but those.
std::vector<std::string> listed(std::string_view list, bool& denied) {
  denied = list.starts_with('-');
  std::vector<std::string> names;
  for (const std::string_view name : split_names(list)) names.emplace_back(name.substr(name.starts_with('-') ? 1 : 0));
  return names;
}

std::optional<std::uint32_t> id_of_user(const Reading& in, const std::string& name) {
  if (const auto id = in.people.id_of ? in.people.id_of(name) : std::nullopt) return id;
  const auto known = in.user_ids.find(name);
  return known == in.user_ids.end() ? std::nullopt : std::optional(known->second);
}

/// Unlike those of a job, the GRES arrays of a reservation have an item for each node of the cluster.
Result<void> read_reserved_gres(const Reading& in, const slurm::Reservation& record, model::Reservation& r) {
  if (record.gres_list_alloc.empty()) return {};
  std::vector<model::NodeShare> all(in.places.size());
  for (const wire::GresJobState& each : record.gres_list_alloc) FLURM_TRY_VOID(read_gres(in, each, all));
  for (const model::NodeShare& share : all)
    if (std::ranges::count(share.gres, 0U, &model::GresShare::device_count) != 0)
      return fail(Errc::not_supported,
                  "it reserves a number of GRES but no devices; delete it, and create it again after the takeover");
  for (model::ReservedNode& node : r.nodes)
    if (in.places[node.node] < all.size()) node.gres = std::exchange(all[in.places[node.node]].gres, {});
  if (std::ranges::all_of(all, [](const model::NodeShare& share) { return share.gres.empty(); })) return {};
  return fail(Errc::invalid_gres, "its GRES are not on its nodes, as after a change of the node list; create it again");
}

model::Job job_holding(model::Allocation allocation) {
  model::Job job;
  job.request = std::make_shared<const model::JobRequest>();
  job.allocation = std::make_shared<const model::Allocation>(std::move(allocation));
  return job;
}

std::vector<wire::GresJobState> write_reserved_gres(const Writing& to, const model::Reservation& r) {
  std::vector<model::NodeShare> all(std::max<std::size_t>(to.state.node_ids->size(), to.config.max_node_cnt));
  for (const model::ReservedNode& node : r.nodes)
    if (to.places[node.node] < all.size()) all[to.places[node.node]].gres = node.gres;
  return ctld::job_gres(job_holding({.shares = std::move(all)}), to.state.settings);
}

Result<model::Reservation> read_reservation(Reading& in, const slurm::Reservation& record) {
  model::Reservation r;
  pair_reservation(record, r, kInward);
  if (record.start_time > r.start) r.changed_at = record.start_time;
  r.account_names = listed(record.accounts, r.accounts_denied);
  r.qos = listed(record.qos, r.qos_denied);
  r.allowed_partitions = listed(record.allowed_parts, r.partitions_denied);
  if (!r.groups.empty() && in.people.members_of) r.user_ids = in.people.members_of(r.groups);
  // An id that nobody has stands for who is not found, since an empty list would let everybody in.
  if (!r.groups.empty() && r.user_ids.empty()) r.user_ids.push_back(kNoVal32);
  for (const std::string& name : listed(record.users, r.users_denied))
    r.user_ids.push_back(id_of_user(in, name).value_or(kNoVal32));
  if (std::ranges::count(r.user_ids, kNoVal32) != 0)
    in.out.notes.push_back(fmt::format("reservation {}: some of its users or groups ({}{}) are unknown on this host",
                                       r.name, r.users, r.groups));
  r.whole_nodes = record.ctld_flags & kWholeNodes || !record.core_resrcs;
  if (r.whole_nodes) {
    FLURM_TRY(const auto ids, nodes_named(in.state, record.node_list));
    for (const model::NodeId id : ids) r.nodes.push_back({.node = id});
  } else {
    FLURM_TRY(const Row row, read_resources(in, *record.core_resrcs, {}));
    for (const model::NodeShare& share : row.shares) r.nodes.push_back({share.node, share.cores});
  }
  FLURM_TRY_VOID(read_reserved_gres(in, record, r));
  std::ranges::sort(r.nodes, {}, &model::ReservedNode::node);
  return r;
}

/// Slurm keeps them as it keeps those of a job.
wire::JobResources reserved_cores(const Writing& to, const model::Reservation& r, const std::string& names) {
  model::Allocation allocation{.nodes = names};
  for (const model::ReservedNode& each : r.nodes)
    if (!to.state.node(each.node)->removed)
      allocation.shares.push_back({.node = each.node,
                                   .cpus = static_cast<std::uint16_t>(model::device_count(each.cores)),
                                   .cores = each.cores});
  return write_resources(to, in_order_of(Row(to.state, to.places, allocation.shares), job_holding(allocation)));
}

}  // namespace

std::vector<model::Reservation> read_reservations(Reading& in, const slurm::ReservationFile& file) {
  std::vector<model::Reservation> out;
  for (const slurm::Reservation& record : file.reservations) {
    if (auto reservation = read_reservation(in, record))
      out.push_back(std::move(*reservation));
    else
      in.out.obstacles.push_back(fmt::format("reservation {}: {}", record.name, reservation.error().text));
  }
  return out;
}

void write_reservations(Writing& to) {
  slurm::ReservationFile file;
  file.last_id = to.state.last_reservation_id;
  const HostSet no_nodes;
  // With each change of one that has begun slurmctld began another row in accounting, and finds that by its start.
  std::map<std::pair<std::uint32_t, TimeS>, TimeS> last_rows;
  if (const auto former = to.former_file<slurm::ReservationFile>())
    for (const slurm::Reservation& each : former->reservations)
      last_rows[{each.resv_id, each.start_time_first}] = each.start_time;
  for (const auto& r : to.state.reservations) {
    const wire::ReserveInfo info = ctld::reservation_info(to.state, *r, to.state.now);
    const wire::ReservationRec told = ctld::reservation_record({.reservation = r}, to.record_context(no_nodes));
    slurm::Reservation& record = file.reservations.emplace_back();
    pair_reservation(record, *r, kOutward);
    record.start_time = record.start_time_prev = std::max(r->record_start(), last_rows[{r->id, r->start}]);
    record.resv_watts = r->watts;
    record.core_cnt = info.core_cnt;
    record.node_cnt = info.node_cnt;
    record.node_list = info.node_list;
    record.qos = info.qos;
    record.allowed_parts = info.allowed_parts;
    record.tres_fmt_str = info.tres_str;
    record.tres_str = told.tres_str;
    if (!told.assocs.empty()) record.assoc_list = fmt::format(",{},", told.assocs);
    record.ctld_flags = (r->accounts_denied ? kAccountsDenied : 0) | (r->users_denied ? kUsersDenied : 0) |
                        (r->whole_nodes ? kWholeNodes : 0) | (r->active(to.state.now) ? kPrologRan : 0) |
                        (r->qos_denied ? kQosDenied : 0) | (r->partitions_denied ? kPartitionsDenied : 0);
    if (r->has(model::resv_flag::gres)) record.gres_list_alloc = write_reserved_gres(to, *r);
    if (!r->whole_nodes) record.core_resrcs = reserved_cores(to, *r, info.node_list);
  }
  to.put(std::move(file));
}

}  // namespace flurm::handover
