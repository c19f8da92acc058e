"""Servers on loopback that can be killed, frozen and started again, on Linux."""

import http.client
import os
import random
import re
import shutil
import signal
import socket
import ssl
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path

HOST = "127.0.0.1"

# The seconds after which a wait counts as hung.
PATIENCE = 240

# All servers here have self-signed certificates.
TLS = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
TLS.check_hostname = False
TLS.verify_mode = ssl.CERT_NONE

# These lie below the ephemeral ports, so no outgoing connection takes a killed server's port.
_ports = iter(random.sample(range(10_000, 20_000), 1000))


def unused_port() -> int:
    """Return a free port that no earlier call has returned."""
    for port in _ports:
        try:
            socket.create_server((HOST, port)).close()
        except OSError:
            continue
        return port
    raise OSError("no port is free")


def poll(condition: Callable[[], object], seconds: float, interval: float = 0.2) -> bool:
    """Wait until a condition holds, and report whether it did so in time."""
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            return False
        time.sleep(interval)
    return True


def wait_for(event: str, condition: Callable[[], object]) -> None:
    """Wait until a condition holds, or raise TimeoutError."""
    if not poll(condition, PATIENCE):
        raise TimeoutError(f"waited {PATIENCE} s for {event}")


def cpu_seconds(pid: int) -> float:
    """Return the user and system time of a process."""
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


@contextmanager
def workspace() -> Iterator[Path]:
    """Yield a temporary directory, which is kept if the block raises an exception."""
    directory = Path(tempfile.mkdtemp(prefix="cerberus-service-"))
    try:
        yield directory
    except BaseException:
        print(f"the logs and data are kept in {directory}", file=sys.stderr)
        raise
    shutil.rmtree(directory)


class Daemon:
    """A server that runs until a stack is closed. All its incarnations append to one log."""

    def __init__(self, stack: ExitStack, directory: Path, name: str, *, tls: bool = True) -> None:
        self.name = name
        self.port = unused_port()
        self.address = f"{HOST}:{self.port}"
        self.log = directory / f"{name}.log"
        self.command: list[str] = []
        self.variables: dict[str, str] = {}
        self._tls = tls
        self._process: subprocess.Popen[bytes] | None = None
        stack.callback(self.send_signal, signal.SIGKILL)

    def start(self) -> None:
        """Start the server, or resume it if it is frozen."""
        if self._process:
            self.send_signal(signal.SIGCONT)
            return

        environment = os.environ | self.variables
        with self.log.open("ab") as log:
            self._process = subprocess.Popen(
                self.command, cwd=self.log.parent, env=environment, stdout=log, stderr=log
            )

    def send_signal(self, number: signal.Signals) -> None:
        """Send a signal, and wait for the end of the process after SIGKILL or SIGTERM."""
        if not self._process:
            return

        self._process.send_signal(number)
        if number in (signal.SIGKILL, signal.SIGTERM):
            self._process.wait(PATIENCE)
            self._process = None

    def cpu_seconds(self) -> float:
        """Return the CPU time of the running incarnation."""
        return cpu_seconds(self._process.pid) if self._process else 0

    def peak_bytes(self) -> int:
        """Return the largest resident memory of the running incarnation."""
        if not self._process:
            return 0

        status = Path(f"/proc/{self._process.pid}/status").read_text()
        return 1024 * int(re.findall(r"VmHWM:\s+(\d+)", status)[0])

    def check_alive(self) -> None:
        """Raise an error if the server has exited by itself."""
        if self._process and self._process.poll() is not None:
            raise RuntimeError(f"{self.name} has exited:\n{self.log.read_text()[-2000:]}")

    def wait_until_ready(self, path: str) -> None:
        """Wait until a route has the status 200."""

        def ready() -> bool:
            self.check_alive()
            return self.request(path)[0] == 200

        wait_for(f"{path} of {self.name}", ready)

    def request(
        self,
        path: str,
        body: bytes | None = None,
        headers: dict[str, str] | None = None,
        timeout: float = 10,
    ) -> tuple[int, str]:
        """Return the status and the body of a response, or 0 and the error of the connection."""
        connection = (
            http.client.HTTPSConnection(self.address, timeout=timeout, context=TLS)
            if self._tls
            else http.client.HTTPConnection(self.address, timeout=timeout)
        )
        try:
            with closing(connection):
                connection.request("POST" if body else "GET", path, body, headers or {})
                response = connection.getresponse()
                return response.status, response.read().decode()
        except (OSError, http.client.HTTPException) as error:
            return 0, repr(error)

    def metric(self, pattern: str) -> float:
        """Return the sum of the series that begin with a regular expression."""
        status, text = self.request("/metrics")
        if status != 200:
            raise RuntimeError(f"reading the metrics of {self.name}: {status} {text}")
        return sum(map(float, re.findall(rf"(?m)^{pattern}.* (\S+)$", text)))
