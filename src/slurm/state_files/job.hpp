// state_files/job.hpp — a job in job_state. 24.11 put its fields in a new order.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "state_files/step.hpp"
#include "wire/msg/job_desc.hpp"
#include "wire/msg/job_resources.hpp"

namespace flurm::slurmstate {

/// What the record with an array's own number has more than the others.
struct ArrayTasks {
  std::uint32_t bits = 0;   // highest task + 1; 0: the record has become the last task
  std::string task_id_str;  // "0x7F8": tasks without a record
  std::uint32_t array_flags = 0, max_run_tasks = 0, tot_run_tasks = 0, min_exit_code = 0, max_exit_code = 0,
                tot_comp_tasks = 0;
};

/// Who set each limit: 0 the job, 1 a limit of the site, 0xffff an administrator. `tres` runs over last_tres.
struct LimitSet {
  std::uint16_t qos = 0, time = 0;
  std::vector<std::uint16_t> tres;
};
void fields(codec::Archive& ar, LimitSet& m);

/// Of a job in a federation.
struct Siblings {
  std::uint32_t cluster_lock = 0;
  std::string origin_str, siblings_active_str, siblings_viable_str;
  std::uint64_t siblings_active = 0, siblings_viable = 0;
};
void fields(codec::Archive& ar, Siblings& m);

struct Identity {
  std::uint32_t uid = 0, gid = 0;
  std::string pw_name, pw_gecos, pw_dir, pw_shell;
  std::vector<std::uint32_t> gids;
  std::vector<std::string> gr_names;
};
void fields(codec::Archive& ar, Identity& m);

/// depend_time: s.
struct Dependency {
  std::uint32_t array_task_id = 0, depend_state = 0, depend_time = 0, job_id = 0, parsed_array_task_id = 0;
  std::uint16_t depend_type = 0, depend_flags = 0;
  std::uint64_t singleton_bits = 0;
};
void fields(codec::Archive& ar, Dependency& m);

/// What was asked for; orig_*: before a partition had its say.
struct Details {
  std::uint32_t orig_min_cpus = 0, orig_max_cpus = 0, min_nodes = 0, max_nodes = 0, num_tasks = 0, nice = 0,
                task_dist = 0, orig_pn_min_cpus = 0, pn_min_tmp_disk = 0, cpu_freq_min = 0, cpu_freq_max = 0,
                cpu_freq_gov = 0, min_cpus = 0, max_cpus = 0, pn_min_cpus = 0;
  std::string acctg_freq, cpu_bind, mem_bind, req_nodes, exc_nodes, features, cluster_features, prefer, dependency,
      orig_dependency, std_err, std_in, std_out, submit_line, work_dir, env_hash, script_hash, resv_req, qos_req,
      x11_magic_cookie, x11_target;
  std::uint16_t contiguous = 0, core_spec = 0, orig_cpus_per_task = 0, ntasks_per_node = 0, requeue = 0,
                cpu_bind_type = 0, mem_bind_type = 0, plane_size = 0, segment_size = 0, resv_port_cnt = 0,
                ntasks_per_tres = 0, cpus_per_task = 0, mem_update_delay = 0, mem_update_margin = 0, oom_kill_step = 0,
                x11 = 0, x11_target_port = 0;
  std::uint8_t share_res = 0, whole_node = 0, open_mode = 0, overcommit = 0, prolog_running = 0, features_use = 0;
  std::uint64_t orig_pn_min_memory = 0, pn_min_memory = 0, pn_min_memory_pre_resize = 0;
  TimeS begin_time, accrue_time, submit_time;
  wire::Bits job_size_bitmap;
  std::vector<Dependency> depend_list;
  std::optional<wire::MultiCoreData> mc;
  std::vector<std::string> argv, env_sup;
  std::optional<wire::CronEntry> cron_entry;
};
void fields(codec::Archive& ar, Details& m);

/// pre_sus_time, tot_sus_time: so many seconds.
struct Job {
  static constexpr std::uint32_t resizing = 0x2000, completing = 0x8000;  ///< of job_state
  static constexpr std::uint32_t waits_for_prolog = 36;                   ///< a state_reason

  std::uint64_t sluid = 0;
  std::uint32_t array_job_id = 0, array_task_id = 0, assoc_id = 0, delay_boot = 0, job_id = 0, user_id = 0,
                group_id = 0, time_limit = 0, time_min = 0, priority = 0, alloc_sid = 0, total_cpus = 0,
                total_nodes = 0, cpu_cnt = 0, exit_code = 0, derived_ec = 0, resv_id = 0, next_step_id = 0,
                het_job_id = 0, het_job_offset = 0, qos_id = 0, req_switch = 0, wait4switch = 0, profile = 0,
                db_flags = 0, site_factor = 0, job_state = 0, state_reason = 0, state_reason_prev_db = 0, node_cnt = 0,
                select_plugin_id = 0;
  std::optional<ArrayTasks> array;
  std::string batch_features, container, container_id, failed_node, het_job_id_set, state_desc, resp_host, resv_ports,
      nodes_completing, nodes_pr, nodes, partition, name, user_name, wckey, alloc_node, account, admin_comment, comment,
      extra, gres_used, network, licenses, lic_req, mail_user, mcs_label, resv_name, batch_host, burst_buffer,
      burst_buffer_state, system_comment, switch_jobinfo, tres_alloc_str, tres_fmt_alloc_str, tres_req_str,
      tres_fmt_req_str, clusters, origin_cluster, cpus_per_tres, mem_per_tres, tres_bind, tres_freq, tres_per_job,
      tres_per_node, tres_per_socket, tres_per_task, selinux_context, container_type, licenses_allocated,
      alloc_tls_cert, nodes_rs, topology_jobinfo;
  std::uint64_t db_index = 0, bit_flags = 0;
  TimeS last_sched_eval, preempt_time, prolog_launch_time, start_time, end_time, end_time_exp, suspend_time,
      pre_sus_time, resize_time, tot_sus_time, deadline;
  std::uint16_t direct_set_prio = 0, kill_on_node_fail = 0, batch_flag = 0, mail_type = 0, restart_cnt = 0,
                wait_all_nodes = 0, warn_flags = 0, warn_signal = 0, warn_time = 0, alloc_resp_port = 0, other_port = 0,
                resv_port_cnt = 0, start_protocol_ver = 0, epilog_failed = 0;
  std::uint8_t reboot = 0, power_flags = 0;
  LimitSet limit_set;
  double billable_tres = 0;
  wire::Bits node_bitmap;
  std::optional<wire::JobResources> job_resrcs;
  std::vector<std::string> spank_job_env;
  std::vector<wire::GresJobState> gres_list_req, gres_list_alloc;
  std::optional<Details> details;
  std::vector<Step> steps;
  std::optional<Siblings> fed_details;
  std::optional<Identity> identity;
};
void fields(codec::Archive& ar, Job& m);

}  // namespace flurm::slurmstate
