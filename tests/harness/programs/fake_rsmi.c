/* A librocm_smi64.so.1 for tests, as of ROCm 6: two GPUs, whose render nodes are not in the library's order. */
#include <stdbool.h>
#include <stdint.h>

#include "fake_device.h"

enum { NOT_SUPPORTED = 2, NOT_FOUND = 10, SYSTEM_CLOCK = 0, MEMORY_CLOCK = 4 };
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

int rsmi_compute_process_info_get(struct process* out, uint32_t* count) {
  struct use uses[PROCESSES_MAX];
  *count = uses_of(0, uses);
  for (uint32_t i = 0; i < *count; ++i) out[i].pid = uses[i].pid;
  return 0;
}
int rsmi_compute_process_info_by_pid_get(uint32_t pid, struct process* out) {
  struct use uses[PROCESSES_MAX];
  for (unsigned i = uses_of(0, uses); i-- > 0;)
    if (uses[i].pid == pid) return *out = (struct process){pid, 1, uses[i].bytes, 0, uses[i].percent}, 0;
  return NOT_FOUND;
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
