// acct/relative_qos.cpp — see relative_qos.hpp.
#include "acct/relative_qos.hpp"

#include <algorithm>

#include "acct/claim.hpp"
#include "acct/taken.hpp"

namespace flurm::acct {
namespace {

model::Partition partition_of_all(const PersistentMap<model::Node>& nodes) {
  model::Partition all;
  nodes.for_each([&](std::uint64_t, const auto& node) {
    if (!node->removed) all.nodes.push_back(node->id);
    return true;
  });
  all.total_nodes = static_cast<std::uint32_t>(all.nodes.size());
  return all;
}

Qos scaled_to(Qos qos, const TresCounts& total) {
  for (TresCounts* limits : {&qos.grp_tres, &qos.grp_tres_mins, &qos.grp_tres_run_mins, &qos.max_tres_mins_pj,
                             &qos.max_tres_run_mins_pa, &qos.max_tres_run_mins_pu, &qos.max_tres_pa, &qos.max_tres_pj,
                             &qos.max_tres_pn, &qos.max_tres_pu, &qos.min_tres_pj})
    for (auto& [id, limit] : *limits) limit = std::min<std::uint64_t>(limit, 100) * amount(total, id) / 100;
  return qos;
}

}  // namespace

std::shared_ptr<const Books> with_absolute_limits(const std::shared_ptr<const Books>& books,
                                                  std::span<const std::shared_ptr<const model::Partition>> partitions,
                                                  const PersistentMap<model::Node>& nodes,
                                                  const model::Settings& settings) {
  std::shared_ptr<Books> changed;
  for (const auto& row : books->qos.rows()) {
    const Qos& qos = *row.second;
    if (!(qos.flags & qos_flag::relative)) continue;
    const auto own =
        std::ranges::find(partitions, qos.id, [&](const auto& each) { return partition_qos(*books, each.get()); });
    const model::Partition whole = own == partitions.end() ? partition_of_all(nodes) : **own;
    const model::Amounts total = model::configured_amounts(whole, nodes, settings);
    if (!changed) changed = std::make_shared<Books>(*books);
    changed->qos.set(qos.id, scaled_to(qos, count_tres(*books, total, &whole, settings.priority.flags)));
  }
  return changed ? changed : books;
}

}  // namespace flurm::acct
