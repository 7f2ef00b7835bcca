"""A task learns from PMIx where the others are, also where the library packs that map into compressed bytes; and
what they have put, also where that is much."""

import pathlib
import subprocess

from harness.cluster import Cluster, ClusterTest, copy_program, main

PROGRAM = r"""
#include <pmix.h>
#include <stdio.h>
int main(void) {
  pmix_proc_t self, *peers = NULL;
  size_t count = 0;
  if (PMIx_Init(&self, NULL, 0) != PMIX_SUCCESS) return 1;
  if (PMIx_Resolve_peers("n3", self.nspace, &peers, &count) != PMIX_SUCCESS || count == 0) return 2;
  pmix_value_t *map = NULL;
  self.rank = PMIX_RANK_WILDCARD;
  if (PMIx_Get(&self, PMIX_ANL_MAP, NULL, 0, &map) != PMIX_SUCCESS) return 3;
  printf("%zu from %u %s\n", count, peers[0].rank, map->data.string);
  return PMIx_Finalize(NULL, 0) != PMIX_SUCCESS;
}
"""
FENCE = r"""
#include <pmix.h>
#include <stdlib.h>
int main(void) {
  static char bytes[1200000];
  pmix_proc_t all;
  pmix_info_t collect;
  bool yes = true;
  if (PMIx_Init(&all, NULL, 0) != PMIX_SUCCESS) return 1;
  for (size_t i = 0; i < sizeof bytes; ++i) bytes[i] = random();
  pmix_value_t value = {.type = PMIX_BYTE_OBJECT, .data.bo = {bytes, sizeof bytes}};
  if (PMIx_Put(PMIX_GLOBAL, "key", &value) != PMIX_SUCCESS || PMIx_Commit() != PMIX_SUCCESS) return 2;
  PMIX_INFO_CONSTRUCT(&collect);
  PMIX_INFO_LOAD(&collect, PMIX_COLLECT_DATA, &yes, PMIX_BOOL);
  all.rank = PMIX_RANK_WILDCARD;
  return PMIx_Fence(&all, 1, &collect, 1) != PMIX_SUCCESS || PMIx_Finalize(NULL, 0) != PMIX_SUCCESS;
}
"""


class Compressing(Cluster):
    """OpenPMIx 4.2 compresses only if zlib promises a result shorter than the text, which it never does. Here it does,
    so that the maps become bytes as they can in later releases."""

    def _programs(self):
        built, folder = super()._programs(), pathlib.Path(self.folder, "bin")
        folder.mkdir()
        for name in ("flurm", "flurmctld", "flurmnd", "flurmstepd", "flurmpmix"):
            copy_program(f"{built}/{name}", str(folder))
        subprocess.run(["cc", "-shared", "-o", folder / "bound.so", "-xc", "-"], check=True, text=True,
                       input="unsigned long deflateBound(void *stream, unsigned long bytes) { return bytes - 1; }")
        server = folder / "flurmpmix"
        real = server.rename(folder / "server")
        server.write_text(f"#!/bin/sh\nLD_PRELOAD={folder}/bound.so exec {real}\n")
        server.chmod(0o755)
        return str(folder)


class Maps(ClusterTest):
    cluster_type = Compressing

    def compile(self, name, text):
        pathlib.Path(self.c.work, name + ".c").write_text(text)
        flags = subprocess.run(["pkg-config", "--cflags", "--libs", "pmix"], capture_output=True, text=True, check=True)
        self.c.run("cc", "-o", name, name + ".c", *flags.stdout.split())

    def test_a_fence_of_many_megabytes(self):
        self.compile("fence", FENCE)
        self.c.run("srun", "--mpi=pmix", "-N2", "-n8", "./fence", timeout=40)

    def test_short_and_compressed(self):
        self.compile("peers", PROGRAM)
        for each in (2, 350):  # the library compresses a list from 4 KiB on
            with self.subTest(tasks=3 * each):
                said = self.c.run("srun", "--mpi=pmix", "-O", "-N3", f"-n{3 * each}", "sh", "-c",
                                  '[ "$SLURM_PROCID" != 0 ] || exec ./peers', timeout=180)
                self.assertEqual(said, f"{each} from {2 * each} (vector,(0,3,{each}))\n")


if __name__ == "__main__":
    main()
