// admission/default_qos.cpp — see default_qos.hpp.
#include "admission/default_qos.hpp"

#include <algorithm>

#include "acct/account_lists.hpp"
#include "base/words.hpp"
#include "translate/partition_qos.hpp"

namespace flurm::ctld {
namespace {

bool is_open_to_job(const state::ClusterState& state, const model::JobRequest& request, const acct::Assoc& assoc,
                    const Partitions& partitions, const acct::Qos& qos) {
  if (qos.flags & acct::qos_flag::req_resv && request.reservation.empty()) return false;
  const auto reservation_admits = [&](std::string_view name) {
    const model::Reservation* reservation = state.reservation(name);
    return !reservation || reservation->admits_qos(qos.name);
  };
  const auto partition_admits = [&](const model::Partition* partition) {
    const std::uint32_t listed = acct::assoc_for_partition(*state.books, *partition, assoc.id, request);
    return acct::admits(*state.books, *partition, listed, qos.id) == Errc::success;
  };
  return std::ranges::all_of(model::reservation_names(request.reservation), reservation_admits) &&
         std::ranges::any_of(partitions, partition_admits);
}

}  // namespace

Result<void> apply_default_qos_list(const state::ClusterState& state, std::string_view list, const Submitter& from,
                                    wire::JobDesc& desc) {
  if (list.empty() || (desc.qos && !desc.qos->empty())) return {};
  const Result<Partitions> partitions = asked_partitions(state, desc);
  if (!partitions) return {};  // validate_job() reports that.
  model::JobRequest request;
  request.user_name = from.owner.name;
  request.client_version = from.version;
  request.account = desc.account.value_or("");
  request.reservation = desc.reservation.value_or("");
  const acct::Assoc* assoc =
      state::assoc_for(*state.books, state.settings.cluster_name, request, partition_names(*partitions));
  if (!assoc) return {};
  const std::vector<std::string_view> names = split_names(list);
  std::vector<std::size_t> usable;  // indexes of `names`
  for (const std::uint32_t id : assoc->qos) {
    const acct::Qos* qos = state.books->qos.find_live(id);
    const auto name = qos ? std::ranges::find(names, qos->name) : names.end();
    if (name != names.end() && is_open_to_job(state, request, *assoc, *partitions, *qos))
      usable.push_back(static_cast<std::size_t>(name - names.begin()));
  }
  if (usable.empty()) return check_default_qos_list(list, *state.books);
  std::ranges::sort(usable);
  desc.qos.emplace();
  for (const std::size_t index : usable) desc.qos->append(desc.qos->empty() ? "" : ",").append(names[index]);
  return {};
}

}  // namespace flurm::ctld
