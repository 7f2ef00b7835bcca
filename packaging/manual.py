"""Writes the manual pages: flurm(1) and the daemons' (8) from what the programs print for -h, flurm.conf(5) from
docs/reference/flurm-conf.md. To correct a page, edit those sources."""

import argparse
import re
import subprocess
from collections.abc import Iterator
from pathlib import Path

ABOUT = {
    "flurm": "explain jobs, and watch and administer a FLURM cluster",
    "flurmctld": "FLURM controller, a replacement for slurmctld",
    "flurmnd": "FLURM node daemon, a replacement for slurmd",
    "flurmdbd": "FLURM accounting daemon, a replacement for slurmdbd",
    "flurm.conf": "FLURM settings that have no equivalent in slurm.conf",
}
ITEM = re.compile(r" {2}(\S.*?)(?: {2,}(\S.*))?")  # an option or a command, and what it does
MORE = re.compile(r" {8,}(\S.*)")  # the rest of that


def roff(text: str) -> str:
    text = text.replace("\\", "\\e").replace("-", "\\-")
    return "\\&" + text if text[:1] in (".", "'") else text


def prose(markdown: str) -> str:
    """A paragraph or a table's cell: code in bold, links as their text."""
    text = roff(re.sub(r"\[([^]]*)\]\([^)]*\)", r"\1", markdown))
    return re.sub(r"`([^`]*)`", r"\\fB\1\\fR", text)


def page(name: str, section: int, version: str, body: list[str], see_also: str) -> str:
    return "\n".join([f'.TH {name.upper()} {section} "" "FLURM {version}" "FLURM"',
                      f".SH NAME\n{roff(name)} \\- {roff(ABOUT[name])}", *body, ".SH SEE ALSO", roff(see_also),
                      ".PP\nThe full manual is in share/doc/flurm under the installation prefix (usually /usr).\n"])


def help_of(program: Path, *command: str) -> tuple[str, list[str], list[str]]:
    """What -h prints: the text before "Usage:", what follows that word, and the rest."""
    done = subprocess.run([program, *command, "-h"], stdout=subprocess.PIPE, text=True, check=True,
                          env={"HOME": "~"})  # the builder's own is in defaults
    lines = done.stdout.rstrip().split("\n")
    begin = next(i for i, line in enumerate(lines) if line.startswith("Usage: "))
    end = begin + 1
    while end < len(lines) and re.match(r" {7}\S", lines[end]):
        end += 1
    return " ".join(lines[:begin]), [line[len("Usage: "):] for line in lines[begin:end]], lines[end:]


def described(lines: list[str]) -> Iterator[str]:
    for before, line in zip(["", *lines], lines):
        if item := ITEM.fullmatch(line):
            yield f".TP\n\\fB{roff(item[1])}\\fR\n{roff(item[2] or '')}".rstrip()
        elif more := MORE.fullmatch(line):
            yield roff(more[1])
        elif line:
            yield roff(line) if before else ".PP\n" + roff(line)


def daemon_page(program: Path, version: str) -> str:
    _, usage, rest = help_of(program)
    body = [".SH SYNOPSIS\n.nf", *map(roff, usage), ".fi\n.SH OPTIONS", *described(rest)]
    return page(program.name, 8, version, body, "flurm(1), flurm.conf(5), slurm.conf(5)")


def commands(program: Path, *command: str) -> Iterator[str]:
    """One part for each command that does something, those of a group one after the other."""
    about, usage, rest = help_of(program, *command)
    if usage[0].endswith(" COMMAND"):
        for line in rest[:rest.index("Options:")]:
            if item := ITEM.fullmatch(line):
                yield from commands(program, *command, item[1])
        return
    yield f".SS {roff(usage[0].replace(' [OPTIONS]', ''))}\n{roff(about)}"
    yield from described([line for line in rest if line[:1] == " " and "-h,--help" not in line])


def tool_page(program: Path, version: str) -> str:
    body = [".SH SYNOPSIS\n\\fBflurm\\fR COMMAND [OPTIONS]\n.SH COMMANDS", *commands(program)]
    return page("flurm", 1, version, body, "flurmctld(8), flurmnd(8), flurmdbd(8), flurm.conf(5)")


def conf_page(docs: Path, version: str) -> str:
    _title, *paragraphs = (docs / "reference/flurm-conf.md").read_text().strip().split("\n\n")
    body = [".SH DESCRIPTION"]
    for paragraph in paragraphs:
        if paragraph.startswith("## "):
            body.append(".SH " + roff(paragraph[len("## "):].upper()))
            continue
        if not paragraph.startswith("|"):
            body.append(".PP\n" + prose(paragraph))
            continue
        for row in paragraph.split("\n")[2:]:
            key, variable, default, what = (prose(cell.strip()) for cell in row.strip("|").split("|"))
            body.append(f".TP\n{key}\n{what}.\nEnvironment variable: {variable}. Default: {default}.")
    return page("flurm.conf", 5, version, body, "flurmctld(8), flurmnd(8), slurm.conf(5)")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--programs", type=Path, required=True, help="directory of the built programs")
    parser.add_argument("--docs", type=Path, required=True, help="directory of the documentation")
    parser.add_argument("--version", required=True)
    parser.add_argument("--to", type=Path, required=True, help="directory to write to")
    options = parser.parse_args()
    pages = {"flurm.1": tool_page(options.programs / "flurm", options.version),
             "flurm.conf.5": conf_page(options.docs, options.version)}
    for daemon in ("flurmctld", "flurmnd", "flurmdbd"):
        pages[daemon + ".8"] = daemon_page(options.programs / daemon, options.version)
    options.to.mkdir(parents=True, exist_ok=True)
    for name, text in pages.items():
        (options.to / name).write_text(text)


if __name__ == "__main__":
    main()
