"""A development node for notebooks and tests."""

import json
import os
import shutil
import tempfile
import threading
import time
import weakref
from collections.abc import Sequence
from contextlib import ExitStack
from typing import Any, Self

from cerberus_host._client import Client
from cerberus_host._errors import ProcessError, UsageError
from cerberus_host._options import path, seconds
from cerberus_host._process import POLL, Child, StrPath, find_program, run_command


class LocalNode:
    """A running `cerberus dev` on a free port of this machine.

    It stops at `close`, at the end of a with block, and when this process ends or is killed. Its
    proofs use a development setup, whose creator could forge them.

    Attributes:
        url: The node's address.
        home: The directory with the key of the node's admin, and the trust in its setup.
    """

    def __init__(
        self,
        *,
        proofs: bool = True,
        brains: StrPath | None = None,
        models: Sequence[StrPath] = (),
        home: StrPath | None = None,
        options: Sequence[str] = (),
        timeout: float | None = None,
        program: StrPath | None = None,
    ) -> None:
        """Start the node, and wait until its Brains are ready.

        Args:
            proofs: Prove answers. Without, the node starts faster, and clients rerun its work.
            brains: A directory of built Brains to register instead of the shipped ones.
            models: Language models to add: names on the Hugging Face Hub, or directories.
            home: A directory that keeps keys, the setup and downloads; by default a temporary one.
            options: Further flags of `cerberus dev`.
            timeout: The seconds to wait for the node; by default there is no limit.
            program: The path of the program cerberus; by default the one of this package.
        """
        self._program, timeout = find_program(program), seconds("timeout", timeout)
        self._clients: weakref.WeakSet[Client] = weakref.WeakSet()
        cleanup = ExitStack()
        self._finalizer = weakref.finalize(self, clean_up, os.getpid(), cleanup)
        try:
            environment = dict(os.environ)
            if home is None:
                home = tempfile.mkdtemp(prefix="cerberus-home-")
                cleanup.callback(shutil.rmtree, home, ignore_errors=True)
                # A node that is killed cannot remove its data, so it goes with the home.
                environment |= {"TMPDIR": home, "TMP": home}
            self.home = path("home", home)
            command = [self._program, "dev", "--attached", "--listen=127.0.0.1:0"]
            command += [f"--home={self.home}", "--log-level=error"]
            command += [] if proofs else ["--setup-dir="]
            command += [] if brains is None else [f"--brains={os.fspath(brains)}"]
            command += [f"--model={os.fspath(model)}" for model in models]
            self._child = Child([*command, *options], environment)
            cleanup.callback(stop, self._child)
            cleanup.callback(close_all, self._clients)
            self.url = read_address(self._child, timeout)
        except BaseException:
            self.close()
            raise

    def __repr__(self) -> str:
        """Show the address."""
        return f"LocalNode({self.url!r})"

    def __enter__(self) -> Self:
        """Return the node, which is stopped at the end of the block."""
        return self

    def __exit__(self, *_: object) -> None:
        """Stop the node."""
        self.close()

    def client(self, **options: Any) -> Client:
        """Return a client that is the node's admin. The options are those of `Client`."""
        if not self._finalizer.alive:
            raise UsageError("the node is stopped; create a new LocalNode", "closed")
        own: dict[str, Any] = {"home": self.home, "program": self._program}
        client = Client(self.url, **own | options)
        client._owner = self
        self._clients.add(client)
        return client

    def run(self, *arguments: StrPath) -> str:
        """Run a command of the program as the node's admin, and return its output."""
        return run_command(self._program, f"--node={self.url}", f"--home={self.home}", *arguments)

    def close(self) -> None:
        """Close the node's clients, stop it, and remove its temporary data."""
        self._finalizer()


def read_address(child: Child, timeout: float | None) -> str:
    """Wait for the line in which a node announces that it is ready."""
    lines: list[bytes] = []
    reader = threading.Thread(target=lambda: lines.append(next(child.lines(), b"")), daemon=True)
    reader.start()
    started = time.monotonic()
    while reader.is_alive():
        reader.join(POLL)
        if not lines and timeout is not None and time.monotonic() - started > timeout:
            raise ProcessError(f"the node is not ready after {timeout} s; raise timeout", "timeout")
    try:
        return str(json.loads(lines[0])["node"])
    except (ValueError, LookupError, TypeError):
        child.input.close()
        status = child.wait()
        raise ProcessError(
            f"the node ended with status {status}: {child.last_words()}",
            "process_ended",
            {"status": str(status)},
        ) from None


def clean_up(pid: int, cleanup: ExitStack) -> None:
    """Release a node's resources, unless this is a fork of the process that owns them."""
    if pid == os.getpid():
        cleanup.close()


def close_all(clients: weakref.WeakSet[Client]) -> None:
    """Close the clients that are still in use."""
    for client in list(clients):
        client.close()


def stop(child: Child) -> None:
    """End a node by closing its input."""
    child.input.close()
    child.wait()
    child.close_files()
