/* fake_nvml.c — a libnvidia-ml.so.1 for tests: four GPUs that are not there, two of them linked twice. With
 * FAKE_NVML_DIVIDED=1 the last one is divided into two instances, with FAKE_NVML=none the driver refuses. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "fake_device.h"

enum { SUCCESS = 0, INVALID_ARGUMENT = 2, NOT_SUPPORTED = 3, NOT_FOUND = 6, INSUFFICIENT_SIZE = 7 };
enum { DRIVER_NOT_LOADED = 9, GPUS = 4, FIRST_MINOR = 240 };

struct pci {
  char bus_id_legacy[16];
  unsigned domain, bus, device, pci_device_id, pci_subsystem_id;
  char bus_id[32];
};
struct attributes {
  unsigned multiprocessors, copy, decoders, encoders, jpegs, ofas, gpu_slices, compute_slices;
  unsigned long long memory_mib;
};

static char gpus[GPUS], parts[2];

static long gpu_of(void* device) { return (char*)device - gpus; }

static void fill(struct pci* out, long gpu) {
  memset(out, 0, sizeof *out);
  snprintf(out->bus_id, sizeof out->bus_id, "00000000:0%ld:00.0", gpu);
}

int nvmlInit_v2(void) {
  hang_on_request();
  const char* how = getenv("FAKE_NVML");
  return how && !strcmp(how, "none") ? DRIVER_NOT_LOADED : SUCCESS;
}
int nvmlShutdown(void) { return SUCCESS; }
const char* nvmlErrorString(int rc) { return rc == DRIVER_NOT_LOADED ? "Driver Not Loaded" : "some error"; }
int nvmlDeviceGetCount_v2(unsigned* count) {
  *count = GPUS;
  return SUCCESS;
}
int nvmlDeviceGetHandleByIndex_v2(unsigned index, void** device) {
  *device = &gpus[index];
  return SUCCESS;
}
int nvmlDeviceGetName(void* device, char* name, unsigned length) {
  snprintf(name, length, "%s", gpu_of(device) < 2 ? "Tesla V100-SXM2-16GB" : "Tesla T4");
  return SUCCESS;
}
int nvmlDeviceGetMinorNumber(void* device, unsigned* number) {
  *number = FIRST_MINOR + gpu_of(device);
  return SUCCESS;
}
int nvmlDeviceGetCpuAffinity(void* device, unsigned words, unsigned long* set) {
  memset(set, 0, words * sizeof *set);
  set[0] = gpu_of(device) < 2 ? 0x0f : 0xf0;
  return SUCCESS;
}
int nvmlDeviceGetPciInfo_v3(void* device, struct pci* out) {
  fill(out, gpu_of(device));
  return SUCCESS;
}
int nvmlDeviceGetNvLinkState(void* device, unsigned link, int* active) {
  if (link >= 6) return INVALID_ARGUMENT;
  *active = gpu_of(device) < 2 && link < 3; /* the third leads to something that is no GPU of ours */
  return SUCCESS;
}
int nvmlDeviceGetNvLinkRemotePciInfo_v2(void* device, unsigned link, struct pci* out) {
  fill(out, link == 2 ? 9 : 1 - gpu_of(device));
  return SUCCESS;
}

int nvmlDeviceGetMigMode(void* device, unsigned* current, unsigned* pending) {
  *current = *pending = getenv("FAKE_NVML_DIVIDED") && gpu_of(device) == GPUS - 1;
  return SUCCESS;
}
int nvmlDeviceGetMaxMigDeviceCount(void* device, unsigned* count) {
  (void)device;
  *count = 7;
  return SUCCESS;
}
int nvmlDeviceGetMigDeviceHandleByIndex(void* device, unsigned index, void** part) {
  (void)device;
  if (index >= 2) return NOT_FOUND;
  *part = &parts[index];
  return SUCCESS;
}
int nvmlDeviceGetGpuInstanceId(void* part, unsigned* id) {
  *id = 7 + ((char*)part - parts);
  return SUCCESS;
}
int nvmlDeviceGetComputeInstanceId(void* part, unsigned* id) {
  (void)part;
  *id = 0;
  return SUCCESS;
}
int nvmlDeviceGetAttributes_v2(void* part, struct attributes* out) {
  (void)part;
  memset(out, 0, sizeof *out);
  out->gpu_slices = out->compute_slices = 1;
  out->memory_mib = 4864;
  return SUCCESS;
}
int nvmlDeviceGetUUID(void* part, char* uuid, unsigned length) {
  const int is_part = part == &parts[0] || part == &parts[1];
  snprintf(uuid, length, is_part ? "MIG-%ld" : "GPU-%ld", is_part ? (char*)part - parts : gpu_of(part));
  return SUCCESS;
}

