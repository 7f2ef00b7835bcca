"""The texts and lists of a submission and of an update, ten times as long as usual and as long as an argument can be:
each is taken or refused, and the controller goes on."""

from harness import bystander
from harness.cluster import ClusterTest, main

# sbatch's option, scontrol's key, and what the value is made of; its last character stands between the repetitions.
TEXTS = (
    ("job-name", "name", "x{}-"), ("account", "account", "x{}-"), ("qos", "qos", "q{},"), ("wckey", "wckey", "x{}-"),
    ("partition", "partition", "debug,"), ("reservation", "reservation", "r{},"), ("comment", "comment", "x{} "),
    (None, "admincomment", "x{} "), ("mcs-label", None, "x{}-"), ("bb", "burstbuffer", "x{} "),
    ("container", None, "/x{}/"), ("network", "network", "x{},"), ("acctg-freq", None, "task=1,"),
    ("cluster-constraint", "clusterfeatures", "f{},"), ("chdir", "workdir", "/x{}/"), ("input", None, "/%j{}/"),
    ("output", "stdout", "/%j{}/"), ("error", None, "/%j{}/"), ("dependency", "dependency", "afterany:1+{},"),
    ("dependency", "dependency", "afterany:{}?"), ("nodelist", "reqnodelist", "n1,"),
    ("nodelist", "reqnodelist", "m{}x[1-9],"), ("exclude", "excnodelist", "n[2-3],"),
    ("constraint", "features", "red&"), ("constraint", "features", "(red&red)|"), ("prefer", "prefer", "red|"),
    ("batch", None, "red|"), ("licenses", "licenses", "seat:1,"), ("mail-user", "mailuser", "u{},"),
    ("mem-bind=map_mem:0,", None, "0,"), ("gres", "gres", "g{}:1,"), ("gpus", None, "t{}:1,"),
    ("gpus-per-node", None, "t{}:1,"), ("gpus-per-socket", None, "t{}:1,"), ("gpus-per-task", None, "t{}:1,"),
    ("gpu-bind=map_gpu:0,", None, "0,"), ("gpu-freq", None, "low,"), ("array", None, "1-900,"),
    ("export", None, "V{}=x,"), ("wrap", None, "true;"))
SIZES = (1000, 10_000, 120_000)  # the first is below all limits, so that it reaches the parsers


def text_of(part, size):
    text = "".join(part.format(number) for number in range(1, size // 2))[:size]
    return text[:text.rindex(part[-1])]


class LongTexts(ClusterTest):
    extra = "Licenses=seat:1000\n"

    def answered(self, *argv):
        said = self.c.try_run(*argv).stderr
        self.assertNotRegex(said[-300:], "timed out|Unable to contact|Zero Bytes|--help|not supported: ")
        self.assertIn("is UP", self.c.run("scontrol", "ping"))

    def test_each(self):
        # Not enterContext(): the second user would go on submitting while tearDown() empties the queue.
        with bystander.is_served_meanwhile(self.c):
            self.try_each()

    def test_more_dependencies_than_fit_into_an_argument(self):
        script = "#!/bin/sh\n#SBATCH -d afterany:" + ":".join(map(str, range(100_000, 160_000))) + "\n"
        with bystander.is_served_meanwhile(self.c):
            self.assertIn("too long", self.c.refused("sbatch", stdin=script))

    def try_each(self):
        self.c.run("scontrol", "update", "node=n[1-3]", "availablefeatures=red", "activefeatures=red")
        self.c.submit("-H")
        for option, key, part in TEXTS:
            job = self.c.submit("--begin=now+1day")
            for size in SIZES:
                text = text_of(part, size)
                with self.subTest(option or key, size=size):
                    if option:
                        given = f"--{option}{'' if '=' in option else '='}{text}"
                        self.answered("sbatch", "--begin=now+1day", "--wrap=true", "-Cred", given)
                    if key:
                        self.answered("scontrol", "update", "job=" + job, f"{key}={text}")
        self.answered("scontrol", "show", "job")
        self.c.wait_state(self.c.submit(), "COMPLETED", seconds=60)


if __name__ == "__main__":
    main()
