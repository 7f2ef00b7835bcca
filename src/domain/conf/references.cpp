// conf/references.cpp — see references.hpp.
#include "conf/references.hpp"

#include <algorithm>
#include <set>

#include "conf/lines.hpp"
#include "conf/node_gres.hpp"
#include "conf/power.hpp"
#include "conf/support_table.hpp"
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

class ReferenceCheck {
 public:
  ReferenceCheck(const Config& config, const std::function<Report(std::string_view)>& line_of)
      : config_(config), line_of_(line_of) {
    for (const PartitionDef& each : config.partitions) partitions_.insert(each.name);
  }

  void check_lists() const {
    for (const auto& [key, codes] :
         {std::pair{"RequeueExit", &config_.requeue_exit}, {"RequeueExitHold", &config_.requeue_exit_hold}})
      if (!codes->empty() && !model::TaskSet::parse(*codes, 255))
        refuse(key, *codes, "expected exit codes up to 255, such as 1,10-12");
    for (const std::string_view item : split_list(config_.job_acct_gather_freq))
      if (!is_sampling_interval(item))
        refuse("JobAcctGatherFrequency", item, "expected seconds for task, energy, network or filesystem");
    for (const PartitionDef& each : config_.partitions)
      if (!each.alternate.empty() && !partitions_.contains(each.alternate))
        refuse("Alternate", each.alternate, "unknown partition");
  }

  void check_tres() const {
    constexpr std::string_view kKey = "AccountingStorageTRES";
    for (const std::string_view tres : split_list(config_.accounting_storage_tres)) {
      const std::string waiver = fmt::format("{}:{}", kKey, tres);
      if (same_word(tres, "fs/lustre") || lower(tres).starts_with("ic/"))
        line_of_(kKey).critical(kKey, fmt::format("{} is recorded only in profiles, not in accounting", tres), waiver);
      if (is_known_tres(tres, config_.gres_plugins)) continue;
      // Clusters that share a database often share this line, whether or not they have GPUs.
      if (is_known_tres(tres, "gpu,mps,shard"))
        line_of_(kKey).warning(kKey, fmt::format("'{:.64}' has no effect: it is not in GresTypes", tres));
      else
        refuse(kKey, tres, "unknown type of TRES, or a GRES that is not in GresTypes", waiver);
    }
    if (!config_.priority_weight_tres.empty() && config_.priority_type != "priority/multifactor")
      line_of_("PriorityWeightTRES").warning("PriorityWeightTRES", "has no effect without priority/multifactor");
  }

  /// Each distinct value is checked once, because thousands of nodes share it.
  void check_nodes() const {
    std::set<std::string_view> lists, parameters;
    for (const NodeDef& node : config_.nodes) {
      if (lists.insert(node.gres).second) check_gres(node);
      if (!parameters.insert(node.parameters).second) continue;
      const Report report = line_of_("NodeName");
      for (const WrongOption& each : OptionList<NodeOptions>(node.parameters).wrong())
        report.critical("Parameters", fmt::format("node {}: {} {}", node.name, each.name, each.why));
      for (const std::string_view option : split_list(node.parameters))
        if (!find_setting("slurm.conf", "SlurmdParameters", option.substr(0, option.find('='))))
          report.critical("Parameters", fmt::format("node {}: {} is unknown", node.name, option),
                          fmt::format("Parameters:{}", option));
    }
  }

  void check_power_exceptions() const {
    const auto kept = parse_kept_nodes(config_.suspend_exc_nodes);
    if (!kept) refuse("SuspendExcNodes", config_.suspend_exc_nodes, kept.error().text);
    if (kept && !kept->empty() && config_.max_node_cnt <= config_.nodes.size()) {  // or else it may be a dynamic node
      std::set<std::string_view> known;
      for (const NodeDef& node : config_.nodes) known.insert(node.name);
      for (const NodeSetDef& set : config_.node_sets) known.insert(set.name);
      for (const KeptNodes& part : *kept)
        if (const auto name = std::ranges::find_if(part.names, [&](const auto& each) { return !known.contains(each); });
            name != part.names.end())
          refuse("SuspendExcNodes", *name, "unknown node");
    }
    for (const std::string_view name : split_list(config_.suspend_exc_parts))
      if (!partitions_.contains(name)) refuse("SuspendExcParts", name, "unknown partition");
    if (const KeptStates states = parse_kept_states(config_.suspend_exc_states); !states.unknown.empty())
      refuse("SuspendExcStates", states.unknown,
             "allowed: CLOUD, DOWN, DRAIN, DYNAMIC_FUTURE, DYNAMIC_NORM, FAIL, INVALID_REG, MAINTENANCE, "
             "NOT_RESPONDING, PLANNED, RESERVED");
  }

  void check_prerequisites() const {
    const auto needs = [&](std::string_view key, std::string_view option, std::string_view what) {
      line_of_(key).critical(key,
                             fmt::format("{}{}is not enforced without {}", option, option.empty() ? "" : " ", what),
                             fmt::format("{}{}{}", key, option.empty() ? "" : ":", option));
    };
    if (config_.accounting_storage_enforce != 0 && config_.accounting_storage_type == "accounting_storage/none")
      needs("AccountingStorageEnforce", "", "AccountingStorageType=accounting_storage/slurmdbd");
    if (config_.job_acct_gather_params.over_memory_kill && config_.job_acct_gather_type == "jobacct_gather/none")
      needs("JobAcctGatherParams", "OverMemoryKill", "JobAcctGatherType");
    const bool throttles = has_option(config_.job_submit_plugins, "throttle") ||
                           has_option(config_.job_submit_plugins, "job_submit/throttle");
    if (config_.sched_params.jobs_per_user_per_hour != 0 && !throttles)
      needs("SchedulerParameters", "jobs_per_user_per_hour", "JobSubmitPlugins=throttle");
    if (throttles && !has_option(config_.sched_params.text(), "jobs_per_user_per_hour"))
      needs("JobSubmitPlugins", "throttle", "SchedulerParameters=jobs_per_user_per_hour=N");
  }

 private:
  void check_gres(const NodeDef& node) const {
    for (const std::string_view item : split_list(node.gres)) {
      if (item.contains(')') && !item.contains('(')) continue;  // the rest of "(S:0,1)"
      const std::vector<GresCount> read = parse_node_gres(item);
      if (read.empty())
        line_of_("NodeName")
            .critical("Gres", fmt::format("node {}: '{:.64}' is not NAME[:TYPE][:COUNT]", node.name, item));
      else if (!config_.gres_plugins.empty() && !has_option(config_.gres_plugins, read.front().name))
        line_of_("NodeName")
            .critical("Gres", fmt::format("node {}: {} is not in GresTypes", node.name, read.front().name),
                      "Gres:" + read.front().name);
    }
  }

  void refuse(std::string_view key, std::string_view value, std::string_view why, std::string_view waiver = {}) const {
    line_of_(key).critical(key, fmt::format("'{:.64}' is not allowed: {}", value, why), waiver);
  }

  const Config& config_;
  const std::function<Report(std::string_view)>& line_of_;
  std::set<std::string_view> partitions_;
};

}  // namespace

void check_references(const Config& config, const std::function<Report(std::string_view key)>& line_of) {
  const ReferenceCheck check(config, line_of);
  check.check_lists();
  check.check_tres();
  check.check_nodes();
  check.check_power_exceptions();
  check.check_prerequisites();
}

}  // namespace flurm::conf
