"""The outputs of one side for one configuration: from a file where possible, otherwise from a cluster."""

import contextlib
import hashlib
import json
import lzma
import pathlib

import harness
from harness.differential.observe import observe
from harness.differential.generated_site import Site

CACHE = pathlib.Path(harness.CACHE, "differential")


def cache_file(directory, release, config):
    return directory / f"{release}-{hashlib.sha256(str(config).encode()).hexdigest()[:12]}.json.xz"


class Answers(contextlib.ExitStack):
    """With a `directory`, known answers are read from it and new ones are added. The cluster starts on demand."""

    def __init__(self, release, daemons, config, directory=None):
        super().__init__()
        self.arguments, self.site = (release, daemons, config), None
        self.file = directory and cache_file(directory, release, config)
        self.known = json.loads(lzma.decompress(self.file.read_bytes())) if self.file and self.file.exists() else {}

    def of(self, cases):
        if missing := [case for case in cases if str(case) not in self.known]:
            self.site = self.site or self.enter_context(Site(*self.arguments))
            self.known.update(zip(map(str, missing), observe(self.site, missing)))
            if self.file:
                self.file.parent.mkdir(parents=True, exist_ok=True)
                self.file.write_bytes(lzma.compress(json.dumps(self.known).encode(), preset=2))
        return [self.known[str(case)] for case in cases]
