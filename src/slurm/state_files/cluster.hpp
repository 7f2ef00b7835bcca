// state_files/cluster.hpp — nodes, partitions, reservations and triggers, as their files have them.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "wire/msg/gres.hpp"
#include "wire/msg/job_resources.hpp"

namespace flurm::slurmstate {

/// Devices that are alike, and the cores near them.
struct DeviceGroup {
  wire::Bits core_bitmap, gres_bitmap, res_core_bitmap;
};
void fields(codec::Archive& ar, DeviceGroup& m);

/// One kind of generic resource; topo_* run over `topo`.
struct NodeGres {
  std::vector<DeviceGroup> topo;
  std::vector<std::uint64_t> topo_gres_cnt_alloc, topo_gres_cnt_avail;
  std::vector<std::uint32_t> topo_type_id;
  std::vector<std::optional<std::string>> topo_type_name;
  std::uint32_t magic = 0x438a34d4, plugin_id = 0, config_flags = 0;
  std::uint64_t gres_cnt_avail = 0;
  std::uint16_t gres_bitmap_size = 0;
};
void fields(codec::Archive& ar, NodeGres& m);

/// One whose sackd fetches the configuration.
struct LoginNode {
  std::uint16_t protocol_version = 0, port = 0;
  std::uint64_t last_update = 0;
  std::string hostname, nodeaddr;
};
void fields(codec::Archive& ar, LoginNode& m);

struct Node {
  std::uint32_t index = 0, next_state = 0, node_state = 0, cpu_bind = 0, suspend_time = 0, tmp_disk = 0, reason_uid = 0,
                weight = 0;
  TimeS cert_last_renewal, reason_time, resume_after, boot_req_time, power_save_req_time, last_busy, last_response;
  std::string cert_token, comm_name, name, node_hostname, comment, extra, reason, features, features_act, gres,
      instance_id, instance_type, cpu_spec_list, topology_str, topology_orig_str, parameters, power_action_name,
      mcs_label;
  std::uint16_t cpus = 0, boards = 0, tot_cores = 0, tot_sockets = 0, cores = 0, core_spec_cnt = 0, threads = 0,
                res_cores_per_gpu = 0, port = 0, protocol_version = 0, threads_per_core = 0;
  std::uint64_t mem_spec_limit = 0, real_memory = 0;
  wire::Bits gpu_spec_bitmap;
  std::vector<NodeGres> gres_list;
};
void fields(codec::Archive& ar, Node& m);

struct Partition {
  std::uint32_t cpu_bind = 0, grace_time = 0, max_time = 0, default_time = 0, max_cpus_per_node = 0,
                max_cpus_per_socket = 0, max_nodes = 0, min_nodes = 0, flags = 0;
  std::string name, allow_accounts, allow_groups, allow_qos, qos, allow_alloc_nodes, alternate, deny_accounts, deny_qos,
      nodes, topology_name;
  std::uint16_t max_share = 0, over_time_limit = 0, preempt_mode = 0, priority_job_factor = 0, priority_tier = 0,
                state_up = 0, cr_type = 0;
};
void fields(codec::Archive& ar, Partition& m);

struct Reservation {
  std::string accounts, burst_buffer, comment, features, licenses, name, node_list, partition, tres_fmt_str, users,
      groups, qos, allowed_parts, assoc_list, tres_str;
  std::uint32_t core_cnt = 0, max_start_delay = 0, node_cnt = 0, purge_comp_time = 0, resv_watts = 0, boot_time = 0,
                duration = 0, resv_id = 0, ctld_flags = 0;
  TimeS end_time, start_time_first, start_time_prev, start_time, idle_start_time;
  std::uint64_t flags = 0;
  std::optional<wire::JobResources> core_resrcs;
  std::vector<wire::GresJobState> gres_list_alloc;
};
void fields(codec::Archive& ar, Reservation& m);

/// trig_time: the offset while `state` is 0; when the program is due while it is 1; with 2 that has run.
struct Trigger {
  std::uint8_t ctld_failure = 0, bu_ctld_failure = 0, dbd_failure = 0, db_failure = 0, state = 0;
  std::uint16_t flags = 0, res_type = 0;
  std::uint32_t trig_id = 0, trig_type = 0, user_id = 0, group_id = 0;
  std::string res_id, program;
  TimeS trig_time;
};
void fields(codec::Archive& ar, Trigger& m);

}  // namespace flurm::slurmstate
