"""The files and commands of the example in docs/configure/budgets.md, as they are written. Each prints what the page
shows, apart from numbers. FLURM_UPDATE_GOLDEN=1 writes the output into the page."""

import os
import re
import time
import unittest
from pathlib import Path

from harness import ROOT
from harness.accounted import Accounted
from harness.cluster import main, wait_for
from harness.local_users import add_users, needs_local_users

PAGE = Path(ROOT, "docs/configure/budgets.md")
UPDATES = bool(os.environ.get("FLURM_UPDATE_GOLDEN"))
EXAMPLE = re.compile(r"^## Example: three labs\n.*?(?=^## )", re.M | re.S)
BLOCK = re.compile(r"(?:this to `([\w.]+)`:\n\n)?^```\n(.*?)^```", re.M | re.S)
COMMAND = re.compile(r"^(\w*)\$ (.*)\n((?:(?!\w*\$ ).*\n)*)", re.M)


def shape(text):
    """The words of each line, in any order of lines."""
    return sorted(re.sub(r"\d[\d,.]*", "N", line).split() for line in text.splitlines())


@needs_local_users
class ThreeLabs(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.c = Accounted(3, ours=True)
        first = 1_000_000 + 3 * os.getpid()
        add_users(self.c.folder, {"alice": first, "bob": first + 1, "carol": first + 2}, first)
        self.enterContext(self.c)

    def printed(self, user, command):
        env = {"PATH": f"{self.c.bin}:{os.environ['PATH']}"}
        return self.c.try_run("bash", "-c", f"exec 2>&1; {command}", user=user or None, env=env).stdout

    def follow_command(self, match):
        user, command, shown = match.groups()
        if command.startswith(("squeue", "flurm balance")):  # These show what the commands before them lead to.
            if UPDATES:
                time.sleep(9)
            else:
                wait_for(lambda: shape(self.printed(user, command)) == shape(shown), 60, f"the output of {command}")
                return match[0]
        printed = self.printed(user, command)
        if not UPDATES:
            self.assertEqual(shape(printed), shape(shown), command)
        return f"{user}$ {command}\n" + re.sub(r" +\n", "\n", printed)

    def follow_block(self, match):
        name, text = match.groups()
        if not name:
            return f"```\n{COMMAND.sub(self.follow_command, text)}```"
        with open(Path(self.c.dir, "etc", name) if name.endswith(".conf") else Path(self.c.work, name), "a") as file:
            file.write(text)
        return match[0]

    def test_the_page(self):
        page = EXAMPLE.sub(lambda example: BLOCK.sub(self.follow_block, example[0]), PAGE.read_text())
        if UPDATES:
            PAGE.write_text(page)
        self.assertRegex(self.c.read("statements.csv"), r"^month,account,")


if __name__ == "__main__":
    main()
