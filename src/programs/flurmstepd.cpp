// programs/flurmstepd.cpp — the supervisor of one job step at a time. Started by flurmnd with a socket as standard
// input, over which launch requests come; it keeps a step until flurmnd says that the controller knows of its end.
#include <malloc.h>

#include "stepd/supervisor.hpp"

int main(int, char** argv) {
  (void)mallopt(M_ARENA_MAX, 1);  // a thread that only closes a file would map a heap of its own first
  // The queue for a client fills and empties again and again; given back each time, its pages cost more than its bytes.
  (void)mallopt(M_TRIM_THRESHOLD, 4 << 20);
  (void)mallopt(M_MMAP_THRESHOLD, 1 << 20);  // or each piece of a broadcast file would be copied into new pages
  return flurm::stepd::run_supervisor(argv, nullptr);
}
