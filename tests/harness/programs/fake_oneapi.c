/* A libze_loader.so.1 for tests: two GPUs and a device of another type. Memory clocks cannot be controlled.
 * Structures are arrays of 32-bit words here, with the offsets that ze_api.h and zes_api.h give on 64-bit Linux. */
#include <stdint.h>
#include <stdlib.h>

#include "fake_device.h"

enum { UNINITIALIZED = 0x78000001, INVALID_ARGUMENT = 0x78000004 };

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
int zeDeviceGet(long driver, uint32_t* count, long* out) { return handles(count, out, 0, 3); }
int zeDeviceGetProperties(long device, uint32_t* out) {
  if (!has_type(out, 3)) return INVALID_ARGUMENT;
  out[4] = device < 2 ? 1 : 3;
  strncpy((char*)&out[28], "Intel(R) Data Center GPU Max 1550", 256);
  return 0;
}
int zesDevicePciGetProperties(long device, uint32_t* out) {
  if (!getenv("ZES_ENABLE_SYSMAN")) return UNINITIALIZED;
  out[5] = 0x1a + device;
  return has_type(out, 2) ? 0 : INVALID_ARGUMENT;
}
int zesDeviceEnumFrequencyDomains(long device, uint32_t* count, long* out) {
  return handles(count, out, 2 * device, 2);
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
