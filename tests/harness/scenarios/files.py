"""Reads and rewrites files of scenarios. docs/develop/changelog-scenarios.md describes the format."""

import dataclasses
import pathlib

MARK = "@@ "
SITE_SECTIONS = ("options", "conf", "nodes", "file", "setup")


@dataclasses.dataclass
class Section:
    kind: str
    argument: str = ""
    text: str = ""


@dataclasses.dataclass
class Scenario:
    name: str
    script: str
    slurm: str | None = None  # the recorded output
    flurm: str | None = None  # FLURM's, where it is meant to differ
    reason: str = ""  # for that difference


class ScenarioFile:
    """The description of one cluster, and the scenarios that run on it."""

    def __init__(self, path: pathlib.Path):
        self.path, self.name = path, f"{path.parent.name}/{path.stem}"
        self.sections = [Section("comment")]
        for line in path.read_text().splitlines(keepends=True):
            if line.startswith(MARK):
                kind, _, argument = line.removeprefix(MARK).strip().partition(" ")
                self.sections.append(Section(kind, argument))
            else:
                self.sections[-1].text += line
        self.scenarios: list[Scenario] = []
        for section in self.sections[1:]:
            self.add(section)

    def add(self, section: Section) -> None:
        if section.kind == "scenario" and all(each.name != section.argument for each in self.scenarios):
            self.scenarios.append(Scenario(section.argument, section.text))
        elif section.kind == "slurm" and self.scenarios:
            self.scenarios[-1].slurm = section.text.strip("\n")
        elif section.kind == "flurm" and self.scenarios and section.argument:
            self.scenarios[-1].flurm, self.scenarios[-1].reason = section.text.strip("\n"), section.argument
        elif section.kind not in SITE_SECTIONS or self.scenarios:
            raise ValueError(f"{self.path}: misplaced, repeated or incomplete: {MARK}{section.kind} {section.argument}")

    def text_of(self, kind: str) -> str:
        return "".join(each.text for each in self.sections if each.kind == kind)

    def options(self) -> dict[str, str]:
        words = " ".join(each.argument for each in self.sections if each.kind == "options").split()
        return {name: value for name, _, value in (word.partition("=") for word in words)}

    def files(self) -> dict[str, str]:
        return {each.argument: each.text for each in self.sections if each.kind == "file"}


def record(path: pathlib.Path, outputs: dict[str, str]) -> None:
    """Replaces Slurm's output of the named scenarios."""
    text, name = "", None
    for section in ScenarioFile(path).sections:
        name = section.argument if section.kind == "scenario" else name
        if section.kind == "slurm" and name in outputs:
            continue
        head = "" if section.kind == "comment" else f"{MARK}{section.kind} {section.argument}".rstrip() + "\n"
        if section.kind == "scenario" and name in outputs:
            text += f"{head}{section.text.rstrip()}\n{MARK}slurm\n{outputs[name]}\n\n"
        else:
            text += head + section.text
    path.write_text(text.rstrip("\n") + "\n")
