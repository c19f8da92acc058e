"""The tutorials of the manual run as they are written, and print the lines that they show."""

import os
import re
import shlex
import socket
import subprocess
import sys
from pathlib import Path

from support import ROOT, Case

BLOCK = re.compile(r"^```(sh|console|python)\n(.*?)^```\n(?:\n```text\n(.*?)^```\n)?", re.M | re.S)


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

    def test_tutorials(self):
        """The last tutorial leaves the exchange of addresses to the reader."""
        self.follow("start/first-prediction.md")
        self.follow("start/secret-model.md")
        whoami = "cerberus role whoami"
        with (self.directory / "variables").open("a") as variables:
            for party in ("lab", "clinic"):
                address = subprocess.check_output(**self.shell(party, whoami)).strip()
                variables.write(f"{party.upper()}={address}\n")
        self.follow("start/two-machines.md")
