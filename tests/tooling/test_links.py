"""Links between the manual's pages, the paths of pages in other files, and the tests of advisories lead somewhere."""

import os
import re
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


def files(root):
    for directory, below, names in os.walk(root):
        below[:] = set(below) - {".git", "build", "node_modules", "__pycache__", ".mypy_cache"}
        yield from (Path(directory, name) for name in names)


def prose(page):
    return re.sub(r"(?ms)^ *```.*?^ *```", "", page.read_text())


def anchors(page):
    headings = re.findall(r"(?m)^#+ (.*)", prose(page))
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}


def links(page):
    """The local ones, as (link, file, anchor)."""
    for link in re.findall(r"\]\((?!\w+:)([^)\s]+)\)", re.sub(r"`[^`\n]*`", "", prose(page))):
        path, _, anchor = link.partition("#")
        yield link, (page.parent / path).resolve() if path else page, anchor


def broken_links(root):
    return [f"{page.relative_to(root)}: {link}" for page in files(root) if page.suffix == ".md"
            for link, target, anchor in links(page) if not target.exists() or anchor and anchor not in anchors(target)]


def has_test(path, name):
    """`name` is a method, or a Suite.case of GoogleTest."""
    declaration = f"def {name}(" if path.suffix == ".py" else f"({name.replace('.', ', ')}) {{"
    return path.is_file() and declaration in path.read_text()


def unproven_advisories(text):
    """The CVEs whose last column is not a list of existing tests. One that does not apply needs none."""
    unproven = []
    for row in re.findall(r"(?m)^\| (CVE-.*)\|$", text):
        cve, _, verdict, _, cell = (each.strip() for each in row.split("|"))
        tests = [re.fullmatch(r"`(\S+)` `(\S+)`", each) for each in cell.split("; ")]
        if (cell or verdict != "does not apply") and not all(
                test and has_test(ROOT / test[1], test[2]) for test in tests):
            unproven.append(cve)
    return unproven


class Links(unittest.TestCase):
    maxDiff = None

    def test_planted_links_are_found(self):
        with tempfile.TemporaryDirectory() as root:
            Path(root, "a.md").write_text("# The `x.conf` file\n[1](a.md#the-xconf-file) [2](b.md) [3](#other)\n")
            self.assertEqual(broken_links(Path(root)), ["a.md: b.md", "a.md: #other"])

    def test_links(self):
        self.assertEqual(broken_links(ROOT), [])

    def test_paths_of_pages(self):
        named = {(str(file), path) for file in files(ROOT)
                 for path in re.findall(r"\bdocs/[\w/-]+\.md", file.read_text(errors="replace"))}
        self.assertTrue(named)
        self.assertEqual([(file, path) for file, path in named if not (ROOT / path).exists()], [])

    def test_the_index_lists_every_page(self):
        index = ROOT / "docs/README.md"
        listed = {target for each in (index, ROOT / "docs/develop/README.md") for _, target, _ in links(each)}
        self.assertEqual(set(ROOT.glob("docs/**/*.md")) - listed, set())

    def test_planted_advisories_are_found(self):
        here = "`tests/tooling/test_links.py`"
        cells = (f"{here} `test_links`", f"{here} `test_links`; {here} `test_link`", "`none.py` `test_links`", here, "")
        text = "".join(f"| CVE-{number} | a | not affected | b | {cell} |\n" for number, cell in enumerate(cells))
        self.assertEqual(unproven_advisories(text), ["CVE-1", "CVE-2", "CVE-3", "CVE-4"])

    def test_the_tests_of_advisories_exist(self):
        text = (ROOT / "docs/reference/advisories.md").read_text()
        self.assertEqual(unproven_advisories(text), [])
        self.assertIn(f"the {text.count('| CVE-')} advisories", text)


if __name__ == "__main__":
    unittest.main()
