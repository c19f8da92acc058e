"""The example of the project's README runs with the installed package and its extra "export"."""

import sys

from support import Case, blocks


class ReadmeTest(Case):
    """The example runs in an empty directory."""

    def test_readme(self):
        """It prints the line that follows it."""
        [(source, output)] = blocks("README.md", "python")
        got = self.execute(sys.executable, "-c", source)
        self.assertEqual(got.splitlines()[-1], output.splitlines()[-1])
