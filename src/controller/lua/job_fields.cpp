// lua/job_fields.cpp — the description of a job under the names of Slurm's plugin.
// Source: slurm 26.05 src/plugins/job_submit/lua/job_submit_lua.c _get_job_req_field(), _set_job_req_field().
#include <algorithm>

#include "base/slurm_numbers.hpp"
#include "lua/case.hpp"
#include "lua/values.hpp"

namespace flurm::lua {
namespace {

using jobsubmit::Ask;
using jobsubmit::Fact;
using wire::JobDesc;

constexpr std::uint64_t kCronJob = 1u << 22;

Case& case_of_call(lua_State* state) {
  if (!current_case(state)) luaL_error(state, "job_desc is only valid during a call");
  return *current_case(state);
}

template <auto Member, wire::TresForm kForm = wire::TresForm::counts>
constexpr Field<JobDesc> tres_field(std::string_view name) {
  return {name,
          [](lua_State* state, const JobDesc& job) {
            const auto& text = job.*Member;
            text && !text->empty() ? push_tres(state, *text, kForm) : push_value(state, text);
          },
          [](lua_State* state, JobDesc& job) {
            take_value(state, job.*Member);
            if (auto& text = job.*Member) text = wire::old_tres_words(*text, kForm);
          }};
}

/// One number is of cores or of threads, of a node or of each CPU: a bit says which, and there are two names.
void push_part(lua_State* state, bool is_it, std::uint64_t value) {
  if (is_it)
    push_value(state, value);
  else
    lua_pushnil(state);
}
void push_core_spec(lua_State* state, const JobDesc& job) {
  push_part(state, job.core_spec != kNoVal16 && !(job.core_spec & kCoreSpecThread), job.core_spec);
}
void push_thread_spec(lua_State* state, const JobDesc& job) {
  push_part(state, job.core_spec != kNoVal16 && (job.core_spec & kCoreSpecThread),
            job.core_spec & static_cast<std::uint16_t>(~kCoreSpecThread));
}
void take_thread_spec(lua_State* state, JobDesc& job) {
  take_value(state, job.core_spec);
  job.core_spec |= kCoreSpecThread;
}
void push_memory_per_node(lua_State* state, const JobDesc& job) {
  push_part(state, job.pn_min_memory != kNoVal64 && !(job.pn_min_memory & kMemoryPerCpu), job.pn_min_memory);
}
void push_memory_per_cpu(lua_State* state, const JobDesc& job) {
  push_part(state, job.pn_min_memory != kNoVal64 && (job.pn_min_memory & kMemoryPerCpu),
            job.pn_min_memory & ~kMemoryPerCpu);
}
void take_memory_per_cpu(lua_State* state, JobDesc& job) {
  take_value(state, job.pn_min_memory);
  job.pn_min_memory |= kMemoryPerCpu;
}

/// "gpu:2,net:1" of old scripts to the words that are kept.
void take_gres(lua_State* state, JobDesc& job) {
  take_value(state, job.tres_per_node);
  if (!job.tres_per_node) return;
  std::string named;
  std::string_view left = *job.tres_per_node;
  while (!left.empty()) {
    const std::string_view each = left.substr(0, left.find(','));
    left.remove_prefix(std::min(left.size(), each.size() + 1));
    if (!named.empty()) named += ',';
    if (!each.starts_with("gres:") && !each.starts_with("gres/")) named += "gres:";
    named += each;
  }
  job.tres_per_node = wire::old_tres_words(named, wire::TresForm::counts);
}

void take_site_factor(lua_State* state, JobDesc& job) {
  const lua_Number factor = luaL_checknumber(state, kNewValue);
  job.site_factor =
      factor == lua_Number{kNoVal32} ? kNoVal32 : to_number<std::uint32_t>(factor + lua_Number{kNiceOffset});
}

constexpr Field<JobDesc> kFields[] = {
    field<&JobDesc::account>("account"),
    field<&JobDesc::acctg_freq>("acctg_freq"),
    field<&JobDesc::admin_comment>("admin_comment"),
    shown<&JobDesc::alloc_node>("alloc_node"),
    {"argc", [](lua_State* state, const JobDesc& job) { push_value(state, job.argv.size()); }},
    {"argv", [](lua_State* state, const JobDesc& job) { push_value(state, job.argv); }},
    field<&JobDesc::array_inx>("array_inx"),
    field<&JobDesc::batch_features>("batch_features"),
    field<&JobDesc::begin_time>("begin_time"),
    field<&JobDesc::bitflags>("bitflags"),
    shown<&JobDesc::boards_per_node>("boards_per_node"),
    field<&JobDesc::burst_buffer>("burst_buffer"),
    field<&JobDesc::clusters>("clusters"),
    field<&JobDesc::comment>("comment"),
    field<&JobDesc::container>("container"),
    field<&JobDesc::contiguous>("contiguous"),
    {"core_spec", push_core_spec, MemberField<&JobDesc::core_spec>::take},
    field<&JobDesc::cores_per_socket>("cores_per_socket"),
    field<&JobDesc::cpu_freq_min>("cpu_freq_min"),
    field<&JobDesc::cpu_freq_max>("cpu_freq_max"),
    field<&JobDesc::cpu_freq_gov>("cpu_freq_gov"),
    field<&JobDesc::cpus_per_task>("cpus_per_task"),
    tres_field<&JobDesc::cpus_per_tres>("cpus_per_tres"),
    {"cron_job", [](lua_State* state, const JobDesc& job) { lua_pushboolean(state, (job.bitflags & kCronJob) != 0); }},
    field<&JobDesc::delay_boot>("delay_boot"),
    field<&JobDesc::dependency>("dependency"),
    field<&JobDesc::end_time>("end_time"),
    field<&JobDesc::exc_nodes>("exc_nodes"),
    field<&JobDesc::extra>("extra"),
    field<&JobDesc::features>("features"),
    {"gres", tres_field<&JobDesc::tres_per_node>("").push, take_gres},
    shown<&JobDesc::group_id>("group_id"),
    field<&JobDesc::immediate>("immediate"),
    field<&JobDesc::licenses>("licenses"),
    field<&JobDesc::mail_type>("mail_type"),
    field<&JobDesc::mail_user>("mail_user"),
    field<&JobDesc::max_cpus>("max_cpus"),
    field<&JobDesc::max_nodes>("max_nodes"),
    field<&JobDesc::mcs_label>("mcs_label"),
    tres_field<&JobDesc::mem_per_tres>("mem_per_tres"),
    field<&JobDesc::min_cpus>("min_cpus"),
    {"min_mem_per_cpu", push_memory_per_cpu, take_memory_per_cpu},
    {"min_mem_per_node", push_memory_per_node, MemberField<&JobDesc::pn_min_memory>::take},
    field<&JobDesc::min_nodes>("min_nodes"),
    field<&JobDesc::name>("name"),
    shown<&JobDesc::network>("network"),
    field<&JobDesc::nice>("nice"),
    shown<&JobDesc::ntasks_per_board>("ntasks_per_board"),
    shown<&JobDesc::ntasks_per_core>("ntasks_per_core"),
    field<&JobDesc::ntasks_per_tres>("ntasks_per_gpu"),
    field<&JobDesc::ntasks_per_node>("ntasks_per_node"),
    field<&JobDesc::ntasks_per_socket>("ntasks_per_socket"),
    field<&JobDesc::ntasks_per_tres>("ntasks_per_tres"),
    field<&JobDesc::num_tasks>("num_tasks"),
    field<&JobDesc::shared>("oversubscribe"),
    field<&JobDesc::partition>("partition"),
    field<&JobDesc::pn_min_cpus>("pn_min_cpus"),
    field<&JobDesc::pn_min_memory>("pn_min_memory"),
    field<&JobDesc::pn_min_tmp_disk>("pn_min_tmp_disk"),
    field<&JobDesc::prefer>("prefer"),
    field<&JobDesc::priority>("priority"),
    field<&JobDesc::qos>("qos"),
    field<&JobDesc::reboot>("reboot"),
    shown<&JobDesc::req_context>("req_context"),
    field<&JobDesc::req_nodes>("req_nodes"),
    field<&JobDesc::req_switch>("req_switch"),
    field<&JobDesc::requeue>("requeue"),
    field<&JobDesc::reservation>("reservation"),
    field<&JobDesc::script>("script"),
    field<&JobDesc::segment_size>("segment_size"),
    field<&JobDesc::shared>("shared"),
    {"site_factor", [](lua_State* state, const JobDesc& job) { push_site_factor(state, job.site_factor); },
     take_site_factor},
    shown<&JobDesc::sockets_per_board>("sockets_per_board"),
    field<&JobDesc::sockets_per_node>("sockets_per_node"),
    {"spank_job_env", [](lua_State* state, const JobDesc& job) { push_value(state, job.spank_job_env); }},
    {"spank_job_env_size", [](lua_State* state, const JobDesc& job) { push_value(state, job.spank_job_env.size()); }},
    field<&JobDesc::std_err>("std_err"),
    field<&JobDesc::std_in>("std_in"),
    field<&JobDesc::std_out>("std_out"),
    {"thread_spec", push_thread_spec, take_thread_spec},
    field<&JobDesc::threads_per_core>("threads_per_core"),
    field<&JobDesc::time_limit>("time_limit"),
    field<&JobDesc::time_min>("time_min"),
    tres_field<&JobDesc::tres_bind, wire::TresForm::binding>("tres_bind"),
    field<&JobDesc::tres_freq>("tres_freq"),
    tres_field<&JobDesc::tres_per_job>("tres_per_job"),
    tres_field<&JobDesc::tres_per_node>("tres_per_node"),
    tres_field<&JobDesc::tres_per_socket>("tres_per_socket"),
    tres_field<&JobDesc::tres_per_task, wire::TresForm::per_task>("tres_per_task"),
    shown<&JobDesc::user_id>("user_id"),
    field<&JobDesc::wait4switch>("wait4switch"),
    field<&JobDesc::wckey>("wckey"),
    field<&JobDesc::work_dir>("work_dir"),
};

std::string* variable(JobDesc& job, std::string_view name) {
  const auto at = std::ranges::find_if(job.environment, [&](const std::string& each) {
    return each.size() > name.size() && each.starts_with(name) && each[name.size()] == '=';
  });
  return at == job.environment.end() ? nullptr : &*at;
}

int read_variable(lua_State* state) {
  const char* name = luaL_checkstring(state, 2);
  const std::string* found = variable(case_of_call(state).question.job, name);
  if (found)
    lua_pushstring(state, found->c_str() + found->find('=') + 1);
  else
    lua_pushnil(state);
  return 1;
}

/// Only batch jobs bring their environment.
int set_variable(lua_State* state) {
  const std::string_view name = luaL_checkstring(state, 2), value = luaL_checkstring(state, kNewValue);
  JobDesc& job = case_of_call(state).question.job;
  if (job.environment.empty()) return 0;
  std::string line(name);
  line.append("=").append(value);
  if (std::string* found = variable(job, name))
    *found = std::move(line);
  else
    job.environment.insert(job.environment.begin(), std::move(line));
  return 0;
}

/// What the controller has to look up. Pushes nothing and gives false where `name` is no such field.
bool push_looked_up(lua_State* state, Case& of, std::string_view name) {
  constexpr std::pair<std::string_view, Fact> kFacts[] = {{"default_account", Fact::default_account},
                                                          {"default_qos", Fact::default_qos},
                                                          {"assoc_qos", Fact::assoc_qos},
                                                          {"assoc_comment", Fact::assoc_comment}};
  const auto* fact = std::ranges::find(kFacts, name, &std::pair<std::string_view, Fact>::first);
  if (fact == std::end(kFacts)) return false;
  const JobDesc& job = of.question.job;
  const auto told = of.ask({fact->second, job.user_id, job.account.value_or(""), job.partition.value_or(""), ""});
  of.kept = told.value_or("");
  push_value(state, of.kept);
  return true;
}

int read_field(lua_State* state) {
  const std::string_view name = luaL_checkstring(state, 2);
  Case& of = case_of_call(state);
  if (const auto* found = find_field<JobDesc>(kFields, name)) {
    found->push(state, of.question.job);
  } else if (name == "environment") {
    lua_pushnil(state);
    wrap_in_proxy(state, read_variable, set_variable);
  } else if (name == "user_name") {
    push_value(state, of.question.user_name);
  } else if (name == "het_job_offset" || name == "pack_job_offset") {
    push_value(state, of.question.het_offset);
  } else if (!push_looked_up(state, of, name)) {
    lua_pushnil(state);
  }
  return 1;
}

int set_field(lua_State* state) {
  const std::string_view name = luaL_checkstring(state, 2);
  Case& of = case_of_call(state);
  const auto* found = find_field<JobDesc>(kFields, name);
  if (found && found->take)
    found->take(state, of.question.job);
  else if (name == "selinux_context")
    of.verdict.log.push_back(
        {jobsubmit::LogLine::kError, "job_desc.selinux_context is not implemented, and has no effect"});
  else
    of.verdict.log.push_back(
        {jobsubmit::LogLine::kError, "cannot set unknown or read-only job_desc field: " + std::string(name)});
  return 0;
}

}  // namespace

void push_job(lua_State* state) {
  lua_pushnil(state);
  wrap_in_proxy(state, read_field, set_field);
}

}  // namespace flurm::lua
