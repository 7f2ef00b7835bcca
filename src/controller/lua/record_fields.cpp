// lua/record_fields.cpp — jobs, partitions and reservations under the names of Slurm's plugin.
// Source: slurm 26.05 src/lua/slurm_lua.c slurm_lua_job_record_field(), src/plugins/job_submit/lua/job_submit_lua.c
// _part_rec_field(), _resv_field().
#include <ctime>

#include "base/sluid.hpp"
#include "base/slurm_numbers.hpp"
#include "lua/case.hpp"
#include "lua/values.hpp"

namespace flurm::lua {
namespace {

using jobsubmit::JobDetails;
using wire::JobInfo;
using wire::PartitionInfo;
using wire::ReserveInfo;

constexpr std::uint32_t kResizing = 1u << 13;   // slurm/slurm.h JOB_RESIZING
constexpr std::uint32_t kDefaultPartition = 1;  // slurm/slurm.h PART_FLAG_DEFAULT

void push_if(lua_State* state, bool is_it, std::uint64_t value) {
  if (is_it)
    push_value(state, value);
  else
    lua_pushnil(state);
}

/// Of an amount of memory, what it is per CPU, or per node.
template <auto Member, bool kPerCpu>
void push_memory(lua_State* state, const typename MemberField<Member>::Owner& of) {
  const std::uint64_t amount = of.*Member;
  push_if(state, amount != kNoVal64 && ((amount & kMemoryPerCpu) != 0) == kPerCpu, amount & ~kMemoryPerCpu);
}

template <auto Member, wire::TresForm kForm = wire::TresForm::counts>
constexpr Field<JobInfo> shown_tres(std::string_view name) {
  return {name, [](lua_State* state, const JobInfo& job) { push_tres(state, job.*Member, kForm); }};
}

void push_sluid(lua_State* state, const JobInfo& job) { push_value(state, sluid_text(job.step_id.sluid)); }

/// Scripts are large and seldom read, so they are fetched on demand.
void push_script(lua_State* state, const JobInfo& job) {
  Case* now = current_case(state);
  if (!now) return lua_pushnil(state);
  now->kept = now->ask({jobsubmit::Fact::job_script, 0, "", "", std::to_string(job.step_id.job_id.v)}).value_or("");
  push_value(state, now->kept);
}

constexpr Field<JobDetails> kDetailFields[] = {
    {"argv", [](lua_State* state, const JobDetails& job) { push_list(state, job.argv, 1); }},
    {"array_task_cnt",
     [](lua_State* state, const JobDetails& job) { push_if(state, job.pending_tasks != kNoVal32, job.pending_tasks); }},
    shown<&JobDetails::direct_set_priority>("direct_set_prio"),
    shown<&JobDetails::dependency>("orig_dependency"),
    shown<&JobDetails::origin_cluster>("origin_cluster"),
    shown<&JobDetails::spank_environment>("spank_job_env"),
    {"spank_job_env_size",
     [](lua_State* state, const JobDetails& job) { push_value(state, job.spank_environment.size()); }},
    shown<&JobDetails::total_cpus>("total_cpus"),
    shown<&JobDetails::total_nodes>("total_nodes"),
    shown<&JobDetails::allocated_tres>("tres_alloc_str"),
    shown<&JobDetails::requested_tres>("tres_req_str"),
};

constexpr Field<JobInfo> kJobFields[] = {
    // FLURM keeps no result of its last attempt at --switches, and counts the wait from the eligible time.
    {"best_switch",
     [](lua_State* state, const JobInfo& job) { push_value(state, job.req_switch == 0 || !job.nodes.empty()); }},
    {"wait4switch_start",
     [](lua_State* state, const JobInfo& job) {
       push_value(state, job.req_switch != 0 ? job.eligible_time : TimeS{});
     }},
    {"script", push_script},
    shown<&JobInfo::account>("account"),
    shown<&JobInfo::admin_comment>("admin_comment"),
    shown<&JobInfo::alloc_node>("alloc_node"),
    {"array_job_id", [](lua_State* state, const JobInfo& job) { push_value(state, job.array_job_id.v); }},
    shown<&JobInfo::array_task_id>("array_task_id"),
    shown<&JobInfo::batch_features>("batch_features"),
    shown<&JobInfo::batch_host>("batch_host"),
    shown<&JobInfo::burst_buffer>("burst_buffer"),
    shown<&JobInfo::comment>("comment"),
    shown<&JobInfo::container>("container"),
    {"core_spec",
     [](lua_State* state, const JobInfo& job) {
       push_if(state, job.core_spec != kNoVal16 && !(job.core_spec & kCoreSpecThread), job.core_spec);
     }},
    shown_tres<&JobInfo::cpus_per_tres>("cpus_per_tres"),
    shown<&JobInfo::dependency>("curr_dependency"),
    shown<&JobInfo::delay_boot>("delay_boot"),
    shown<&JobInfo::derived_ec>("derived_ec"),
    shown<&JobInfo::end_time>("end_time"),
    shown<&JobInfo::exit_code>("exit_code"),
    shown<&JobInfo::extra>("extra"),
    shown<&JobInfo::features>("features"),
    shown_tres<&JobInfo::tres_per_node>("gres"),
    shown<&JobInfo::tres_req_str>("gres_req"),
    shown<&JobInfo::gres_total>("gres_used"),
    shown<&JobInfo::group_id>("group_id"),
    {"het_job_id", [](lua_State* state, const JobInfo& job) { push_value(state, job.het_job_id.v); }},
    shown<&JobInfo::het_job_id_set>("het_job_id_set"),
    shown<&JobInfo::het_job_offset>("het_job_offset"),
    {"job_id", [](lua_State* state, const JobInfo& job) { push_value(state, job.step_id.job_id.v); }},
    shown<&JobInfo::job_state>("job_state"),
    shown<&JobInfo::licenses>("licenses"),
    shown<&JobInfo::max_cpus>("max_cpus"),
    shown<&JobInfo::max_nodes>("max_nodes"),
    shown<&JobInfo::mcs_label>("mcs_label"),
    shown_tres<&JobInfo::mem_per_tres>("mem_per_tres"),
    shown<&JobInfo::num_cpus>("min_cpus"),
    {"min_mem_per_cpu", push_memory<&JobInfo::pn_min_memory, true>},
    {"min_mem_per_node", push_memory<&JobInfo::pn_min_memory, false>},
    shown<&JobInfo::num_nodes>("min_nodes"),
    shown<&JobInfo::name>("name"),
    shown<&JobInfo::nice>("nice"),
    shown<&JobInfo::nodes>("nodes"),
    {"pack_job_id", [](lua_State* state, const JobInfo& job) { push_value(state, job.het_job_id.v); }},
    shown<&JobInfo::het_job_id_set>("pack_job_id_set"),
    shown<&JobInfo::het_job_offset>("pack_job_offset"),
    shown<&JobInfo::partition>("partition"),
    shown<&JobInfo::pn_min_cpus>("pn_min_cpus"),
    shown<&JobInfo::pn_min_memory>("pn_min_memory"),
    shown<&JobInfo::priority>("priority"),
    shown<&JobInfo::qos>("qos"),
    shown<&JobInfo::reboot>("reboot"),
    shown<&JobInfo::req_switch>("req_switch"),
    {"resizing", [](lua_State* state, const JobInfo& job) { push_value(state, (job.job_state & kResizing) != 0); }},
    shown<&JobInfo::restart_cnt>("restart_cnt"),
    shown<&JobInfo::resv_name>("resv_name"),
    shown<&JobInfo::segment_size>("segment_size"),
    shown<&JobInfo::selinux_context>("selinux_context"),
    {"site_factor", [](lua_State* state, const JobInfo& job) { push_site_factor(state, job.site_factor); }},
    {"sluid", push_sluid},
    {"original_sluid", push_sluid},
    shown<&JobInfo::start_time>("start_time"),
    shown<&JobInfo::std_err>("std_err"),
    shown<&JobInfo::std_in>("std_in"),
    shown<&JobInfo::std_out>("std_out"),
    shown<&JobInfo::submit_time>("submit_time"),
    {"thread_spec",
     [](lua_State* state, const JobInfo& job) {
       push_if(state, job.core_spec != kNoVal16 && (job.core_spec & kCoreSpecThread),
               job.core_spec & static_cast<std::uint16_t>(~kCoreSpecThread));
     }},
    shown<&JobInfo::time_limit>("time_limit"),
    shown<&JobInfo::time_min>("time_min"),
    shown_tres<&JobInfo::tres_bind, wire::TresForm::binding>("tres_bind"),
    shown<&JobInfo::tres_alloc_str>("tres_fmt_alloc_str"),
    shown<&JobInfo::tres_req_str>("tres_fmt_req_str"),
    shown<&JobInfo::tres_freq>("tres_freq"),
    shown_tres<&JobInfo::tres_per_job>("tres_per_job"),
    shown_tres<&JobInfo::tres_per_node>("tres_per_node"),
    shown_tres<&JobInfo::tres_per_socket>("tres_per_socket"),
    shown_tres<&JobInfo::tres_per_task, wire::TresForm::per_task>("tres_per_task"),
    shown<&JobInfo::user_id>("user_id"),
    shown<&JobInfo::user_name>("user_name"),
    shown<&JobInfo::wait4switch>("wait4switch"),
    shown<&JobInfo::wckey>("wckey"),
    shown<&JobInfo::work_dir>("work_dir"),
};

constexpr Field<PartitionInfo> kPartitionFields[] = {
    shown<&PartitionInfo::allow_accounts>("allow_accounts"),
    shown<&PartitionInfo::allow_alloc_nodes>("allow_alloc_nodes"),
    shown<&PartitionInfo::allow_groups>("allow_groups"),
    shown<&PartitionInfo::allow_qos>("allow_qos"),
    shown<&PartitionInfo::alternate>("alternate"),
    shown<&PartitionInfo::billing_weights_str>("billing_weights_str"),
    {"def_mem_per_cpu", push_memory<&PartitionInfo::def_mem_per_cpu, true>},
    {"def_mem_per_node", push_memory<&PartitionInfo::def_mem_per_cpu, false>},
    shown<&PartitionInfo::default_time>("default_time"),
    shown<&PartitionInfo::deny_accounts>("deny_accounts"),
    shown<&PartitionInfo::deny_qos>("deny_qos"),
    {"flag_default",
     [](lua_State* state, const PartitionInfo& of) { push_value(state, (of.flags & kDefaultPartition) != 0); }},
    shown<&PartitionInfo::flags>("flags"),
    shown<&PartitionInfo::max_cpus_per_node>("max_cpus_per_node"),
    shown<&PartitionInfo::max_cpus_per_socket>("max_cpus_per_socket"),
    {"max_mem_per_cpu", push_memory<&PartitionInfo::max_mem_per_cpu, true>},
    {"max_mem_per_node", push_memory<&PartitionInfo::max_mem_per_cpu, false>},
    shown<&PartitionInfo::max_nodes>("max_nodes"),
    shown<&PartitionInfo::max_nodes>("max_nodes_orig"),
    shown<&PartitionInfo::max_share>("max_oversubscribe"),
    shown<&PartitionInfo::max_share>("max_share"),
    shown<&PartitionInfo::max_time>("max_time"),
    shown<&PartitionInfo::min_nodes>("min_nodes"),
    shown<&PartitionInfo::min_nodes>("min_nodes_orig"),
    shown<&PartitionInfo::name>("name"),
    shown<&PartitionInfo::nodes>("nodes"),
    shown<&PartitionInfo::priority_job_factor>("priority_job_factor"),
    shown<&PartitionInfo::priority_tier>("priority_tier"),
    shown<&PartitionInfo::qos_char>("qos"),
    shown<&PartitionInfo::state_up>("state_up"),
    shown<&PartitionInfo::total_cpus>("total_cpus"),
    shown<&PartitionInfo::total_nodes>("total_nodes"),
};

constexpr Field<ReserveInfo> kReservationFields[] = {
    shown<&ReserveInfo::accounts>("accounts"),
    {"duration",
     [](lua_State* state, const ReserveInfo& of) { push_value(state, (of.end_time.v - of.start_time.v) / 60); }},
    shown<&ReserveInfo::end_time>("end_time"),
    shown<&ReserveInfo::features>("features"),
    shown<&ReserveInfo::flags>("flags"),
    {"flags_set_node",
     [](lua_State* state, const ReserveInfo& of) { lua_pushboolean(state, of.start_time.v <= std::time(nullptr)); }},
    {"full_nodes", [](lua_State* state, const ReserveInfo& of) { lua_pushboolean(state, of.core_spec.empty()); }},
    shown<&ReserveInfo::licenses>("licenses"),
    shown<&ReserveInfo::node_cnt>("node_cnt"),
    shown<&ReserveInfo::node_list>("node_list"),
    shown<&ReserveInfo::partition>("partition"),
    shown<&ReserveInfo::start_time>("start_time"),
    shown<&ReserveInfo::users>("users"),
};

template <class T, const auto& kFields>
int read_field(lua_State* state) {
  const char* name = luaL_checkstring(state, 2);
  const auto* found = find_field(std::span<const Field<T>>(kFields), name);
  if (found)
    found->push(state, object_of<T>(state));
  else
    lua_pushnil(state);
  return 1;
}

template <class T, const auto& kFields>
void push_by_name(lua_State* state, std::vector<T>& records) {
  lua_newtable(state);
  for (T& each : records) {
    lua_pushstring(state, each.name.c_str());
    push_object(state, std::move(each), read_field<T, kFields>);
    lua_rawset(state, -3);
  }
}

using JobRecord = std::pair<JobInfo, JobDetails>;

int read_job_field(lua_State* state) {
  const char* name = luaL_checkstring(state, 2);
  const auto& [info, details] = object_of<JobRecord>(state);
  if (const auto* of_info = find_field<JobInfo>(kJobFields, name))
    of_info->push(state, info);
  else if (const auto* of_details = find_field<JobDetails>(kDetailFields, name))
    of_details->push(state, details);
  else
    lua_pushnil(state);
  return 1;
}

}  // namespace

void push_record(lua_State* state, jobsubmit::JobRecords& records, std::size_t index) {
  push_object(state, JobRecord(std::move(records.jobs.job_array[index]), std::move(records.details[index])),
              read_job_field);
}
void push_partitions(lua_State* state, std::vector<PartitionInfo>& partitions) {
  push_by_name<PartitionInfo, kPartitionFields>(state, partitions);
}
void push_reservations(lua_State* state, std::vector<ReserveInfo>& reservations) {
  push_by_name<ReserveInfo, kReservationFields>(state, reservations);
}

}  // namespace flurm::lua
