/* fake_device.h — the mock drivers keep their state in files of the directory CONTROL; see devices.py. */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static inline FILE* control(const char* name, long index, const char* mode) {
  char path[4096];
  snprintf(path, sizeof path, "%s/%s%ld", CONTROL, name, index);
  return fopen(path, mode);
}

static inline long long get(const char* name, long index) {
  long long value = 0;
  FILE* file = control(name, index, "r");
  if (!file) return 0;
  if (fscanf(file, "%lld", &value) != 1) value = 0;
  fclose(file);
  return value;
}

/* Returns 0, which is success in every library. */
static inline int put(const char* name, long index, long long value) {
  FILE* file = control(name, index, "w");
  fprintf(file, "%lld", value);
  return fclose(file);
}

static inline void hang_on_request(void) {
  if (get("hang", 0))
    for (;;) pause();
}

enum { PROCESSES_MAX = 64 };
struct use {
  unsigned pid, percent;
  unsigned long long bytes;
};

static inline unsigned uses_of(long gpu, struct use* out) {
  unsigned n = 0;
  FILE* file = control("processes", gpu, "r");
  if (!file) return 0;
  while (n < PROCESSES_MAX && fscanf(file, "%u %u %llu", &out[n].pid, &out[n].percent, &out[n].bytes) == 3) ++n;
  fclose(file);
  return n;
}
