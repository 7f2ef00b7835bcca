// conf/ignored_values.cpp — see ignored_values.hpp.
#include "conf/ignored_values.hpp"

#include <algorithm>
#include <set>

#include "conf/lines.hpp"
#include "conf/values.hpp"
#include "model/task_set.hpp"
#include "model/tres.hpp"

namespace flurm::conf {
namespace {

bool is_sampling_interval(std::string_view item) {
  const std::size_t equals = item.find('=');
  return (equals == std::string_view::npos || has_option("task,energy,network,filesystem", item.substr(0, equals))) &&
         parse_number(item.substr(equals + 1), 0, kNoVal32).has_value();
}

bool is_known_tres(std::string_view tres, std::string_view gres_types) {
  const std::size_t slash = tres.find('/');
  if (slash == std::string_view::npos)
    return std::ranges::any_of(model::kPlainTres, [&](std::string_view known) { return same_word(known, tres); });
  const std::string_view type = tres.substr(0, slash), name = tres.substr(slash + 1, tres.find(':') - slash - 1);
  if (!same_word(type, "gres")) return has_option("bb,fs,ic,license", type);
  return has_option(gres_types, has_option("gpumem,gpuutil", name) ? "gpu" : name);
}

}  // namespace

std::vector<IgnoredValue> ignored_values(const Config& config) {
  std::vector<IgnoredValue> found;
  const auto add = [&](std::string_view key, std::string_view value, std::string_view reason) {
    found.push_back({key, fmt::format("'{:.64}' has no effect: {}", value, reason)});
  };
  for (const auto& [key, codes] :
       {std::pair{"RequeueExit", &config.requeue_exit}, {"RequeueExitHold", &config.requeue_exit_hold}})
    if (!codes->empty() && !model::TaskSet::parse(*codes, 255))
      add(key, *codes, "expected exit codes up to 255, such as 1,10-12");
  for (const std::string_view item : split_list(config.job_acct_gather_freq))
    if (!is_sampling_interval(item))
      add("JobAcctGatherFrequency", item, "expected seconds for task, energy, network or filesystem");
  for (const std::string_view tres : split_list(config.accounting_storage_tres))
    if (!is_known_tres(tres, config.gres_plugins))
      add("AccountingStorageTRES", tres, "unknown type of TRES, or a GRES that is not in GresTypes");
  if (!config.priority_weight_tres.empty() && config.priority_type != "priority/multifactor")
    add("PriorityWeightTRES", config.priority_weight_tres, "it needs PriorityType=priority/multifactor");
  std::set<std::string_view> partitions;
  for (const PartitionDef& each : config.partitions) partitions.insert(each.name);
  for (const PartitionDef& each : config.partitions)
    if (!each.alternate.empty() && !partitions.contains(each.alternate))
      add("Alternate", each.alternate, "unknown partition");
  return found;
}

}  // namespace flurm::conf