struct process {
  unsigned pid;
  unsigned long long bytes;
  unsigned gpu_instance, compute_instance;
};
struct sample {
  unsigned pid;
  unsigned long long time_us;
  unsigned sm, memory, encoder, decoder;
};

int nvmlDeviceGetComputeRunningProcesses_v2(void* device, unsigned* count, struct process* out) {
  struct use uses[PROCESSES_MAX];
  const unsigned room = *count;
  hang_on_request();
  if ((*count = uses_of(gpu_of(device), uses)) > room) return INSUFFICIENT_SIZE;
  for (unsigned i = 0; i < *count; ++i) out[i] = (struct process){uses[i].pid, uses[i].bytes, ~0u, ~0u};
  return SUCCESS;
}
/* Every process is of type C+G. */
int nvmlDeviceGetGraphicsRunningProcesses_v2(void* device, unsigned* count, struct process* out) {
  return nvmlDeviceGetComputeRunningProcesses_v2(device, count, out);
}
int nvmlDeviceGetProcessUtilization(void* device, struct sample* out, unsigned* count, unsigned long long since_us) {
  struct use uses[PROCESSES_MAX];
  const unsigned all = uses_of(gpu_of(device), uses);
  const unsigned long long time_us = time(NULL) * 1000000ull;
  if (get("no_utilization", gpu_of(device))) return NOT_SUPPORTED;
  if (!out || *count < all) return *count = all, INSUFFICIENT_SIZE;
  unsigned busy = 0;
  for (unsigned i = 0; i < all && time_us > since_us; ++i)
    if (uses[i].percent) out[busy++] = (struct sample){uses[i].pid, time_us, uses[i].percent, 1, 0, 0};
  return busy ? (*count = busy, SUCCESS) : NOT_FOUND;
}
int nvmlDeviceGetPowerUsage(void* device, unsigned* mw) {
  *mw = get("watts", gpu_of(device)) * 1000;
  return SUCCESS;
}
int nvmlDeviceGetTotalEnergyConsumption(void* device, unsigned long long* mj) {
  *mj = 123456789 + get("joules", gpu_of(device)) * 1000;
  return SUCCESS;
}

int nvmlDeviceGetSupportedMemoryClocks(void* device, unsigned* count, unsigned* mhz) {
  memcpy(mhz, (unsigned[]){5001, 405}, (*count = 2) * sizeof *mhz);
  return SUCCESS;
}
int nvmlDeviceGetSupportedGraphicsClocks(void* device, unsigned memory_mhz, unsigned* count, unsigned* mhz) {
  static const unsigned all[] = {1590, 1575, 1200, 900, 645, 300};
  if (memory_mhz != 5001 && memory_mhz != 405) return NOT_FOUND;
  *count = memory_mhz == 405 ? 2 : 6;
  memcpy(mhz, all + 6 - *count, *count * sizeof *mhz);
  return SUCCESS;
}
int nvmlDeviceSetGpuLockedClocks(void* device, unsigned min, unsigned max) {
  return min == max ? put("graphics", gpu_of(device), min) : INVALID_ARGUMENT;
}
int nvmlDeviceSetMemoryLockedClocks(void* device, unsigned min, unsigned max) {
  return min == max ? put("memory", gpu_of(device), min) : INVALID_ARGUMENT;
}
int nvmlDeviceResetGpuLockedClocks(void* device) { return put("graphics", gpu_of(device), 0); }
int nvmlDeviceResetMemoryLockedClocks(void* device) { return put("memory", gpu_of(device), 0); }
