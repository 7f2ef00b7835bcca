// translate/tres.cpp — see tres.hpp.
#include "translate/tres.hpp"

#include <algorithm>

#include "conf/lines.hpp"
#include "fmt/core.h"
#include "model/job_size.hpp"
#include "model/licenses.hpp"
#include "model/tres.hpp"

namespace flurm::ctld {

std::string memory_text(std::uint64_t mib) {
  constexpr const char* kUnits[] = {"M", "G", "T", "P"};
  bool half = false;
  int unit = 0;
  for (; mib >= 1024 && mib % 512 == 0 && !half && unit < 3; ++unit) {
    half = mib % 1024 != 0;
    mib /= 1024;
  }
  return std::to_string(mib).append(half ? ".50" : "").append(kUnits[unit]);
}

namespace {

void add_counted_gres(TresAmounts& out, const std::vector<model::GresCount>& counts, const model::Settings& settings) {
  for (std::string_view name : conf::split_list(settings.counted_gres))
    if (const std::uint64_t count = model::gres_count(counts, name)) out.push_back({fmt::format("gres/{}", name), count});
}

/// As much as nobody bills: of steps, and of one of a job's nodes.
template <class Shares>
TresAmounts plain_amounts(std::uint64_t cpus, const Shares& shares, const model::Settings& settings) {
  std::uint64_t memory = 0;
  std::vector<model::GresCount> gres;
  for (const auto& share : shares) {
    memory += share.memory_mib;
    for (const model::GresShare& each : share.gres) model::add_gres(gres, {each.name, each.type, each.used_up()});
  }
  TresAmounts out{{"cpu", cpus}, {"mem", memory}, {"node", shares.size()}};
  add_counted_gres(out, gres, settings);
  return out;
}

/// With what is billed of it and the licenses and burst buffer that accounting counts.
TresAmounts billed_amounts(const state::ClusterState& state, const model::Amounts& amounts,
                           const model::Partition* partition) {
  const auto bill = static_cast<std::uint64_t>(model::billing(amounts, partition, state.settings.priority.flags));
  TresAmounts out{{"cpu", amounts.cpus}};
  if (amounts.memory_mib) out.push_back({"mem", amounts.memory_mib});
  if (amounts.nodes) out.push_back({"node", amounts.nodes});
  if (bill) out.push_back({"billing", bill});
  if (amounts.buffer_mib && state.books->find_tres("bb", "lua")) out.push_back({"bb/lua", amounts.buffer_mib});
  add_counted_gres(out, amounts.gres, state.settings);
  for (const auto& [name, count] : model::licenses_of(amounts.licenses))
    if (count != 0 && state.books->find_tres("license", name)) out.push_back({"license/" + name, count});
  return out;
}

}  // namespace

std::string tres_text(const TresAmounts& amounts) {
  std::string out;
  for (const auto& [name, count] : amounts) {
    if (!out.empty()) out += ',';
    out += name;
    out += '=';
    out += count != 0 && (name == "mem" || name == "bb/lua") ? memory_text(count) : std::to_string(count);
  }
  return out;
}

const model::Partition* partition_of(const state::ClusterState& state, const model::Job& job) {
  if (!job.partition.contains(',')) return state.partition(job.partition);  // asked several times for each job of a list
  const model::Partition* best = nullptr;
  for (std::string_view name : conf::split_list(job.partition)) {
    const model::Partition* one = state.partition(name);
    if (one && (!best || one->priority_tier > best->priority_tier)) best = one;
  }
  return best;
}

TresAmounts requested_amounts(const state::ClusterState& state, const model::Job& job) {
  const model::Partition* partition = partition_of(state, job);
  const std::uint64_t of_a_node = model::memory_of_a_node(partition, state.nodes);
  model::Amounts asked = model::asked_amounts(job, state.settings.gres_types, of_a_node);
  // An update of the node count recounts the CPUs, with those that MaxMemPerCPU has added.
  if (job.limits_overridden & model::limit_override::nodes && !job.was_resized()) {
    model::JobRequest request = *job.request;
    request.tres_per_task = "";  // without those of DefCpuPerGPU
    const model::JobSize size = model::job_size(request, partition, state.settings, of_a_node);
    if (size.min_cpus > request.min_cpus || size.pn_min_cpus > request.pn_min_cpus)
      asked.cpus = std::max<std::uint64_t>({asked.cpus, size.min_cpus, size.pn_min_cpus * asked.nodes});
  }
  return billed_amounts(state, asked, partition);
}

TresAmounts allocated_amounts(const state::ClusterState& state, const model::Job& job) {
  return job.allocation ? billed_amounts(state, model::held_amounts(job), partition_of(state, job)) : TresAmounts{};
}

std::uint64_t used_energy_j(const model::Job& job) {
  return job.extern_usage ? job.extern_usage->energy_j : job.steps_energy_j;
}

TresAmounts allocated_amounts(const model::NodeShare& share, const model::Settings& settings) {
  return plain_amounts(share.cpus, std::vector{share}, settings);
}

TresAmounts allocated_amounts(const model::Step& step, const model::Settings& settings) {
  return plain_amounts(step.placement->cpu_count, step.placement->shares, settings);
}

TresAmounts configured_amounts(const state::ClusterState& state, const model::Node& node) {
  const model::Amounts has = model::configured_amounts(node, state.settings.gres_types);
  double dearest = 0;
  for (const auto& partition : state.partitions)
    if (!partition->billing_weights.empty() && std::ranges::binary_search(partition->nodes, node.id))
      dearest = std::max(dearest, model::billing(has, &*partition, state.settings.priority.flags));
  TresAmounts out{{"cpu", has.cpus}, {"mem", has.memory_mib}};
  out.push_back({"billing", dearest != 0 ? static_cast<std::uint64_t>(dearest) : has.cpus});
  add_counted_gres(out, has.gres, state.settings);
  return out;
}

TresAmounts configured_amounts(const state::ClusterState& state, const model::Partition& partition) {
  return billed_amounts(state, model::configured_amounts(partition, state.nodes, state.settings), &partition);
}

std::string allocated_tres(const state::ClusterState& state, const model::Job& job) {
  TresAmounts amounts = allocated_amounts(state, job);
  const std::uint64_t energy_j = used_energy_j(job);
  if (job.state.ended() && energy_j != 0 && energy_j != kNoVal64)
    amounts.insert(std::ranges::find(amounts, "node", &TresAmounts::value_type::first), {"energy", energy_j});
  return tres_text(amounts);
}

std::string used_tres(const model::Node& node) {
  if (!node.cpus_used && !node.memory_used) return {};
  std::string out;
  // Jobs that share a CPU, or take turns on it, count it once.
  if (node.cpus_used) out += fmt::format("cpu={}", std::min<std::uint32_t>(node.cpus_used, node.config.cpus));
  if (node.memory_used) out += (out.empty() ? "mem=" : ",mem=") + memory_text(node.memory_used);
  return out;
}

}  // namespace flurm::ctld
