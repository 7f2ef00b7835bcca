"""PMI and PMIx in heterogeneous steps, and mpi.conf."""

import os
import pathlib
import re
import subprocess
import unittest

from harness.configured import Configured
from harness.slurm_site import main, wait_for

PROGRAM = r"""
#include <pmix.h>
#include <stdio.h>
static unsigned get(pmix_proc_t of, pmix_rank_t rank, const char *key) {
  pmix_value_t *value;
  of.rank = rank;
  return PMIx_Get(&of, key, NULL, 0, &value) == PMIX_SUCCESS ? value->data.uint32 : 99;
}
int main(int argc, char **argv) {
  pmix_proc_t self;
  if (PMIx_Init(&self, NULL, 0) != PMIX_SUCCESS) return 1;
  if (argc > 1 && argv[1][0] == 'a') PMIx_Abort(5, "asked to", NULL, 0);
  if (argc > 1 && argv[1][0] == 'z') PMIx_Abort(0, "done", NULL, 0);
  if (argc > 1 && argv[1][0] == 'k') {
    const char *keys[] = {PMIX_ANL_MAP, PMIX_TMPDIR, PMIX_NSDIR};
    pmix_value_t *value;
    self.rank = PMIX_RANK_WILDCARD;
    for (int i = 0; i < 3; ++i) puts(PMIx_Get(&self, keys[i], NULL, 0, &value) ? "none" : value->data.string);
    return PMIx_Finalize(NULL, 0);
  }
  if (argc > 1) pause();
  pmix_value_t own = {.type = PMIX_UINT32, .data.uint32 = get(self, self.rank, PMIX_APPNUM)};
  if (PMIx_Put(PMIX_GLOBAL, "app", &own) || PMIx_Commit() || PMIx_Fence(NULL, 0, NULL, 0)) return 2;
  printf("%u:", self.rank);
  for (unsigned rank = 0; rank < get(self, PMIX_RANK_WILDCARD, PMIX_JOB_SIZE); ++rank)
    printf("%u", get(self, rank, "app"));
  puts("");
  return PMIx_Fence(NULL, 0, NULL, 0) || PMIx_Finalize(NULL, 0);
}
"""
BARRIER = """exec bash -c 'for order in "init pmi_version=1 pmi_subversion=1" barrier_in; do
echo cmd=$order >&$PMI_FD; read -r answer _ <&$PMI_FD; done; echo $PMI_RANK/$PMI_SIZE/$SLURM_NODEID:$answer'"""


class Site(Configured):
    def up(self):
        super().up()
        subprocess.run(f"cc -o {self.work}/ranks -xc - $(pkg-config --cflags --libs pmix)", shell=True, check=True,
                       input=PROGRAM.encode())
        return self

    def sorted_words(self, command):
        return sorted(self.run(*command.split(), timeout=60).split())

    def first_matches(self, allocation, options, pattern, count):
        """Does not wait for srun: in 22.05, the threads of two components race in pmixp_abort_agent_stop()."""
        said = pathlib.Path(self.work, "said")
        with said.open("w") as output:
            client = self.spawn(*f"{allocation} setpriv --pdeathsig KILL srun --mpi=pmix {options}".split(),
                                stdout=output, stderr=output)
        try:
            wait_for(lambda: len(re.findall(pattern, said.read_text())) >= count, 60, pattern)
            return sorted(re.findall(pattern, said.read_text()))
        except AssertionError as error:
            error.add_note(f"{client.args} has the status {client.poll()} and wrote:\n{said.read_text()}")
            error.add_note(self.run("squeue") + self.run("squeue", "--steps"))
            raise
        finally:
            client.kill()
            client.wait()
            self.try_run("scancel", "--me")


