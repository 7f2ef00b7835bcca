"""Every setting, message, field and flag bit has a state in a support table, and the tests named there exist."""

import collections
import gzip
import pathlib
import re
import runpy
import unittest

from harness import runner
from harness.slurm_site import RELEASE, release_folder

ROOT = pathlib.Path(__file__).resolve().parents[3]
TOOL = runpy.run_path(str(ROOT / "tools/support_table.py"))
TABLES = TOOL["SETTINGS"], TOOL["REQUESTS"], TOOL["RESPONSES"]
SETTINGS, REQUESTS, RESPONSES = map(TOOL["entries"], TABLES)
PROTOCOL = ROOT / "docs/develop/protocol"
SOURCES = {"flurmctld": ("controller", "domain/translate"), "flurmnd": ("node",), "flurmdbd": ("accounting",)}
RECORDS = {"NODE": "NodeName", "DOWN NODE": "DownNodes", "NODESET": "NodeSet", "PARTITION": "PartitionName",
           "POWERACTION": "PowerAction"}


def documented(page):
    """Yields (record or key, name) for the keys of a manual page, and for the options of those that take a list."""
    for title, section in re.findall(r'(?ms)^\.SH "?([^"\n]*)(.*?)(?=^\.SH|\Z)', page):
        if re.match("EXAMPLE|FILE|PROLOG|FRONTEND", title):
            continue
        record, key, depth = RECORDS.get(title.removesuffix(" CONFIGURATION"), ""), "", 0
        for request, name in re.findall(r"(?m)^\.(RS|RE|SS|TP)\b.*(?:\n\\fB(?!SLURM_|NOTE)(\w+)(?![\w/ ]))?", section):
            if request != "TP":
                depth = {"RS": depth + 1, "RE": max(depth - 1, 0), "SS": 0}[request]
            elif name and (depth == 0 or name == "SlurmdPidFile"):  # 26.05 does not close the list before that key
                key, depth = name, 0
                yield "" if name == record else record, name
            elif name and not record and re.search("(Parameters|Params?|Flags)$", key):
                yield key, name


def messages_on(page):
    """Returns the structure of each message in the table of a protocol page; "" if it has none."""
    rows = re.findall(r"(?m)^\| \d+ \| (\w+) \|(.*)", (PROTOCOL / f"{page}.md").read_text())
    return {name: rest.split("|")[page == "messages"].strip() for name, rest in rows}


def fields_of(daemon, roots, not_needed):
    """Returns (daemon, structure, field) for these structures, and for those in their needed fields."""
    structures = dict(re.findall(r"(?m)^### (\w+)\n\n.*\n.*\n((?:\|.*\n)*)", (PROTOCOL / "messages.md").read_text()))
    del structures["Addr"], structures["Bits"]  # each encodes one value
    queue, found = list(roots), []
    while queue:
        structure = queue.pop(0)
        for field, kind in re.findall(r"(?m)^\| (\w*) \| ([^|]*)", structures.pop(structure, "")):
            if field:  # the list in a list message has no name
                found.append((daemon, structure, field))
            if (daemon, structure, field) not in not_needed:
                queue += re.findall(r"\w+", kind)
    return found


def flag_bits(header):
    """Returns the constants of a C header that are written as a single bit."""
    return re.findall(r"(?m)^(?:#define)?\s+([A-Z]\w+)[ \t=]+(?:SLURM_BIT|1 <<|0x0*[1248]0*\b)", header)


class Tables(unittest.TestCase):
    def test_rows(self):
        names = collections.Counter((row.file, row.within, row.name.lower()) for row in SETTINGS + REQUESTS)
        for counts in names, collections.Counter(row[:3] for row in RESPONSES):
            self.assertEqual([name for name, count in counts.items() if count > 1], [])
        self.assertNotIn("untested", {row.state for row in SETTINGS + REQUESTS})
        for row in SETTINGS + REQUESTS + RESPONSES:
            self.assertIn(row.state, TOOL["STATES"], row)
            self.assertTrue(row.detail.strip("-") or row.state not in ("supported", "not-needed", "critical"), row)
        for row in SETTINGS:
            self.assertTrue(not row.within or (row.file, "", row.within.lower()) in names, row)

    def test_named_tests_exist(self):
        files = [*ROOT.glob("tests/**/test_*.py"), *ROOT.glob("src/**/*_test.cpp")]
        for named in {row.detail for row in SETTINGS + REQUESTS + RESPONSES if row.state == "supported"}:
            file, case = named.split()
            if file == "test_changelog.py":
                path, _, name = case.partition(":")
                scenarios = ROOT / f"tests/e2e/compat/changelog/{path}.scenarios"
                self.assertTrue(f"@@ scenario {name}\n" in scenarios.read_text(), named)
                continue
            text = "".join(path.read_text() for path in files if path.name == file)
            with self.subTest(named):
                self.assertTrue(re.search(rf"(def|class) {case}\(|TEST\w*\(\w+,\s+{case}\)", text))

    def test_pages_are_current(self):
        for table in TABLES:
            self.assertTrue(table.page.read_text() == TOOL["page"](table), "run tools/support_table.py")


