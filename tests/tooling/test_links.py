"""Links between the pages of the manual, and the paths of pages named in other files, lead somewhere."""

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
        listed = {target for _, target, _ in links(index)}
        self.assertEqual(set(ROOT.glob("docs/**/*.md")) - listed, {index})


if __name__ == "__main__":
    unittest.main()
