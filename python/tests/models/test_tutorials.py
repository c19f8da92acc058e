"""The tutorials of the manual run as they are written, and print the lines that they show."""

import contextlib
import json
import os
import re
import shlex
import socket
import subprocess
import sys
from pathlib import Path

from support import PATIENCE, ROOT, Case

BLOCK = re.compile(r"^```(sh|console|python)\n(.*?)^```\n(?:\n```text\n(.*?)^```\n)?", re.M | re.S)
STOP_JOBS_AT_EXIT = "trap 'kill $(jobs -p) 2>/dev/null || true; wait' EXIT"


def steps(text):
    """Yield the party, the command and the expected lines of each example."""
    for language, body, output in BLOCK.findall(text):
        party = match[1] if (match := re.match(r"# (\w+)\n", body)) else ""
        lines = body.splitlines()[bool(party) :]
        if language == "python":
            yield party, shlex.join([sys.executable, "-c", body]), output.splitlines()
        elif language == "sh":
            yield party, "\n".join(lines), output.splitlines()
        else:
            commands = [line[2:] for line in lines if line.startswith("$ ")]
            yield party, "\n".join(commands), [line for line in lines if line[:2] != "$ "]


def commands_of(page: str) -> list[str]:
    """Return the commands of cerberus that a page's examples run, in order."""
    script = "\n".join(command for _, command, _ in steps(page))
    return re.findall(r"cerberus ([a-z]+(?: [a-z]+)?)", script)


def with_free_ports(text: str) -> str:
    """Replace each of the tutorials' ports with a different free one."""
    port = re.compile(r"\b74\d\d\b")
    with contextlib.ExitStack() as stack:
        listeners = {
            number: stack.enter_context(socket.create_server(("127.0.0.1", 0)))
            for number in set(port.findall(text))
        }
        return port.sub(lambda match: str(listeners[match[0]].getsockname()[1]), text)


class Tutorial(Case):
    """Tutorials run in order, in one directory. "…" in an expected line matches any text."""

    def setUp(self):
        """Replace the tutorials' port with a free one."""
        super().setUp()
        with socket.create_server(("127.0.0.1", 0)) as listener:
            self.address = f"127.0.0.1:{listener.getsockname()[1]}"
        self.node = None
        self.addCleanup(self.stop_node)
        self.environment = os.environ | {
            "PATH": f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}",
            "CERBERUS_NODE": f"http://{self.address}",
        }

    def stop_node(self):
        """Stop the node that a tutorial has left running."""
        if self.node:
            self.node.terminate()
            self.node.wait()

    def shell(self, party, command):
        """Return the arguments that run a command in a party's terminal."""
        home = self.directory / f"{party or 'default'}-home"
        return {
            # The file "variables" carries a terminal's variables from one command to the next.
            "args": ["bash", "-ec", f"touch variables; . ./variables\n{command}"],
            "env": self.environment | {"CERBERUS_HOME": str(home)},
            "cwd": self.directory,
            "text": True,
        }

    def follow(self, page):
        """Run the examples of a page."""
        text = (ROOT / "docs" / page).read_text(encoding="utf-8")
        text = re.sub(r"(0\.0\.0\.0|lab\.example\.com):7411", self.address, text)
        for party, command, expected in steps(text):
            if command.startswith(("cerberus dev", "cerberus node")):
                self.stop_node()
                command = command.replace("cerberus dev", f"cerberus dev --listen {self.address}")
                self.node = subprocess.Popen(
                    **self.shell(party, f"exec {command} 2>node.log"), stdout=subprocess.PIPE
                )
                self.addCleanup(self.node.stdout.close)
                self.assertIn("listens on", self.node.stdout.readline())
                continue
            save = "\ndeclare -p CERBERUS_NODE LAB CLINIC >variables 2>/dev/null || true"
            done = subprocess.run(
                **self.shell(party, command + save),
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                check=False,
            )
            self.assertEqual(done.returncode, 0, f"{page}: {command}\n{done.stdout}")
            self.assert_lines(done.stdout, expected, f"{page}: {command}")

    def assert_lines(self, output, expected, message):
        """Check that the output has each of the expected lines."""
        for line in expected:
            pattern = ".*".join(map(re.escape, line.split("…")))
            self.assertRegex(output, f"(?m)^{pattern}$", message)


class TutorialTest(Tutorial):
    """The tutorials for a newcomer."""

    def test_tutorials(self) -> None:
        """The tutorial that needs Python runs; the tests of cmd/cerberus follow the first three."""
        self.follow("start/secret-model.md")


class QuotesTest(Tutorial):
    """The pages of the vendor and the buyer share one shell, because they start jobs."""

    def test_tutorials(self) -> None:
        """Five commands of the vendor and two of the buyer give the tariff's premium."""
        pages = [
            (ROOT / "docs/start" / page).read_text(encoding="utf-8")
            for page in ("sell-quotes.md", "live-quotes.md")
        ]
        self.assertEqual(
            [commands_of(page) for page in pages],
            [
                # The vendor's page runs whoami for a reader who also plays the buyer.
                [
                    "brain import",
                    "cluster init",
                    "node",
                    "seal publish",
                    "role whoami",
                    "seal sell",
                ],
                ["role whoami", "serve"],
            ],
        )

        del self.environment["CERBERUS_NODE"]
        _, commands, outputs = zip(*steps(with_free_ports("".join(pages))), strict=True)
        shell = self.shell("", "\n".join([STOP_JOBS_AT_EXIT, *commands]))
        shell["args"] = ["timeout", str(3 * PATIENCE), *shell["args"]]

        done = subprocess.run(**shell, capture_output=True, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        for expected in outputs:
            self.assert_lines(done.stdout, expected, done.stderr)

        replies = re.findall(r'^\{"results".*', done.stdout, re.M)
        self.assertEqual(len(replies), 2, done.stdout)
        for reply in replies:
            [result] = json.loads(reply)["results"]
            error = abs(result["scores"]["premium"] - 900)
            self.assertLessEqual(error, result["statedErrors"]["premium"])