class Heterogeneous(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.c = cls.enterClassContext(Site(nodes=3, scripts={"barrier": BARRIER}))

    def test_pmix(self):
        """Each task lists the components of all tasks. The components are not in the order of their nodes."""
        for allocation in "", "salloc -N3 --exclusive":
            said = self.c.first_matches(allocation, "-N1 -n2 -wn2 ./ranks : -N2 -n2 -wn1,n3 ./ranks", r"\d:\d{4}", 4)
            self.assertEqual(said, [f"{rank}:0011" for rank in range(4)])

    def test_one_component_alone(self):
        said = self.c.sorted_words("salloc -N1 : -N2 srun --mpi=pmix --het-group=1 ./ranks")
        self.assertEqual(said, ["0:00", "1:00"])

    def test_an_abort_ends_all_components(self):
        for allocation in "", "salloc -N2 ":
            for programs in "./ranks abort : -N1 ./ranks wait", "./ranks wait : -N1 ./ranks abort":
                with self.subTest(allocation + programs):
                    ends = self.c.first_matches(allocation, "-v -N1 " + programs, r"task exit .*status=(\w+)", 2)
                    self.assertEqual(ends, ["0x000f"] * 2)

    def test_an_abort_with_status_zero_succeeds(self):
        pathlib.Path(self.c.work, "mixed").write_text("0 ./ranks zero\n1 ./ranks wait\n")
        self.c.run("srun", "--mpi=pmix", "-N2", "--multi-prog", "mixed", timeout=60)

    def test_pmi2(self):
        barrier = self.c.dir + "/etc/barrier"
        self.assertEqual(self.c.sorted_words(f"srun --mpi=pmi2 -wn1 {barrier} : -wn2 {barrier}"),
                         ["0/2/0:cmd=barrier_out", "1/2/1:cmd=barrier_out"])


class Settings(unittest.TestCase):
    def test_mpi_conf(self):
        with Site(nodes=2, files={"mpi.conf": "PMIxEnv=A=1;B=2\nPMIxCliTmpDirBase={work}\nPMIxTimeout=1\n"}) as c:
            self.assertEqual(c.run("srun", "--mpi=pmix", "sh", "-c", "echo $A$B spmix*"), "12 spmix_appdir_0_1.0\n")
            c.run("mkdir", "own")
            own = c.work + "/own"
            self.assertEqual(c.run("srun", "--mpi=pmix", "./ranks", "keys", env={"SLURM_PMIX_TMPDIR": own}).split(),
                             ["(vector,(0,1,1))", own, own + "/spmix_appdir_0_2.0"])
            alone = "[ $SLURM_PROCID = 0 ] && exec ./ranks; sleep 1000"
            self.assertIn("PMIxTimeout=1", c.refused("srun", "--mpi=pmix", "-N2", "sh", "-c", alone))

    def test_directories_that_enroot_mounts(self):
        with Site("TmpFS={work}/%n") as c:
            def left():
                return [*pathlib.Path(c.dir, "spool/n1").glob("pmix.*"), *pathlib.Path(c.work).glob("n1/*")]

            def owners():
                script = "./ranks; stat -c %U,%a,%n $PMIX_SERVER_TMPDIR n1/*; touch $PMIX_SERVER_TMPDIR/own"
                return c.run("srun", "--mpi=pmix", "sh", "-c", script, user="daemon").split()

            self.assertEqual(owners(), ["0:0", f"daemon,700,{c.dir}/spool/n1/pmix.1.0"], "without a TmpFS")
            c.run("mkdir", "-m1777", "n1")
            self.assertEqual(owners()[2:], ["daemon,700,n1/spmix_appdir_1_2.0"])
            c.run("mkdir", "n1/spmix_appdir_1_3.0", user="nobody")
            self.assertRegex(owners()[3], r"daemon,700,n1/spmix_appdir_1_3\.0\.")
            c.run("rmdir", "n1/spmix_appdir_1_3.0")
            wait_for(lambda: not left(), 60, "their removal")
            c.try_run("srun", "--mpi=pmix", "sh", "-c", "kill -9 $PPID")
            wait_for(lambda: not os.path.exists(c.dir + "/spool/n1/pmix.4.0"), 60, "the cleanup after a crash")


if __name__ == "__main__":
    main()
