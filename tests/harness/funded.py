"""Labs whose accounts have budgets."""

import json
import pathlib
from typing import Any

from harness.cluster import wait_for
from harness.labs import ANN, BOB, SLEEP, Labs

OUTSIDER, COORDINATOR, OPERATOR = "games", "man", "sys"
ACCOUNTS = f"""Cluster - 'site':QOS='own,borrow':DefaultQOS='own'
Parent - 'root'
User - 'root':DefaultAccount='root':AdminLevel='Administrator'
Account - 'lab'
Account - 'science'
Parent - 'science'
Account - 'physics'
Account - 'chem'
Parent - 'physics'
User - '{ANN}':DefaultAccount='physics'
Parent - 'chem'
User - '{BOB}':DefaultAccount='chem'
Parent - 'lab'
User - '{OUTSIDER}'
User - '{COORDINATOR}':Coordinator='science'
User - '{OPERATOR}':AdminLevel='Operator'
"""
GRANTS = """#FLURM Grant - 'science':Name='base':Amount=5000h:Every=month
#FLURM Grant - 'science':Name='<b>spring</b>':Amount=100h:Until=2199-01-01
#FLURM Grant - 'physics':TRES=gres/gpu:Name='gpus':Amount=10h:Every=month
#FLURM Budget - 'physics':TRES=gres/gpu:WhenEmpty=qos:borrow:WarnAt=25%
"""


class Funded(Labs):
    """The budget of science covers ANN in physics and BOB in chem, and BOB's first job has been charged to it."""

    def up(self) -> "Funded":
        super().up()
        wait_for(lambda: "off until" not in self.run("flurm", "versions"), 30, "the newest format")
        self.applied = self.run("flurm", "accounts", "apply", "--yes", "--prune", self.accounts_file(GRANTS))
        self.charged_job = self.submit("-c2", "-t1", "-o/dev/null", "--wrap=sleep 1", user=BOB)
        wait_for(lambda: self.report("balance", "science")["budgets"][0]["charged_seconds"], 60, "the charge")
        return self

    def accounts_file(self, grants: str) -> str:
        pathlib.Path(self.work, "accounts.cfg").write_text(ACCOUNTS + grants)
        return "accounts.cfg"

    def report(self, *words: str, user: str | None = None) -> Any:
        return json.loads(self.run("flurm", *words, "--json", user=user))

    def price(self, *options: str, user: str = ANN) -> str:
        """What sbatch tells the user besides the ID of the job, which is held."""
        done = self.try_run("sbatch", "--parsable", "-H", *options, *SLEEP, user=user)
        assert done.stdout.strip().isdigit(), done
        return str(done.stderr)
