/* libnvidia-ml.so.1: four H100s, which list two memory clocks and lock neither. With "mig", GPUs 0 and 1 have three
 * instances each. "mismatch" fails as after an update of the driver's packages, "slow" delays the start by so many
 * seconds, and a "lost" GPU has fallen off the bus. */
#include "fake_device.h"

enum { NOT_SUPPORTED = 3, NOT_FOUND = 6, GPU_IS_LOST = 15, VERSION_MISMATCH = 18 };

static long gpu(long handle) { return handle / 16 - 1; }
static long instance(long handle) { return handle % 16; }

int nvmlInit_v2(void) { return sleep(get("slow", 0)), get("mismatch", 0) ? VERSION_MISMATCH : 0; }
int nvmlShutdown(void) { return 0; }
const char* nvmlErrorString(int rc) {
  return rc == NOT_SUPPORTED ? "Not Supported" : rc == GPU_IS_LOST ? "GPU is lost" : "Driver/library version mismatch";
}
int nvmlDeviceGetCount_v2(unsigned* count) { return *count = 4, 0; }
int nvmlDeviceGetHandleByIndex_v2(unsigned i, long* h) { return *h = 16 * (i + 1), get("lost", i) ? GPU_IS_LOST : 0; }
int nvmlDeviceGetMinorNumber(long h, unsigned* minor) { return *minor = 240 + gpu(h), 0; }
int nvmlDeviceGetName(long h, char* out, unsigned size) {
  return snprintf(out, size, "NVIDIA H100 80GB HBM3%s", instance(h) ? " MIG 2g.20gb" : ""), 0;
}
int nvmlDeviceGetUUID(long h, char* out, unsigned size) {
  return snprintf(out, size, instance(h) ? "MIG-%ld-%ld" : "GPU-%ld", gpu(h), instance(h)), 0;
}
int nvmlDeviceGetMigMode(long h, unsigned* now, unsigned* next) {
  return *now = *next = get("mig", 0) && gpu(h) < 2, 0;
}
int nvmlDeviceGetMaxMigDeviceCount(long h, unsigned* count) { return *count = 7, 0; }
int nvmlDeviceGetMigDeviceHandleByIndex(long h, unsigned i, long* out) {
  return *out = h + i + 1, i < 3 ? 0 : NOT_FOUND;
}
int nvmlDeviceGetGpuInstanceId(long h, unsigned* id) { return *id = instance(h), 0; }
int nvmlDeviceGetComputeInstanceId(long h, unsigned* id) { return *id = 0, 0; }

int nvmlDeviceGetSupportedMemoryClocks(long h, unsigned* count, unsigned* mhz) {
  return mhz[0] = 2619, mhz[1] = 1593, *count = 2, 0;
}
int nvmlDeviceGetSupportedGraphicsClocks(long h, unsigned memory_mhz, unsigned* count, unsigned* mhz) {
  return mhz[0] = 1980, mhz[1] = 1200, mhz[2] = 345, *count = 3, 0;
}
int nvmlDeviceSetGpuLockedClocks(long h, unsigned min, unsigned max) { return put("graphics", gpu(h), min); }
int nvmlDeviceResetGpuLockedClocks(long h) { return put("graphics", gpu(h), 0); }
int nvmlDeviceSetMemoryLockedClocks(long h, unsigned min, unsigned max) { return NOT_SUPPORTED; }
int nvmlDeviceResetMemoryLockedClocks(long h) { return NOT_SUPPORTED; }
