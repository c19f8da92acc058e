"""The tutorial with three nodes and two scoring servers runs as it is written."""

import contextlib
import json
import re
import socket
import subprocess

from test_tutorials import Tutorial, steps

from support import ROOT

STOP_JOBS_AT_EXIT = "trap 'kill $(jobs -p) 2>/dev/null || true; wait' EXIT"
AWAIT_NODES = """timeout 300 sh -c '
for i in 1 2 3; do until grep -qs "listens on http:" node$i.log; do sleep 0.1; done; done'"""


def with_free_ports(text):
    """Replace each of the tutorial's ports with a different free one."""
    port = re.compile(r"\b74\d\d\b")
    with contextlib.ExitStack() as stack:
        listeners = {
            number: stack.enter_context(socket.create_server(("127.0.0.1", 0)))
            for number in set(port.findall(text))
        }
        return port.sub(lambda match: str(listeners[match[0]].getsockname()[1]), text)


class LiveQuotesTest(Tutorial):
    """The examples share one shell, because they define functions and start jobs."""

    def test_tutorial(self):
        """All three quotes have the tariff's premium."""
        text = (ROOT / "docs/start/live-quotes.md").read_text(encoding="utf-8")
        _, commands, outputs = zip(*steps(with_free_ports(text)), strict=True)
        script = "\n".join([STOP_JOBS_AT_EXIT, commands[0], AWAIT_NODES, *commands[1:]])

        done = subprocess.run(**self.shell("", script), capture_output=True, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        for expected in outputs:
            self.assert_lines(done.stdout, expected, done.stderr)

        replies = re.findall(r'^\{"results".*', done.stdout, re.M)
        self.assertEqual(len(replies), 3, done.stdout)
        for reply in replies:
            [result] = json.loads(reply)["results"]
            error = abs(result["scores"]["premium"] - 900)
            self.assertLessEqual(error, result["statedErrors"]["premium"])
