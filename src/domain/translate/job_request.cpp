// translate/job_request.cpp — see job_request.hpp.
#include "translate/job_request.hpp"

#include <algorithm>

#include "conf/lines.hpp"
#include "model/bounds.hpp"
#include "model/job_attributes.hpp"
#include "model/step.hpp"

namespace flurm::ctld {
namespace {

std::uint32_t or32(std::uint32_t value, std::uint32_t fallback) { return value == kNoVal32 ? fallback : value; }

void take(SharedText& to, const std::optional<std::string>& from, const SharedText&) { to = from.value_or(""); }
void take(TimeS& to, TimeS from, TimeS) { to = from; }
template <class T>
void take(T& to, T from, T unset) {
  to = from == model::no_value<T> ? unset : from;
}

std::string command_line(const std::vector<std::string>& argv) {
  std::string out;
  for (const std::string& arg : argv) {
    if (!out.empty()) out += ' ';
    out += arg;
  }
  return out;
}

Result<void> check(const wire::JobDesc& desc) {
  if (desc.user_id == kNoVal32) return fail(Errc::user_id_missing);
  if (desc.group_id == kNoVal32) return fail(Errc::group_id_missing);
  return check_lengths(desc);
}

}  // namespace

Result<void> check_lengths(const wire::JobDesc& desc) {
  constexpr std::size_t kArrayBytesMax = std::size_t{128} << 10;
  FLURM_TRY_VOID(model::check_command(desc.argv, desc.environment, desc.spank_job_env));
  FLURM_TRY_VOID(model::check_length("clusters", desc.clusters.value_or(""), 4096));
  Result<void> checked = model::check_length("array", desc.array_inx.value_or(""), kArrayBytesMax);
  model::for_each_job_attribute([&](auto attribute, auto member) {
    if constexpr (attribute.has(model::job_rule::asked)) {
      const auto& value = member(desc);
      if constexpr (std::is_same_v<decltype(value), const std::optional<std::string>&>)
        if (value && checked)
          checked =
              model::check_length(attribute.name, *value, attribute.most != 0 ? attribute.most : model::kTextBytesMax);
    }
  });
  return checked;
}

Result<model::JobRequest> job_request(const wire::JobDesc& desc, const model::Settings& settings,
                                      const model::Partition* partition) {
  if (auto checked = check(desc); !checked) return std::unexpected(checked.error());
  static const model::JobRequest kUnset;
  model::JobRequest r;
  model::for_each_job_attribute([&](auto attribute, auto member) {
    if constexpr (attribute.has(model::job_rule::asked)) take(member(r), member(desc), member(kUnset));
  });
  r.account = conf::lower(r.account);  // as accounting has them
  r.wckey = conf::lower(r.wckey);
  // The mark of a default wckey. A sibling's copy may have got it at its origin.
  if (r.wckey.str().starts_with('*') && desc.fed_siblings_viable == 0)
    return fail(Errc::invalid_wckey, "a wckey must not start with '*'");
  r.alloc_resp_port = desc.alloc_resp_port;
  r.other_port = desc.other_port;
  r.task_gres_with_colons = desc.task_gres_with_colons;
  r.command = command_line(desc.argv);

  r.min_nodes = or32(desc.min_nodes, 1);
  r.max_nodes = or32(desc.max_nodes, 0);
  r.min_cpus = or32(desc.min_cpus, r.min_nodes);
  r.overcommit = desc.overcommit != kNoVal8 && desc.overcommit;
  if (r.cpus_per_task != kNoVal16) r.cpus_per_task = std::max<std::uint16_t>(r.cpus_per_task, 1);
  const std::uint16_t per_task = r.cpus_per_task == kNoVal16 ? 1 : r.cpus_per_task;
  r.pn_min_cpus = desc.pn_min_cpus == kNoVal16 || desc.pn_min_cpus == 0 ? 1 : desc.pn_min_cpus;
  if (r.ntasks_per_node && !r.overcommit && r.num_tasks > 1 && r.num_tasks != kNoVal32)
    r.pn_min_cpus = std::max<std::uint16_t>(r.pn_min_cpus, static_cast<std::uint16_t>(per_task * r.ntasks_per_node));
  r.pn_min_cpus = std::max(r.pn_min_cpus, per_task);
  // what jobs of scrontabs and of backfill are, others cannot make themselves
  r.bitflags &= ~(model::job_bit::cron_job | model::job_bit::backfill_sched);
  if (desc.mem_update_delay != kNoVal16 && desc.mem_update_delay != 0) {
    r.mem_update_delay = desc.mem_update_delay;
    r.mem_update_margin = desc.mem_update_margin == kNoVal16 ? 0 : desc.mem_update_margin;
  }
  if (desc.pn_min_memory == kNoVal64 && !r.mem_per_tres.empty())
    r.pn_min_memory = 0;  // it comes with the devices
  else if (desc.pn_min_memory == kNoVal64)
    r.pn_min_memory = partition && partition->def_mem_per_cpu ? partition->def_mem_per_cpu : settings.def_mem_per_cpu;
  else
    r.bitflags |= model::job_bit::memory_set;
  if (r.pn_min_memory == model::kMemoryPerCpu) r.pn_min_memory = 0;  // --mem-per-cpu=0 is --mem=0
  r.task_dist = or32(desc.task_dist, model::task_dist::cyclic);

  r.requeue = desc.requeue == kNoVal16 ? settings.job_requeue : std::min<std::uint16_t>(desc.requeue, 1);
  r.reboot = r.reboot ? 1 : 0;
  if (r.reboot) r.shared = 0;  // nobody else's job may be there
  r.warn_flags = desc.warn_flags;
  r.warn_signal = desc.warn_signal;
  r.warn_time = desc.warn_time;
  return r;
}

model::JobPayload job_payload(wire::JobDesc& desc) {
  model::JobPayload payload;
  if (desc.script) payload.script = std::move(*desc.script);
  payload.argv = std::move(desc.argv);
  payload.environment = std::move(desc.environment);
  payload.spank_environment = std::move(desc.spank_job_env);
  payload.x11_cookie = std::move(desc.x11_magic_cookie).value_or("");
  payload.x11_target = std::move(desc.x11_target).value_or("");
  payload.x11_target_port = desc.x11_target_port;
  return payload;
}

}  // namespace flurm::ctld
