/* pmix_fences GATE: all ranks meet, wait until the file GATE exists, and then exchange their ranks. */
#include <pmix.h>
#include <stdio.h>
#include <unistd.h>

int main(int argc, char** argv) {
  pmix_proc_t self;
  if (argc != 2 || PMIx_Init(&self, NULL, 0) != PMIX_SUCCESS || PMIx_Fence(NULL, 0, NULL, 0) != PMIX_SUCCESS) return 1;
  printf("%u met\n", self.rank);
  fflush(stdout);
  while (access(argv[1], F_OK) != 0) usleep(200000);
  pmix_value_t own = {.type = PMIX_UINT32, .data.uint32 = self.rank}, *received = NULL;
  if (PMIx_Put(PMIX_GLOBAL, "rank", &own) || PMIx_Commit() || PMIx_Fence(NULL, 0, NULL, 0)) return 2;
  pmix_proc_t peer = self;
  peer.rank = self.rank ^ 1;
  if (PMIx_Get(&peer, "rank", NULL, 0, &received) != PMIX_SUCCESS) return 3;
  printf("%u received %u\n", self.rank, received->data.uint32);
  return PMIx_Fence(NULL, 0, NULL, 0) || PMIx_Finalize(NULL, 0);
}
