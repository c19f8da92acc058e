"""Ask a built Brain about the rows of a DataFrame, in the clear or under encryption."""

import json
import os
import socket
import subprocess
from contextlib import contextmanager


def command(*args, env=None):
    """Run a program and return its output."""
    done = subprocess.run(args, capture_output=True, encoding="utf-8", env=env, check=False)
    if done.returncode:
        raise AssertionError(f"{args[0]} exited with {done.returncode}: {done.stderr.strip()}")
    return done.stdout


def read_report(module):
    """Return the report of the import that built a module."""
    return json.loads((module.with_suffix("") / "report.json").read_text(encoding="utf-8"))


def write_rows(module, rows, name="later.csv"):
    """Write rows next to a module, and return the file."""
    path = module.with_name(name)
    rows.to_csv(path, index=False)
    return path


def answers_in(output, rows):
    """Return an answer for each row: a dict of the label and numbers, or why it was refused."""
    lines = [json.loads(line) for line in output.splitlines()]
    assert len(lines) == len(rows), f"{len(lines)} answers to {len(rows)} rows"
    return [line.get("refused") or line["answer"] for line in lines]


def ask_clear(module, rows):
    """Answer the rows without a node, with the command in test/answers."""
    return answers_in(command("answers", module, write_rows(module, rows)), rows)


class Node:
    """A development node, to which Brains are added one by one."""

    def __init__(self, env):
        """Use the node and the client directory that the environment names."""
        self.env, self.slot = env, 0

    def ask(self, module, rows):
        """Register the module, and ask it about the rows under encryption."""
        self.slot += 1
        register = ["brain", "register", module, f"--brain={self.slot}", "--activate"]
        command("cerberus", *register, env=self.env)
        ask = ["ask", module.stem, f"@{write_rows(module, rows, 'encrypted.csv')}", "--attest=none"]
        return answers_in(command("cerberus", *ask, "--json", env=self.env), rows)


@contextmanager
def start_node(directory):
    """Run a node on loopback, without proofs, that keeps its files in the directory."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        address = f"127.0.0.1:{listener.getsockname()[1]}"
    env = os.environ | {"CERBERUS_HOME": f"{directory}/home", "CERBERUS_NODE": f"http://{address}"}
    (directory / "none").mkdir(parents=True)
    flags = [f"--listen={address}", f"--data-dir={directory}/data", f"--brains={directory}/none"]
    with (
        (directory / "log").open("w") as log,
        subprocess.Popen(
            ["cerberus", "dev", *flags, "--setup-dir="], env=env, stdout=log, stderr=log
        ) as node,
    ):
        try:
            yield Node(env)
        finally:
            node.terminate()
