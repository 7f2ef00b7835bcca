// slow_names.c — for LD_PRELOAD: the host "slow" is this machine, but flurmctld is told so only when $SLOW_NAMES_OVER
// exists.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

int getaddrinfo(const char* host, const char* service, const struct addrinfo* hints, struct addrinfo** list) {
  const char* over = getenv("SLOW_NAMES_OVER");
  if (over && host && strcmp(host, "slow") == 0) {
    while (strcmp(program_invocation_short_name, "flurmctld") == 0 && access(over, F_OK) != 0) usleep(50000);
    host = "127.0.0.1";
  }
  return ((__typeof__(getaddrinfo)*)dlsym(RTLD_NEXT, "getaddrinfo"))(host, service, hints, list);
}