class Requests(unittest.TestCase):
    def test_rows_match_the_fields(self):
        listed = {row[:3] for row in REQUESTS if row.file != "flags"}
        not_needed = {row[:3] for row in REQUESTS if row.state == "not-needed"}
        fields = {each for daemon in SOURCES for each in fields_of(daemon, messages_on(daemon).values(), not_needed)}
        self.assertEqual(fields - listed, set(), "these fields have no row in src/slurm/wire/support.tsv")
        self.assertEqual(listed - fields, set(), "these rows name no field of a request")

    def test_missing_entries_say_what_happens(self):
        for row in REQUESTS:
            self.assertTrue(row.state != "missing" or row.detail.startswith(("refused", "warned")), row)

    def test_flag_bits_have_rows(self):
        headers = list(pathlib.Path(release_folder(RELEASE) + "/usr/include/slurm").glob("slurm*.h"))
        if not headers:
            self.skipTest("only the host's release is installed with headers" if release_folder(RELEASE) else
                          "needs the headers of libslurm-dev")
        prefixes = tuple(row.within.removesuffix("*") for row in REQUESTS if row.within.endswith("*"))
        bits = {name for path in headers for name in flag_bits(path.read_text()) if name.startswith(prefixes)}
        self.assertGreater(len(bits), 150)
        self.assertEqual(bits - {row.name for row in REQUESTS}, set())


class Responses(unittest.TestCase):
    messages = [row for row in RESPONSES if row.within == "messages"]

    def test_every_message_is_handled_or_has_a_row(self):
        known = set(re.findall(r"(?m)^X\(\d+, (\w+)", (ROOT / "src/slurm/wire/msg_type.def").read_text()))
        listed = {row.name for row in self.messages}
        self.assertEqual(known - listed - {name for daemon in SOURCES for name in messages_on(daemon)}, set())
        self.assertEqual(listed - known, set())

    def test_messages_in_the_sources_have_rows(self):
        for daemon, directories in SOURCES.items():
            paths = [path for each in directories for path in (ROOT / "src" / each).rglob("*.?pp")]
            code = "".join(path.read_text() for path in paths if "test" not in path.name)
            named = set(re.findall(r"\w+", re.sub("//.*", "", code))) & messages_on("messages").keys()
            listed = {row.name for row in self.messages if row.file == daemon}
            self.assertEqual(named - listed - messages_on(daemon).keys(), set(), daemon)

    def test_rows_match_the_fields(self):
        """A section with the row * stands for a request in which the daemon is an ordinary client."""
        structures = messages_on("messages")
        empty = {row[:3] for row in RESPONSES if row.state in ("not-needed", "missing")}
        sent = {(row.file, structures.get(row.name), row.name) for row in self.messages if row[:3] not in empty}
        as_client = {row[:2] for row in RESPONSES if row.name == "*"}
        for daemon, structure, name in sent:
            self.assertFalse((daemon, structure) in as_client and re.match("RESPONSE|DBD_GOT", name), name)
        roots = {each[:2] for each in sent} - as_client
        fields = {each for daemon in SOURCES
                  for each in fields_of(daemon, [name for owner, name in roots if owner == daemon], empty)}
        listed = {row[:3] for row in RESPONSES if row.within != "messages" and row.name != "*"}
        self.assertEqual(fields - listed, set(), "these fields have no row in src/slurm/wire/responses.tsv")
        self.assertEqual(listed - fields, set(), "these rows name no field of a message that is sent")

    def test_missing_entries_say_what_happens(self):
        self.assertEqual([row for row in RESPONSES if row.state == "missing" and row.detail == "-"], [])


class Settings(unittest.TestCase):
    def test_options_that_are_parsed_have_rows(self):
        parsed = re.findall(r'\{"(\w+)", &', (ROOT / "src/domain/conf/options.cpp").read_text())
        listed = {row.name.lower() for row in SETTINGS if row.within}
        self.assertEqual({name.lower() for name in parsed} - listed, set())

    def test_manual_pages_are_covered(self):
        pages = pathlib.Path(release_folder(RELEASE) + "/usr/share/man/man5")
        if not (pages / "slurm.conf.5.gz").exists():
            self.skipTest("this host does not install manual pages")
        known = {(row.file, row.within.lower(), row.name.lower()) for row in SETTINGS}
        known |= {(row.file, "", row.name) for row in SETTINGS if row.file.endswith(".yaml")}
        found = [(file, *each) for file in {row.file for row in SETTINGS} for path in pages.glob(file + ".5.gz")
                 for each in documented(gzip.decompress(path.read_bytes()).decode())]
        self.assertGreater(len(found), 500)
        self.assertEqual([each for each in found if tuple(map(str.lower, each)) not in known], [])


if __name__ == "__main__":
    runner.main()
