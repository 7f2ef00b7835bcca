// state_files/step.hpp — a step, inside the record of its job.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "wire/msg/gres.hpp"
#include "wire/msg/jobacct.hpp"
#include "wire/msg/step_create.hpp"
#include "wire/msg/step_layout.hpp"

namespace flurm::slurmstate {

/// What a switch plugin writes in 23.11 and 24.05 has no length, and cannot be read.
struct StepSwitch {
  std::uint32_t plugin_id = 0;
  std::string data;
};
void fields(codec::Archive& ar, StepSwitch& m);

/// Cores and devices run over the job's nodes; memory and CPUs over the step's; both in the order of node_state.
struct Step {
  std::uint32_t step_id = 0, step_het_comp = 0, srun_pid = 0, flags = 0, cpu_count = 0, exit_code = 0, time_limit = 0,
                cpu_freq_min = 0, cpu_freq_max = 0, cpu_freq_gov = 0, select_plugin_id = 0;
  std::uint16_t cyclic_alloc = 0, port = 0, cpus_per_task = 0, resv_port_cnt = 0, state = 0, start_protocol_ver = 0;
  std::string container, container_id, container_type, host, resv_ports, name, network, tres_alloc_str,
      tres_fmt_alloc_str, cpus_per_tres, mem_per_tres, cwd, std_in, std_err, std_out, submit_line, tres_bind, tres_freq,
      tres_per_step, tres_per_node, tres_per_socket, tres_per_task;
  std::vector<std::uint32_t> cpu_alloc_reps;
  std::vector<std::uint16_t> cpu_alloc_values;
  std::uint64_t pn_min_memory = 0;
  wire::Bits exit_node_bitmap, core_bitmap_job;
  TimeS start_time, pre_sus_time, tot_sus_time;
  std::vector<wire::GresStepState> gres_list_req, gres_list_alloc;
  std::optional<wire::StepLayout> layout;
  std::optional<StepSwitch> switch_stepinfo;
  std::optional<wire::JobAcctInfo> jobacct;
  std::vector<std::uint64_t> memory_allocated;
  std::optional<wire::JobStepCreateRequest> step_req;
};
void fields(codec::Archive& ar, Step& m);

}  // namespace flurm::slurmstate
