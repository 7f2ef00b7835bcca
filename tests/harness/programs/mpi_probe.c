// An MPI program whose ranks each use 100 MiB, and report their CPUs, GPUs and CPU time.
#define _GNU_SOURCE
#include <fcntl.h>
#include <mpi.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

char memory[100 << 20];

int main(int argc, char** argv) {
  int rank = 0, one = 1, size = 0;
  MPI_Init(&argc, &argv);
  MPI_Comm_rank(MPI_COMM_WORLD, &rank);
  memset(memory, 1, sizeof memory);
  MPI_Allreduce(&one, &size, 1, MPI_INT, MPI_SUM, MPI_COMM_WORLD);
  MPI_Finalize();
  while (clock() < 5 * CLOCKS_PER_SEC) {
  }

  const int cpu = sched_getcpu();
  cpu_set_t reachable;
  memset(&reachable, 0xff, sizeof reachable);
  sched_setaffinity(0, sizeof reachable, &reachable);
  sched_getaffinity(0, sizeof reachable, &reachable);
  printf("%s rank %d of %d on CPU %d of %d, GPUs %d%d, visible %s, seconds %.2f\n", argv[1], rank, size, cpu,
         CPU_COUNT(&reachable), open("/dev/nvidia0", O_WRONLY) >= 0, open("/dev/nvidia1", O_WRONLY) >= 0,
         getenv("CUDA_VISIBLE_DEVICES"), (double)clock() / CLOCKS_PER_SEC);
  return 0;
}
