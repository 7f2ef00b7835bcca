"""A history with what Slurm showed after each step. A file holds only the changes from step to step."""

import dataclasses
import json
import lzma
import pathlib

from harness.histories.history import History
from harness.histories.views import Fields

Observation = dict[str, Fields]  # by view


@dataclasses.dataclass
class Recording:
    release: str
    history: History
    observations: list[Observation]

    def up_to(self, count: int) -> "Recording":
        history = dataclasses.replace(self.history, steps=self.history.steps[:count])
        return Recording(self.release, history, self.observations[:count])

    def save(self, path: pathlib.Path) -> None:
        latest: Observation = {}
        changes = []
        for observation in self.observations:
            changes.append({view: dict.fromkeys(sorted(latest.get(view, {}).keys() - fields.keys()))
                            | dict(sorted(fields.items() - latest.get(view, {}).items()))
                            for view, fields in observation.items()})
            latest |= observation
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(lzma.compress(json.dumps([self.release, str(self.history), changes]).encode(), preset=3))

    @classmethod
    def load(cls, path: pathlib.Path) -> "Recording":
        release, text, changes = json.loads(lzma.decompress(path.read_bytes()))
        latest: Observation = {}
        observations = []
        for change in changes:
            observations.append({view: {name: value for name, value in (latest.get(view, {}) | fields).items()
                                        if value is not None} for view, fields in change.items()})
            latest |= observations[-1]
        return cls(release, History.parse(text), observations)
