"""Nodes that prove written Brains, and a client's `cerberus serve` with its callers, on Linux."""

import json
import secrets
import subprocess
import time
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path
from typing import NamedTuple

from daemons import PATIENCE, Daemon, wait_for
from formulas import ROOT, Formula, Row

SCORE = "/cerberus.score.v1.ScoreService/Score"


class Provers:
    """A cluster with a proving setup, whose operator can admit clients."""

    def __init__(
        self, stack: ExitStack, directory: Path, program: Path, size: int, flags: Sequence[str] = ()
    ) -> None:
        """Start the nodes. Each keeps its data below the directory that is named after it."""
        self.stack = stack
        self.directory = directory
        self.program = str(program.resolve())
        self.nodes = [Daemon(stack, directory, f"node{i}") for i in range(1, size + 1)]
        self.urls = ",".join(f"https://{node.address}" for node in self.nodes)

        self.run("cluster", "init", "founding")
        shared = ["--setup-dir=founding/setup", f"--admins={self.run('role', 'whoami').strip()}"]
        if size > 1:
            peers = ",".join(node.address for node in self.nodes)
            shared += [
                f"--expect={size}",
                f"--join={peers}",
                "--token-file=founding/founding.token",
            ]

        for node in self.nodes:
            node.command = [self.program, "node", f"--data-dir={node.name}/data", *shared, *flags]
            node.command += [f"--listen={node.address}", f"--home={node.name}-home"]
            node.start()
        for node in self.nodes:
            node.wait_until_ready("/readyz")

        wait_for("the setup", self._setup)
        self.run("setup", "trust", self._setup())

    def _setup(self) -> str:
        return str(json.loads(self.run("status", "--json")).get("setup", ""))

    def command(self, *arguments: str, home: str = "operator") -> list[str]:
        """Return the command line for the identity in a home."""
        return [self.program, *arguments, f"--node={self.urls}", f"--home={self.directory / home}"]

    def run(self, *arguments: str, home: str = "operator") -> str:
        """Run a command, and return its output."""
        command = self.command(*arguments, home=home)
        done = subprocess.run(command, cwd=self.directory, capture_output=True, timeout=PATIENCE)
        if done.returncode:
            raise RuntimeError(f"cerberus {' '.join(arguments)}: {done.stderr.decode()}")
        return done.stdout.decode()

    def register(self, formula: Formula) -> None:
        """Build a Brain, and activate it."""
        module = f"{formula.name}.wasm"
        self.run("brain", "build", str(ROOT / formula.directory), "-o", module)
        self.run("brain", "register", module, "--activate")

    def admit(self, home: str) -> None:
        """Make the identity in a home a client that trusts the setup."""
        self.run("role", "grant", self.run("role", "whoami", home=home).strip(), "client")
        self.run("setup", "trust", self._setup(), home=home)

    def leader(self) -> Daemon:
        """Return the node that leads."""
        return max(self.nodes, key=lambda node: node.metric("cerberus_raft_leads"))

    def cpu_seconds(self) -> float:
        """Return the CPU time of all nodes."""
        return sum(node.cpu_seconds() for node in self.nodes)

    def proofs(self) -> int:
        """Return the number of finished proofs."""
        return int(sum(n.metric('cerberus_proofs_total.*"(?:done|lost)"') for n in self.nodes))

    def wait_until_idle(self) -> None:
        """Wait for the end of all runs, proofs and verdicts."""
        while True:
            before = self.cpu_seconds()
            time.sleep(1)
            if self.cpu_seconds() - before < 0.1 * len(self.nodes):
                return


class Call(NamedTuple):
    """The outcome of a call. The status is 0 if its caller hung up."""

    status: int
    start: float
    end: float
    # The largest error as a share of the stated one, or the text of a refusal.
    error: float = 0
    message: str = ""


class Server(Daemon):
    """A `cerberus serve` of one Brain."""

    def __init__(self, provers: Provers, home: str, formula: Formula, *flags: str) -> None:
        """Start the server, and wait until it is ready."""
        super().__init__(provers.stack, provers.directory, f"serve-{home}", tls=False)
        self.formula = formula

        key = secrets.token_hex(16)
        self.variables = {"CERBERUS_API_KEY": key}
        self._headers = {"Authorization": f"Bearer {key}", "Content-Type": "application/json"}

        arguments = ["serve", formula.name, f"--listen={self.address}", *flags]
        self.command = provers.command(*arguments, home=home)
        self.start()
        self.wait_until_ready("/readyz")

    def score(self, rows: list[Row], patience: float = PATIENCE) -> Call:
        """Ask about rows, and check their answers. The caller states no deadline."""
        start = time.monotonic()
        body = json.dumps({"rows": rows}).encode()
        status, text = self.request(SCORE, body, self._headers, patience)
        end = time.monotonic()
        if status != 200:
            return Call(status, start, end, message=text)

        number = self.formula.number
        error = max(
            self.formula.check(row, result["scores"][number], result["statedErrors"][number])
            for row, result in zip(rows, json.loads(text)["results"], strict=True)
        )
        return Call(status, start, end, error)


def at_rate(rate: float, count: int, call: Callable[[], Call]) -> list[Call]:
    """Start calls at a fixed rate, whether or not earlier ones have ended."""
    start = time.monotonic()
    futures = []
    with ThreadPoolExecutor(count) as pool:
        for i in range(count):
            time.sleep(max(0, start + i / rate - time.monotonic()))
            futures.append(pool.submit(call))
    return [future.result() for future in futures]


def in_turns(server: Server, callers: int, go_on: Callable[[], bool]) -> list[Call]:
    """Have callers ask one row after the other, and pause for a second after a refusal."""

    def ask(seed: int) -> list[Call]:
        calls = []
        for row in server.formula.rows(1000, seed):
            if not go_on():
                break

            calls.append(server.score([row]))
            if calls[-1].status != 200:
                time.sleep(1)
        return calls

    with ThreadPoolExecutor(callers) as pool:
        return [call for calls in pool.map(ask, range(callers)) for call in calls]
