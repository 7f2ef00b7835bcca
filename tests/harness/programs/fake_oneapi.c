/* A libze_loader.so.1 for tests: two GPUs and a device of another type. Memory clocks cannot be controlled.
 * With "xe", Sysman works only through zesInit. With "old_runtime", that and the core's PCI call are missing.
 * Structures are arrays of 32-bit words here, with the offsets that ze_api.h and zes_api.h give on 64-bit Linux. */
#include <stdint.h>
#include <stdlib.h>

#include "fake_device.h"

enum {
  UNINITIALIZED = 0x78000001,
  UNSUPPORTED_FEATURE = 0x78000003,
  INVALID_ARGUMENT = 0x78000004,
  FIRST_SYSMAN = 100
};

/* Slurm's plugin does not set the types of its structures. */
static int has_type(const uint32_t* structure, uint32_t type) {
#ifdef ANY_TYPE
  return 1;
#endif
  return structure[0] == type;
}

static int handles(uint32_t* count, long* out, long first, uint32_t all) {
  for (uint32_t i = 0; out && i < *count; ++i) out[i] = first + i;
  return *count = all, 0;
}

int zeInit(uint32_t flags) {
  const char* hierarchy = getenv("ZE_FLAT_DEVICE_HIERARCHY");
  const int is_by_card = hierarchy && !strcmp(hierarchy, "COMPOSITE") && getenv("ZE_ENABLE_PCI_ID_DEVICE_ORDER");
  return is_by_card ? 0 : UNINITIALIZED;
}
int zeDriverGet(uint32_t* count, long* out) { return handles(count, out, 1, 1); }
int zeDeviceGet(long driver, uint32_t* count, long* out) { return handles(count, out, 1, 3); }
int zeDeviceGetProperties(long device, uint32_t* out) {
  if (!has_type(out, 3)) return INVALID_ARGUMENT;
  out[4] = device < 3 ? 1 : 3;
  strncpy((char*)&out[28], "Intel(R) Data Center GPU Max 1550", 256);
  return 0;
}
int zeDevicePciGetPropertiesExt(long device, uint32_t* out) {
  if (get("old_runtime", 0)) return UNSUPPORTED_FEATURE;
  out[5] = 0x19 + device;
  return has_type(out, 0x10008) ? 0 : INVALID_ARGUMENT;
}

static int has_sysman;
int zesInit(uint32_t flags) { return (has_sysman = !get("old_runtime", 0)) ? 0 : UNSUPPORTED_FEATURE; }
int zesDriverGet(uint32_t* count, long* out) { return has_sysman ? handles(count, out, 2, 1) : UNINITIALIZED; }
int zesDeviceGet(long driver, uint32_t* count, long* out) { return handles(count, out, FIRST_SYSMAN, 2); }

/* Sysman has its own order. -1: the handle is not valid, or the two ways to initialize it were mixed. */
static long gpu_of(long device) {
  if (has_sysman == !!getenv("ZES_ENABLE_SYSMAN") || has_sysman != (device >= FIRST_SYSMAN)) return -1;
  return has_sysman ? FIRST_SYSMAN + 1 - device : get("xe", 0) ? -1 : device - 1;
}
int zesDevicePciGetProperties(long device, uint32_t* out) {
  if (gpu_of(device) < 0) return UNINITIALIZED;
  out[5] = 0x1a + gpu_of(device);
  return has_type(out, 2) ? 0 : INVALID_ARGUMENT;
}
int zesDeviceEnumFrequencyDomains(long device, uint32_t* count, long* out) {
  return gpu_of(device) < 0 ? UNINITIALIZED : handles(count, out, 2 * gpu_of(device), 2);
}
int zesFrequencyGetProperties(long domain, uint32_t* out) {
  out[4] = domain % 2;
  *(uint8_t*)&out[7] = domain % 2 == 0;
  return has_type(out, 9) ? 0 : INVALID_ARGUMENT;
}
int zesFrequencyGetAvailableClocks(long domain, uint32_t* count, double* mhz) {
  for (uint32_t i = 0; mhz && i < *count; ++i) mhz[i] = 200 + 50 * i;
  return *count = 29, 0;
}
int zesFrequencySetRange(long domain, const double* range) {
  if (domain % 2 || range[0] != range[1]) return INVALID_ARGUMENT;
  return put("graphics", domain / 2, range[0] == -1 ? 0 : range[0]);
}

/* Slurm's plugin also logs these. */
int zeDriverGetApiVersion(long driver, uint32_t* out) { return *out = 0x10000, 0; }
int zeDriverGetProperties(long driver, void* out) { return 0; }
int zesFrequencyGetRange(long domain, double* range) { return range[0] = 200, range[1] = 1600, 0; }
