"""Tests of the site's tools. `make docs` runs them."""

import tempfile
import unittest
from pathlib import Path

import build
import python_api


class SiteTest(unittest.TestCase):
    def test_broken_links(self):
        site = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (site / "b.html").write_text('<h1 id="there"></h1>')
        (site / "a.html").write_text(
            '<a href="b.html#there"></a><a href="https://example.org/none"></a>'
            '<a href="b.html#gone"></a><a href="c.html"></a><img src="d.svg">'
        )
        self.assertEqual(
            build.broken_links(site),
            [f"a.html: broken link {url}" for url in ("b.html#gone", "c.html", "d.svg")],
        )

    def test_python_reference_is_current(self):
        page = (build.DOCS / "reference/python-api.md").read_text("utf-8")
        self.assertTrue(page == python_api.page(), "run `make golden` to update python-api.md")
