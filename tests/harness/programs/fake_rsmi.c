/* A librocm_smi64.so.1 for tests, as of ROCm 6: two GPUs, whose render nodes are not in the library's order. */
#include <stdbool.h>
#include <stdint.h>

#include "fake_device.h"

enum { NOT_SUPPORTED = 2, SYSTEM_CLOCK = 0, MEMORY_CLOCK = 4 };
struct process {
  uint32_t pid, pasid;
  uint64_t vram, sdma;
  uint32_t occupancy;
};
struct frequencies {
  bool has_deep_sleep;
  uint32_t count, current;
  uint64_t hz[33];
};
static const struct frequencies system_clock = {true, 4, 0, {95e6, 500e6, 1200e6, 2100e6}},
                                memory_clock = {false, 2, 0, {900e6, 1300e6}};

int rsmi_init(uint64_t flags) { return 0; }
int rsmi_version_get(uint32_t* major) { return *major = 7, 0; }
int rsmi_num_monitor_devices(uint32_t* count) { return *count = 2, 0; }
int rsmi_dev_drm_render_minor_get(uint32_t gpu, uint32_t* minor) { return *minor = 129 - gpu, 0; }
int rsmi_dev_brand_get(uint32_t gpu, char* name, uint32_t size) { return NOT_SUPPORTED; }
int rsmi_dev_name_get(uint32_t gpu, char* name, size_t size) { return snprintf(name, size, "AMD Instinct MI300X"), 0; }
int rsmi_topo_get_numa_node_number(uint32_t gpu, uint32_t* node) { return *node = gpu, 0; }
int rsmi_dev_power_get(uint32_t gpu, uint64_t* uw, int* kind) { return *uw = get("watts", gpu) * 1000000, 0; }

int rsmi_dev_busy_percent_get(uint32_t gpu, uint32_t* percent) {
  struct use uses[PROCESSES_MAX];
  hang_on_request();
  return *percent = uses_of(gpu, uses) ? 100 : 0, 0;
}

/* A process that Driver.use() does not name for a GPU is denied it by its cgroup, so the kernel has no files for the
 * two. */
static bool use_of(uint32_t gpu, uint32_t pid, struct use* out) {
  struct use uses[PROCESSES_MAX];
  for (unsigned i = uses_of(gpu, uses); i-- > 0;)
    if (uses[i].pid == pid) return *out = uses[i], true;
  return false;
}

int rsmi_compute_process_info_get(struct process* out, uint32_t* count) {
  struct use uses[PROCESSES_MAX], other;
  *count = 0;
  for (uint32_t gpu = 0; gpu < 2; ++gpu)
    for (unsigned i = uses_of(gpu, uses); i-- > 0;)
      if (gpu == 0 || !use_of(0, uses[i].pid, &other)) out[(*count)++].pid = uses[i].pid;
  return 0;
}

/* As in the library, a GPU without an occupancy spoils the sum. ROCm 6.0 fails for a denied GPU instead. */
static int sum_up(uint32_t pid, uint32_t first, uint32_t last, struct process* out) {
  uint32_t units = 0;
  *out = (struct process){pid, 1};
  for (uint32_t gpu = first; gpu <= last; ++gpu) {
    struct use use;
    const bool is_allowed = use_of(gpu, pid, &use);
    if (!is_allowed && get("rocm_6_0", 0)) return NOT_SUPPORTED;
    if (is_allowed) out->vram += use.bytes;
    if (is_allowed && !get("no_utilization", gpu))
      out->occupancy += use.percent, units += 100;
    else
      out->occupancy = 0xffffffff, units = 0;
  }
  if (units) out->occupancy = out->occupancy * 100 / units;
  return 0;
}
int rsmi_compute_process_info_by_pid_get(uint32_t pid, struct process* out) { return sum_up(pid, 0, 1, out); }
int rsmi_compute_process_info_by_device_get(uint32_t pid, uint32_t gpu, struct process* out) {
  return sum_up(pid, gpu, gpu, out);
}

int rsmi_dev_gpu_clk_freq_get(uint32_t gpu, int clock, struct frequencies* out) {
  if (clock != SYSTEM_CLOCK && clock != MEMORY_CLOCK) return NOT_SUPPORTED;
  return *out = clock == SYSTEM_CLOCK ? system_clock : memory_clock, 0;
}
/* A bit is a level of the kernel's pp_dpm_sclk, where deep sleep has no number. */
int rsmi_dev_gpu_clk_freq_set(uint32_t gpu, int clock, uint64_t mask) {
  const int level = __builtin_ctzll(mask);
  if (clock == SYSTEM_CLOCK) return put("graphics", gpu, system_clock.hz[level + 1] / 1000000);
  return put("memory", gpu, memory_clock.hz[level] / 1000000);
}
int rsmi_dev_perf_level_set(uint32_t gpu, int level) {
  return level || put("graphics", gpu, 0) || put("memory", gpu, 0);
}
