// store/view_definitions.cpp — see view_definitions.hpp.
#include "store/view_definitions.hpp"

#include <fmt/format.h>

#include <initializer_list>
#include <string_view>

namespace flurm::store {
namespace {

/// How a stored value becomes slurmdbd's. All but `indexed` are expressions, which even an UPDATE with a join cannot
/// set.
enum class Form : std::uint8_t {
  indexed,
  number,
  limit,          ///< INFINITE is NULL
  bits_64,        ///< unsigned, but stored with a sign
  signed_32,      ///< signed, but stored without a sign
  text,           ///< compared without regard to case
  optional_text,  ///< empty is NULL
  list,           ///< has a comma at both ends, unless it is empty
};
using enum Form;

/// Our column has the same name unless `ours` says otherwise; it is of the table "t", or else an expression.
struct Column {
  Column(const char* slurm_name) : name(slurm_name), ours(slurm_name) {}  // NOLINT(google-explicit-constructor)
  Column(const char* slurm_name, const char* our_name) : name(slurm_name), ours(our_name) {}
  std::string_view name, ours;
};

struct Group {
  Form form;
  std::vector<Column> columns;
};

std::string converted(Form form, const std::string& value) {
  switch (form) {
    case indexed:
      return value;
    case number:
      return fmt::format("({}) + 0", value);
    case limit:
      return fmt::format("NULLIF({}, 4294967295)", value);
    case bits_64:
      return fmt::format("CAST({} AS UNSIGNED)", value);
    case signed_32:
      return fmt::format("IF({0} > 2147483647, {0} - 4294967296, {0})", value);
    case text:
      return fmt::format("CONCAT({}) COLLATE utf8mb4_general_ci", value);
    case optional_text:
      return converted(text, fmt::format("NULLIF({}, '')", value));
    case list:
      return converted(text, fmt::format("IF({0} = '', '', CONCAT(',', {0}, ','))", value));
  }
  return value;
}

std::string select(std::initializer_list<Group> groups, std::string_view from) {
  std::string columns;
  for (const Group& group : groups)
    for (const Column& column : group.columns) {
      const bool is_name = column.ours.find_first_not_of("abcdefghijklmnopqrstuvwxyz_") == std::string_view::npos;
      const std::string value = (is_name ? "t." : "") + std::string(column.ours);
      columns += fmt::format("{}{} AS `{}`", columns.empty() ? "" : ", ", converted(group.form, value), column.name);
    }
  return fmt::format("SELECT {} FROM {}", columns, from);
}

Group record_times() { return {number, {{"creation_time", "created"}, {"mod_time", "modified"}, "deleted"}}; }

// clang-format off
std::string jobs() {
  return select({
      {indexed, {{"job_db_inx", "db_index"}, {"id_job", "job_id"}, {"id_array_job", "array_job_id"}, "het_job_id",
                 {"id_user", "uid"}, {"id_assoc", "assoc_id"}, "time_submit", "time_end"}},
      {number, {{"mod_time", "modified"}, {"deleted", "0"}, {"id_group", "gid"}, {"id_qos", "qos_id"},
                {"id_resv", "resv_id"}, {"id_wckey", "wckey_id"}, {"id_array_task", "array_task_id"},
                "array_max_tasks", "array_task_pending", "het_job_offset", "state", "state_reason_prev", "flags",
                "priority", "timelimit", {"cpus_req", "req_cpus"}, {"nodes_alloc", "alloc_nodes"}, "time_eligible",
                "time_start", {"time_suspended", "suspended"}, {"exit_code", "t.exit_code & 4294967295"},
                "derived_ec", {"restart_cnt", "restart_count"}, "segment_size", {"script_hash_inx", "0"},
                {"env_hash_inx", "0"}, {"id_block", "NULL"}}},
      {bits_64, {{"mem_req", "req_mem"}, "sluid"}},
      {limit, {{"kill_requid", "kill_uid"}}},
      {text, {{"job_name", "name"}, {"partition", "part"}, "constraints", "mcs_label", "gres_used", "wckey",
              "work_dir", "std_in", "std_out", "std_err", "tres_alloc", "tres_req"}},
      {optional_text, {"account", "admin_comment", "system_comment", "derived_es", "extra", "array_task_str",
                       "container", "failed_node", "licenses", {"nodelist", "nodes"}, "node_inx", "qos_req",
                       "resv_req", "submit_line", {"exclusive", "exclusive_use"}, "oversubscribe"}}},
      "jobs t");
}

std::string steps() {
  return select({
      {indexed, {{"job_db_inx", "db_index"}}},
      {number, {{"deleted", "0"}, {"step_het_comp", "het_comp"}, "state", "exit_code",
                {"nodes_alloc", "node_count"}, {"task_cnt", "tasks"}, "task_dist", "time_start", "time_end",
                {"time_suspended", "suspended"}, "timelimit", "user_sec", "user_usec", "sys_sec", "sys_usec",
                {"req_cpufreq_min", "cpufreq_min"}, {"req_cpufreq", "cpufreq_max"}, {"req_cpufreq_gov", "cpufreq_gov"},
                "act_cpufreq"}},
      {signed_32, {{"id_step", "step_id"}}},
      {bits_64, {"consumed_energy"}},
      {limit, {{"kill_requid", "kill_uid"}}},
      {text, {{"step_name", "name"}, {"nodelist", "nodes"}, "cwd", "std_in", "std_out", "std_err", "tres_alloc",
              {"tres_usage_in_ave", "in_ave"}, {"tres_usage_in_tot", "in_tot"}, {"tres_usage_in_max", "in_max"},
              {"tres_usage_in_max_nodeid", "in_max_node"}, {"tres_usage_in_max_taskid", "in_max_task"},
              {"tres_usage_in_min", "in_min"}, {"tres_usage_in_min_nodeid", "in_min_node"},
              {"tres_usage_in_min_taskid", "in_min_task"}, {"tres_usage_out_ave", "out_ave"},
              {"tres_usage_out_tot", "out_tot"}, {"tres_usage_out_max", "out_max"},
              {"tres_usage_out_max_nodeid", "out_max_node"}, {"tres_usage_out_max_taskid", "out_max_task"},
              {"tres_usage_out_min", "out_min"}, {"tres_usage_out_min_nodeid", "out_min_node"},
              {"tres_usage_out_min_taskid", "out_min_task"}}},
      {optional_text, {"node_inx", "container", "submit_line"}}},
      "steps t");
}

std::string associations(const std::string& cluster) {
  const std::string paths = fmt::format(
      "WITH RECURSIVE paths (id, lineage) AS ("
      "SELECT id, CAST('/' AS CHAR(16000)) COLLATE utf8mb4_bin FROM assocs WHERE cluster = '{}' AND parent_id = 0 "
      "UNION ALL SELECT child.id, CONCAT(paths.lineage, IF(child.user_name = '', child.account, "
      "CONCAT('0-', child.user_name, IF(child.part = '', '', CONCAT('/', child.part)))), '/') "
      "FROM assocs child JOIN paths ON child.parent_id = paths.id) ", cluster);
  return paths + select({
      record_times(),
      {number, {{"id_assoc", "IF(t.cluster_number = 0, t.id, t.cluster_number)"}, {"is_def", "is_default"}, "shares",
                {"id_parent", "COALESCE(NULLIF(parent.cluster_number, 0), parent.id, 0)"}, {"flags", "0"}}},
      {limit, {"max_jobs", "max_jobs_accrue", "min_prio_thresh", "max_submit_jobs", "max_wall_pj", "grp_jobs",
               "grp_jobs_accrue", "grp_submit_jobs", "grp_wall", "priority", "def_qos_id"}},
      {text, {{"user", "user_name"}, {"acct", "account"}, {"partition", "part"}, {"lineage", "paths.lineage"},
              {"parent_acct", "IF(t.user_name = '', COALESCE(parent.account, ''), '')"}, "max_tres_pj", "max_tres_pn",
              "max_tres_mins_pj", "max_tres_run_mins", "grp_tres", "grp_tres_mins", "grp_tres_run_mins"}},
      {list, {"qos", "delta_qos"}},
      {optional_text, {"comment"}}},
      "assocs t LEFT JOIN assocs parent ON parent.id = t.parent_id LEFT JOIN paths ON paths.id = t.id");
}

std::string qos() {
  return select({
      record_times(),
      {indexed, {"id"}},
      {number, {"flags", "grace_time", "preempt_mode", "priority", "usage_factor"}},
      {limit, {"max_jobs_pa", {"max_jobs_per_user", "max_jobs_pu"}, "max_jobs_accrue_pa", "max_jobs_accrue_pu",
               "min_prio_thresh", "max_submit_jobs_pa", {"max_submit_jobs_per_user", "max_submit_jobs_pu"},
               {"max_wall_duration_per_job", "max_wall_pj"}, "grp_jobs", "grp_jobs_accrue", "grp_submit_jobs",
               "grp_wall", "preempt_exempt_time", "usage_thres", "limit_factor"}},
      {text, {"name", "description", "max_tres_pa", "max_tres_pj", "max_tres_pn", "max_tres_pu", "max_tres_mins_pj",
              "max_tres_run_mins_pa", "max_tres_run_mins_pu", "min_tres_pj", "grp_tres", "grp_tres_mins",
              "grp_tres_run_mins"}},
      {list, {"preempt"}}},
      "qos t");
}
// clang-format on

}  // namespace

std::vector<ViewDefinition> shared_views() {
  const Group account_flags{number, {{"flags", "IF(t.users_coordinate, 65536, 0)"}}};  // SLURMDB_ACCT_FLAG_USER_COORD
  const Group tres_numbers{number, {{"creation_time", "0"}, {"deleted", "0"}, "id"}};
  return {
      {"user_table", "users", select({record_times(), {text, {"name"}}, {number, {"admin_level"}}}, "users t"), "TRUE"},
      {"acct_table", "accounts",
       select({record_times(), account_flags, {text, {"name", "description", "organization"}}}, "accounts t"), "TRUE"},
      {"qos_table", "qos", qos(), "TRUE"},
      {"tres_table", "tres", select({tres_numbers, {text, {{"type", "kind"}, "name"}}}, "tres t"), "TRUE"}};
}

std::vector<ViewDefinition> views_of_cluster(const std::string& cluster) {
  const std::string is_of_cluster = fmt::format("cluster = '{}'", cluster);
  // Every job has one of these values (store/spans.hpp). Naming them lets a condition on time_end use the indexes.
  return {{cluster + "_job_table", "jobs", jobs(), "t." + is_of_cluster + " AND t.lasted IN (0, 1, 2, 3, 4)"},
          {cluster + "_step_table", "steps", steps(),
           "EXISTS (SELECT 1 FROM jobs job WHERE job.db_index = t.db_index AND job." + is_of_cluster + ")"},
          {cluster + "_assoc_table", "assocs", associations(cluster), "t." + is_of_cluster}};
}

}  // namespace flurm::store
