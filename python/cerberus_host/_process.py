"""Find the program, and run it as a child that never outlives this process."""

import os
import shutil
import subprocess
import sys
import tempfile
import weakref
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import IO, TypeAlias, cast

from cerberus_host._errors import ProcessError, command_error, printable

StrPath: TypeAlias = str | os.PathLike[str]

# Seconds between checks for Ctrl-C, which does not interrupt a wait on Windows.
POLL = 0.2
# Seconds that a child has to exit by itself before it is killed.
GRACE = 30
# The number of bytes of a child's log that an error quotes.
LOG_TAIL = 2000


def find_program(program: StrPath | None = None) -> str:
    """Return the given program, $CERBERUS_BINARY, the one of this wheel, or the one on PATH."""
    name = os.fspath(program or os.environ.get("CERBERUS_BINARY") or installed() or "cerberus")
    found = shutil.which(name)
    if found is None:
        raise ProcessError(
            f"executable {name!r} not found; pass its path as program=...", "no_program"
        )
    return str(Path(found).absolute())


def installed() -> Path | None:
    """Return the wheel's program, which is not on PATH unless its environment was activated."""
    from importlib import metadata  # Slow to import.

    name = "cerberus.exe" if sys.platform == "win32" else "cerberus"
    site = Path(__file__).parent.parent
    for distribution in metadata.distributions(name="cerberus-host", path=[str(site)]):
        recorded = [Path(f.locate()) for f in distribution.files or () if f.name == name]
        # `pip install --target` moves the program after it has recorded its path.
        for path in [site / "bin" / name, *recorded]:
            if path.is_file():
                return path.resolve()
    return None


def run_command(program: str, *arguments: StrPath) -> str:
    """Run a command of the program to its end, and return its output."""
    done = subprocess.run(
        [program, "--quiet", *arguments],
        stdin=subprocess.DEVNULL,
        capture_output=True,
        encoding="utf-8",
        check=False,
    )
    if done.returncode:
        raise command_error(done.returncode, done.stderr)
    return done.stdout


class Child:
    """A process that exits when its input ends, which also happens if this process is killed."""

    def __init__(self, command: Sequence[str], env: Mapping[str, str] | None = None) -> None:
        """Start the process in its own process group, so that Ctrl-C does not reach it."""
        flags = 0
        if sys.platform == "win32":
            flags = subprocess.CREATE_NEW_PROCESS_GROUP | subprocess.CREATE_NO_WINDOW
        # All files are unbuffered: after a fork, a buffer's lock could be held by a lost thread.
        self.log = tempfile.TemporaryFile(buffering=0)  # noqa: SIM115
        try:
            self.process = subprocess.Popen(
                command,
                env=env,
                bufsize=0,
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=self.log,
                start_new_session=sys.platform != "win32",
                creationflags=flags,
            )
        except OSError as err:
            self.log.close()
            raise ProcessError(f"cannot start {command[0]}: {err}", "no_program") from err
        self.input = cast(IO[bytes], self.process.stdin)
        self.output = cast(IO[bytes], self.process.stdout)
        children.add(self)

    def write(self, data: bytes) -> None:
        """Write all of the data to the input."""
        rest = memoryview(data)
        while rest:
            rest = rest[self.input.write(rest) :]

    def lines(self) -> Iterator[bytes]:
        """Yield the complete lines of the output until it ends."""
        parts: list[bytes] = []
        while chunk := self.output.read(1 << 16):
            *ends, rest = chunk.split(b"\n")
            for end in ends:
                yield b"".join([*parts, end])
                parts.clear()
            parts.append(rest)

    def wait(self) -> int:
        """Return the exit status of a process that was told to end, and kill it if it does not."""
        with suppress(subprocess.TimeoutExpired):
            return self.process.wait(GRACE)
        self.process.kill()
        return self.process.wait()

    def last_words(self) -> str:
        """Return the end of the log of a process that has exited."""
        self.log.seek(max(0, self.log.seek(0, os.SEEK_END) - LOG_TAIL))
        return printable(self.log.read().decode(errors="replace").strip())

    def close_files(self) -> None:
        """Close the pipes and the log."""
        for file in (self.input, self.output, self.log):
            file.close()


children: weakref.WeakSet[Child] = weakref.WeakSet()


def disown_children() -> None:
    """Close a fork's copies of the pipes, which would keep the parent's children running."""
    for child in list(children):
        child.close_files()
        child.process.returncode = 0
    children.clear()


if sys.platform != "win32":
    os.register_at_fork(after_in_child=disown_children)
