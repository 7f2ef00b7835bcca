"""srun --mpi=pmi2: spawning, published names and the ring exchange, in both versions of the protocol."""

import unittest

from harness.configured import ConfiguredVariant
from harness.side_by_side import only_flurm, since
from harness.slurm_site import main

# Sends each argument as a command, with % for its rank, and prints the responses. A spawned task has its own commands.
CLIENT = r"""#!/bin/bash
version=$1; shift
echo "cmd=init pmi_version=$version pmi_subversion=$((2 - version))" >&$PMI_FD; read -r <&$PMI_FD
if [ "$PMI_SPAWNED" ]; then
  echo "child=$PMI_RANK/$PMI_SIZE/$1"
  set -- "cmd=fullinit;pmijobid=1;pmirank=%;threaded=FALSE;" "cmd=kvs-get;key=k;" "cmd=name-lookup;name=s;" \
    "cmd=kvs-fence;"
fi
for command in "${@//%/$PMI_RANK}"; do
  if [ $version = 1 ]; then cat <<<"$command" >&$PMI_FD; read -r <&$PMI_FD
  else printf %-6d%s ${#command} "$command" >&$PMI_FD; read -N6 <&$PMI_FD; read -rN $REPLY <&$PMI_FD; fi
  echo "$REPLY"
done
# Neither may exit first: the children's srun polls for their start, and the parent's serves the names.
if [ "$PMI_SPAWNED" ]; then own=children other=parent
elif [[ $REPLY = cmd=spawn*rc=0* ]]; then own=parent other=children
else exit 0; fi
touch {work}/$own.$SLURM_JOB_ID
until [ -e {work}/$other.$SLURM_JOB_ID ]; do sleep 0.1; done
"""


class Pmi(unittest.TestCase):
    site = ConfiguredVariant

    @classmethod
    def setUpClass(cls):
        cls.c = cls.enterClassContext(cls.site(nodes=2, files={"client": CLIENT}))
        cls.client = cls.c.dir + "/etc/client"
        cls.c.run("chmod", "755", cls.client)

    def talk(self, version, *commands, options="-N1 -n1 -wn2"):
        return self.c.run(*f"salloc -N2 -n8 srun --mpi=pmi2 {options}".split(), self.client, str(version), *commands,
                          user="daemon", env={"SLURM_OVERLAP": "1"})

    def test_names(self):
        lookup = "cmd=name-lookup;name=s;"
        said = self.talk(2, "cmd=name-publish;name=s;port=p q;", lookup, "cmd=name-unpublish;name=s;", lookup)
        self.assertRegex(said, "rc=0;\n.*rc=0;value=p q;\n.*unpublish-response;rc=0;\n.*rc=1;")
        lookup = "cmd=lookup_name service=s"
        said = self.talk(1, "cmd=publish_name service=s port=p", lookup, "cmd=unpublish_name service=s", lookup)
        self.assertRegex(said, "=publish_result .*ok\n.*ok port=p\ncmd=unpublish_result .*ok\n.*info=fail")

    def check_children(self, said, *children):
        self.assertCountEqual([line[6:] for line in said.splitlines() if line.startswith("child=")], children)
        for each in "spawner-jobid=", "value=preput;", "value=published;":
            self.assertEqual(said.count(each), len(children), said)

    def test_spawn(self):
        said = self.talk(2, "cmd=name-publish;name=s;port=published;",
                         "cmd=spawn;ncmds=1;preputcount=1;ppkey0=k;ppval0=preput;subcmd=./client;maxprocs=2;argc=2;"
                         f"argv0=2;argv1=a b;infokeycount=1;infokey0=wdir;infoval0={self.c.dir}/etc;")
        self.assertRegex(said, r"cmd=spawn-response;rc=0;jobid=\d+\.0-1;")
        self.check_children(said, "0/2/a b", "1/2/a b")

    def test_spawn_of_two_programs_in_version_1(self):
        words = [word for n in (1, 2) for word in (
            f"mcmd=spawn nprocs={n} execname={self.client} totspawns=2 spawnssofar={n} arg1=2 arg2=p{n} argcnt=2 "
            + "preput_num=1 preput_key_0=k preput_val_0=preput " * (n == 1) + "info_num=0 endcmd").split()]
        said = self.talk(1, "cmd=publish_name service=s port=published", "\n".join(words))
        self.assertIn("cmd=spawn_result rc=0", said)
        self.check_children(said, "0/3/p1", "1/3/p2", "2/3/p2")

    def test_ring(self):
        said = self.talk(2, "cmd=ring;ring-count=1;ring-left=l%;ring-right=r%;", options="-N2 -n3")
        self.assertCountEqual(said.split(), [
            f"cmd=ring-response;rc=0;ring-count={n};ring-left=r{(n - 1) % 3};ring-right=l{(n + 1) % 3};"
            for n in range(3)])

    def test_ranks_of_a_heterogeneous_step(self):
        task = "-n1", self.client, "2", "cmd=fullinit;pmijobid=1;pmirank=%;threaded=FALSE;"
        self.assertIn("rank=1;size=2;", self.c.run("srun", "--mpi=pmi2", "-wn1", *task, ":", "-wn2", *task))

    @only_flurm
    def test_invalid_requests_get_an_error(self):
        errors = {"cmd=spawn;ncmds=2;subcmd=a;maxprocs=1;": "ncmds is wrong",
                  "cmd=spawn;ncmds=1;subcmd=a;maxprocs=-1;": "maxprocs is not a number",
                  "cmd=spawn;ncmds=1;subcmd=a;maxprocs=1;argc=4000000000;": "argv0 is missing",
                  "cmd=job-connect;jobid=1;": "not implemented"}
        self.assertEqual([line.partition(";")[2] for line in self.talk(2, *errors).splitlines()],
                         [f"rc=1;errmsg={error};" for error in errors.values()])


class SiteWithoutMunge(ConfiguredVariant):
    def configure(self):
        self.extra = "AuthType=auth/slurm\nCredType=cred/slurm\nAuthInfo=cred_expire=60"
        self.write("slurm.key", "k" * 32, secret=True)
        self.run("mount", "-t", "tmpfs", "none", "/run")
        super().configure()


@only_flurm
@since("26.05")
class WithoutMunge(Pmi):
    site = SiteWithoutMunge


if __name__ == "__main__":
    main()
