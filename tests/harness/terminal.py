"""A terminal for a program of a cluster: a tmux server of its own, whose screen can be read."""

import os
import shlex
import subprocess

from harness.cluster import wait_for


class Terminal:
    def __init__(self, c, *command, columns=120, rows=40, user=None):
        self.socket = f"{c.folder}/tmux{id(self)}"
        words = ["runuser", "-u", user, "--", *command] if user else command
        self.tmux("new-session", "-d", "-x", columns, "-y", rows, f"{shlex.join(words)}; echo status $?; sleep 600",
                  env=os.environ | {"SLURM_CONF": c.conf, "LC_ALL": "C.UTF-8", "SHELL": "/bin/sh"})

    def __enter__(self):
        return self

    def __exit__(self, *error):
        self.tmux("kill-server")

    def tmux(self, *words, env=None):
        return subprocess.check_output(["tmux", "-u", "-f", "/dev/null", "-S", self.socket, *map(str, words)], env=env,
                                       text=True)

    def screen(self):
        return self.tmux("capture-pane", "-p")

    def press(self, *keys):
        self.tmux("send-keys", *keys)

    def see(self, text, absent=None):
        def is_shown():
            screen = self.screen()
            return text in screen and not (absent and absent in screen)

        try:
            wait_for(is_shown, 40)
        except AssertionError:
            raise AssertionError(f"expected {text!r} without {absent!r} in\n{self.screen()}") from None
