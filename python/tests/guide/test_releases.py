"""The Python examples of each release print with today's package what that release showed."""

import os
import subprocess
import sys
from unittest import mock

from test_examples import check_guide

from support import ROOT, Case, blocks, shared_node

# The examples of 0.2.0 and 0.3.0 leave a model, its rows and its registration to the reader.
MODEL = """
from sklearn.datasets import load_wine
from sklearn.linear_model import RidgeClassifier
X, y = load_wine(return_X_y=True, as_frame=True)
model, df = RidgeClassifier().fit(X, y), X[:2]
"""
REGISTER = """
import cerberus_host
cerberus_host.Client().register(cerberus_host.export(model, X, y, "heart"))
"""


def released(commit, path):
    """Return a file of a release, or an empty string if it had none."""
    command = ["git", "-C", ROOT, "show", f"{commit}:{path}"]
    return subprocess.run(command, capture_output=True, encoding="utf-8", check=False).stdout


class ReleaseTest(Case):
    """The releases are those whose API is recorded. They need the repository's history."""

    def test_examples(self):
        """Each release's examples run in a directory of their own."""
        base = self.directory
        for commit in sorted(path.stem for path in ROOT.glob("api/*.zip")):
            self.assertTrue(released(commit, "go.mod"), "run git fetch --unshallow")
            self.directory = base / commit
            self.directory.mkdir()
            with self.subTest(commit):
                self.check_release(commit)

    def check_release(self, commit):
        """Run the examples of the two READMEs, and those of the guide."""
        # The README of 0.3.0 expects `cerberus dev` to be running.
        default = {"CERBERUS_NODE": shared_node().url, "CERBERUS_HOME": str(shared_node().home)}
        for page in ("README.md", "python/README.md"):
            for source, want in blocks(page, "python", released(commit, page)):
                prelude = MODEL + REGISTER * ('model("heart")' in source)
                with mock.patch.dict(os.environ, default):
                    got = self.execute(sys.executable, "-c", prelude + source)
                if want:
                    self.assertEqual(got.splitlines()[-1], want.splitlines()[-1], source)
        if guide := released(commit, "docs/PYTHON.md"):
            check_guide(self, guide, released(commit, "python/examples/langchain_retriever.py"))
