"""Every setting has a state in src/domain/conf/support.tsv, and the tests that it names exist."""

import gzip
import pathlib
import re
import runpy
import unittest

from harness import runner
from harness.slurm_site import RELEASE, release_folder

ROOT = pathlib.Path(__file__).resolve().parents[3]
TOOL = runpy.run_path(str(ROOT / "tools/support_table.py"))
ROWS = TOOL["read_rows"]()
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


class SupportTable(unittest.TestCase):
    def test_rows(self):
        names = [(row.file, row.within, row.name.lower()) for row in ROWS]
        for row, name in zip(ROWS, names):
            self.assertEqual(names.count(name), 1, row)
            self.assertIn(row.state, TOOL["STATES"], row)
            self.assertTrue(row.detail.strip("-") or row.state not in ("supported", "not-needed", "critical"), row)
            self.assertTrue(not row.within or (row.file, "", row.within.lower()) in names, row)

    def test_named_tests_exist(self):
        files = [*ROOT.glob("tests/**/test_*.py"), *ROOT.glob("src/**/*_test.cpp")]
        for named in {row.detail for row in ROWS if row.state == "supported"}:
            file, case = named.split()
            text = "".join(path.read_text() for path in files if path.name == file)
            with self.subTest(named):
                self.assertTrue(re.search(rf"(def|class) {case}\(|TEST\w*\(\w+,\s+{case}\)", text))

    def test_options_that_are_parsed_have_rows(self):
        parsed = re.findall(r'\{"(\w+)", &', (ROOT / "src/domain/conf/options.cpp").read_text())
        self.assertEqual({name.lower() for name in parsed} - {row.name.lower() for row in ROWS if row.within}, set())

    def test_page_is_current(self):
        self.assertTrue(TOOL["PAGE"].read_text() == TOOL["page"](ROWS), "run tools/support_table.py")

    def test_manual_pages_are_covered(self):
        pages = pathlib.Path(release_folder(RELEASE) + "/usr/share/man/man5")
        if not (pages / "slurm.conf.5.gz").exists():
            self.skipTest("this host does not install manual pages")
        known = {(row.file, row.within.lower(), row.name.lower()) for row in ROWS}
        known |= {(row.file, "", row.name) for row in ROWS if row.file.endswith(".yaml")}
        found = [(file, *each) for file in {row.file for row in ROWS} for path in pages.glob(file + ".5.gz")
                 for each in documented(gzip.decompress(path.read_bytes()).decode())]
        self.assertGreater(len(found), 500)
        self.assertEqual([each for each in found if tuple(map(str.lower, each)) not in known], [])


if __name__ == "__main__":
    runner.main()
