"""The node that the tests share, and ways to observe processes."""

import functools
import re
import socket
import subprocess
import sys
import tempfile
import textwrap
import time
import unittest
import warnings
from pathlib import Path

import cerberus_host as cerberus

ROOT = Path(__file__).resolve().parents[3]
TINY_CHAT = ROOT / "cmd/internal/language/convert/testdata/qwen2"
JOY = "a joy from start to end"

# Seconds after which a wait counts as hung.
PATIENCE = 120


@functools.cache
def shared_node():
    """Return a node with the shipped Brains and the chat model qwen2. It stops at exit."""
    return cerberus.LocalNode(proofs=False, models=[TINY_CHAT])


@functools.cache
def shared_client():
    """Return a client of the shared node, which has its Brains open after their first use."""
    return shared_node().client()


def blocks(page, language, text=None):
    """Return a page's examples, each with the output that the page shows for it, or None."""
    pattern = rf"^```{language}\n(.*?)^```\n(?:\n```text\n(.*?)^```\n)?"
    text = (ROOT / page).read_text(encoding="utf-8") if text is None else text
    return [match.groups() for match in re.finditer(pattern, text, re.DOTALL | re.MULTILINE)]


def write_handbook(directory):
    """Write the documents of a small library."""
    directory.mkdir()
    (directory / "travel.md").write_text("# Travel\n\nThe head of department approves travel.\n")
    (directory / "leave.md").write_text("# Leave\n\nEmployees have thirty days of holiday.\n")
    return directory


def publish_handbook(node, directory):
    """Publish the library "handbook"."""
    file, documents = directory / "handbook.library", write_handbook(directory / "handbook")
    node.run("library", "build", documents, "--encoder=builtin", "--out", file)
    node.run("library", "publish", file)


def process_of(client):
    """Return the running child of a client."""
    return client._session().pipe().child.process


def is_running(pid):
    """Report whether a process exists and is no zombie."""
    if Path("/proc/self").exists():
        try:
            return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] != "Z"
        except OSError:
            return False
    state = subprocess.run(["ps", "-o", "stat=", "-p", str(pid)], capture_output=True, check=False)
    return state.stdout.strip()[:1] not in (b"", b"Z")


class Case(unittest.TestCase):
    """A test with a directory of its own."""

    def setUp(self):
        """Create the directory. Many tests ask about patients of whom little is known."""
        self.enterContext(warnings.catch_warnings())
        warnings.filterwarnings("ignore", "the table has no column for")
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def execute(self, *command):
        """Run a command in the directory, and return its output."""
        done = subprocess.run(
            command, cwd=self.directory, capture_output=True, text=True, check=False
        )
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def raises(self, kind, code, call, *arguments, **options):
        """Check the class and the code of a call's error, and return the error."""
        with self.assertRaises(kind) as caught:
            call(*arguments, **options)
        self.assertEqual(caught.exception.code, code, caught.exception)
        return caught.exception

    def silent_node(self):
        """Return a socket that never answers, and its URL. Accepting shows that a call is open."""
        listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        listener.settimeout(PATIENCE)
        return listener, f"http://127.0.0.1:{listener.getsockname()[1]}"

    def script(self, source, *arguments):
        """Start a Python program in its own process group, as a shell does."""
        prelude = "import os, sys\nimport cerberus_host as cerberus\n"
        process = subprocess.Popen(
            [sys.executable, "-u", "-c", prelude + textwrap.dedent(source), *arguments],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
            cwd=self.directory,
            start_new_session=True,
        )
        self.enterContext(process)
        self.addCleanup(process.kill)
        return process

    def assert_ends(self, pid):
        """Wait until a process has ended."""
        deadline = time.monotonic() + PATIENCE
        while is_running(pid):
            self.assertLess(time.monotonic(), deadline, f"process {pid} is left behind")
            time.sleep(0.01)
