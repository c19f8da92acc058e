"""A vendor's node and a buyer's `cerberus serve`, with their CPU time and memory, on Linux."""

import gzip
import http.client
import json
import os
import re
import secrets
import shutil
import subprocess
import tempfile
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import ExitStack, closing
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from daemons import cpu_seconds
from throttle import Link, throttle

QUOTA = 1_000_000

# With this flag, the callers of a server share keys and blocks.
SHARED_KEYS = "--confidential-results"


class Process:
    """A command of cerberus, which runs until a stack is closed."""

    def __init__(self, stack: ExitStack, command: list[str], **variables: str) -> None:
        pipe = subprocess.PIPE
        environment = os.environ | variables
        self.child = subprocess.Popen(command, env=environment, stdin=pipe, stdout=pipe, text=True)
        stack.enter_context(self.child)
        stack.callback(self.child.terminate)

    def read_url(self) -> str:
        """Wait until the command is ready, and return the URL that it prints."""
        for line in self.child.stdout or ():
            match = re.search(r"https?://127\.0\.0\.1:\d+", line)
            if match:
                return match[0]
        raise RuntimeError(f"{self.child.args!r} ended before it was ready")

    def cpu_seconds(self) -> float:
        """Return the user and system time so far."""
        return cpu_seconds(self.child.pid)

    def wait_until_idle(self) -> None:
        """Wait for the end of background work, such as compiling or making keys."""
        while True:
            before = self.cpu_seconds()
            time.sleep(0.25)
            if self.cpu_seconds() - before < 0.015:
                return


class Vendor(Process):
    """A node that is the only member of one seal."""

    def __init__(self, stack: ExitStack, program: str, module: Path, *flags: str) -> None:
        self.program = program
        self.model = module.stem
        self.home = stack.enter_context(tempfile.TemporaryDirectory())

        command = [program, "dev", "--attached", "--listen=127.0.0.1:0", "--log-level=error"]
        command += [f"--home={self.home}", "--setup-dir=", *flags]
        command.append(f"--brains={one_brain(Path(self.home))}")
        super().__init__(stack, command)
        self.url = self.read_url()
        self.run(self.home, "seal", "publish", str(module))

    def command(self, home: str, *arguments: str) -> list[str]:
        """Return a command that addresses this node with the identity in a home."""
        return [self.program, *arguments, f"--node={self.url}", f"--home={home}", "--quiet"]

    def run(self, home: str, *arguments: str) -> str:
        """Run such a command, and return its output."""
        return subprocess.check_output(self.command(home, *arguments), text=True)

    def address(self, home: str) -> str:
        """Return the address of the identity in a home."""
        return str(json.loads(self.run(home, "role", "whoami", "--json"))["address"])

    def sell(self) -> str:
        """Give a new buyer a quota, and return its home."""
        home = tempfile.mkdtemp(dir=self.home)
        address = self.address(home)
        self.run(self.home, "seal", "sell", self.model, address, str(QUOTA), "--allow-copy")
        return home


class Buyer(Process):
    """A `cerberus serve` that asks a vendor directly, or over a link with a limited rate."""

    def __init__(
        self,
        stack: ExitStack,
        vendor: Vendor,
        home: str,
        bits_per_second: float = 0,
        flags: Sequence[str] = (),
    ) -> None:
        self.vendor = vendor
        self.link: Link | None = None
        node = vendor.url
        if bits_per_second:
            host, port = node.rsplit(":", 1)
            self.link = stack.enter_context(throttle(int(port), bits_per_second))
            node = f"{host}:{self.link.server_address[1]}"

        self._key = secrets.token_hex(16)
        command = [vendor.program, "serve", vendor.model, "--listen=127.0.0.1:0", "--quiet"]
        command += [f"--node={node}", f"--home={home}", *flags]
        super().__init__(stack, command, CERBERUS_API_KEY=self._key)
        self._address = urlsplit(self.read_url()).netloc

    def score(self, rows: list[dict[str, float]]) -> tuple[Any, set[str]]:
        """Return the results and the protocols of one call, on a new connection."""
        body = json.dumps({"rows": rows}).encode()
        headers = {"Authorization": f"Bearer {self._key}", "Content-Type": "application/json"}
        with closing(http.client.HTTPConnection(self._address)) as connection:
            connection.request("POST", "/cerberus.score.v1.ScoreService/Score", body, headers)
            response = connection.getresponse()
            reply = json.load(response)

        if not all("scores" in result for result in reply.get("results", [{}])):
            raise RuntimeError(f"a row has no score: {reply}")
        return reply["results"], set(response.getheader("Cerberus-Protocol", "ckks").split(", "))

    def traffic(self) -> int:
        """Return the bytes so far on the link, or without one on loopback."""
        return self.link.up.bytes + self.link.down.bytes if self.link else loopback_bytes()


def one_brain(parent: Path) -> Path:
    """Return a new directory with one shipped Brain, so that a node need not compile them all."""
    source = Path(__file__).resolve().parents[2] / "plugins" / "digits"
    directory = Path(tempfile.mkdtemp(dir=parent))

    module = gzip.decompress((source / "module.wasm.gz").read_bytes())
    (directory / "digits.wasm").write_bytes(module)
    shutil.copy(source / "model.bin", directory / "digits.model")
    return directory


def peak_bytes(pid: int) -> int:
    """Return the largest resident memory of a process so far, or 0 if it has ended."""
    match = re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{pid}/status").read_text())
    return 1024 * int(match[1]) if match else 0


def run_to_end(command: list[str]) -> tuple[float, int]:
    """Run a command, and return its CPU time with that of its children, and its peak memory."""
    with (
        subprocess.Popen(command, stdout=subprocess.DEVNULL) as child,
        ThreadPoolExecutor() as pool,
    ):
        # The peak in the child's rusage would begin at the size of this interpreter.
        peak = 0
        end = pool.submit(os.waitid, os.P_PID, child.pid, os.WEXITED | os.WNOWAIT)
        while not wait([end], timeout=0.05).done:
            peak = max(peak, peak_bytes(child.pid))

        _, status, usage = os.wait4(child.pid, 0)
        child.returncode = os.waitstatus_to_exitcode(status)

    if child.returncode:
        raise subprocess.CalledProcessError(child.returncode, command)
    return usage.ru_utime + usage.ru_stime, peak


def loopback_bytes() -> int:
    """Return the bytes that all processes have sent on loopback."""
    return int(Path("/sys/class/net/lo/statistics/tx_bytes").read_text())
