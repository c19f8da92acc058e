"""The example of the package's README runs once it is installed with the extra "export"."""

import sys

from support import Case, blocks


class ReadmeTest(Case):
    """The example runs in an empty directory."""

    def test_readme(self):
        """It prints the last line that follows it."""
        [(source, output)] = blocks("python/README.md", "python")
        got = self.execute(sys.executable, "-c", source)
        self.assertEqual(got.splitlines()[-1], output.splitlines()[-1])
