/* libnvidia-ml.so.1: one H200 as 1g.18gb, 2g.35gb, 3g.71gb, with the sizes that nvidia-smi mig -lgip prints. */
#include "fake_device.h"
static const struct {
  const char* name;
  unsigned slices;
  unsigned long long mib;
} d[] = {{"NVIDIA H200"},
         {"NVIDIA H200 MIG 1g.18gb", 1, 16384},
         {"NVIDIA H200 MIG 2g.35gb", 2, 33024},
         {"NVIDIA H200 MIG 3g.71gb", 3, 71168}};
int nvmlInit_v2(void) { return 0; }
int nvmlShutdown(void) { return 0; }
const char* nvmlErrorString(int rc) { return "error"; }
int nvmlDeviceGetCount_v2(unsigned* n) { return *n = 1, 0; }
int nvmlDeviceGetHandleByIndex_v2(unsigned i, long* h) { return *h = 0, 0; }
int nvmlDeviceGetName(long h, char* s, unsigned n) {
  return snprintf(s, n, "%s", d[get("unnamed", h) ? 0 : h].name), 0;
}
int nvmlDeviceGetUUID(long h, char* s, unsigned n) { return snprintf(s, n, "MIG-%ld", h), 0; }
int nvmlDeviceGetMinorNumber(long h, unsigned* n) { return *n = 0, 0; }
int nvmlDeviceGetCpuAffinity(long h, unsigned n, unsigned long* set) { return 3; }
int nvmlDeviceGetPciInfo_v3(long h, void* p) { return 0; }
int nvmlDeviceGetMigMode(long h, unsigned* now, unsigned* next) { return *now = *next = 1, 0; }
int nvmlDeviceGetMaxMigDeviceCount(long h, unsigned* n) { return *n = 7, 0; }
int nvmlDeviceGetMigDeviceHandleByIndex(long h, unsigned i, long* part) { return *part = i + 1, i < 3 ? 0 : 6; }
int nvmlDeviceGetGpuInstanceId(long h, unsigned* id) { return *id = h, 0; }
int nvmlDeviceGetComputeInstanceId(long h, unsigned* id) { return *id = 0, 0; }
int nvmlDeviceGetAttributes_v2(long h, unsigned* a) {
  return a[6] = d[h].slices, a[7] = get("divided", h) ? 1 : a[6], memcpy(a + 8, &d[h].mib, 8), 0;
}
