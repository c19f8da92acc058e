"""Ask a built Brain about the rows of a DataFrame, in the clear or under encryption."""

import json
import os
import socket
import subprocess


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
    # Without its number, a row in which all values are missing would be skipped as a blank line.
    rows.to_csv(path, index_label="row number")
    return path


def answers_in(output, rows):
    """Return an answer for each row: a dict of the label and numbers, or why it was refused."""
    lines = [json.loads(line) for line in output.splitlines()]
    assert len(lines) == len(rows), f"{len(lines)} answers to {len(rows)} rows"
    return [line.get("refused") or line["answer"] for line in lines]


def ask_clear(module, rows):
    """Answer the rows without a node, with the command in test/answers."""
    return answers_in(command("answers", module, write_rows(module, rows)), rows)


def effects_clear(module, rows):
    """Return the adverse effect of each of a Brain's reasons on each row."""
    output = command("answers", module, write_rows(module, rows))
    return [json.loads(line)["effects"] for line in output.splitlines()]


def ask_encrypted(module, rows):
    """Ask a development node, on loopback and without proofs, that runs only this Brain."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        address = f"127.0.0.1:{listener.getsockname()[1]}"
    directory = module.parent
    env = os.environ | {"CERBERUS_HOME": f"{directory}/home", "CERBERUS_NODE": f"http://{address}"}
    dev = ["cerberus", "dev", f"--listen={address}", f"--brains={directory}", "--setup-dir="]
    ask = ["cerberus", "ask", module.stem, f"@{write_rows(module, rows, 'encrypted.csv')}"]
    with (
        (directory / "node.log").open("w") as log,
        subprocess.Popen(
            dev, env=env, stdout=subprocess.PIPE, stderr=log, encoding="utf-8"
        ) as node,
    ):
        try:
            # The node lists its Brains when they are ready.
            assert any(module.stem in line for line in node.stdout), f"see {log.name}"
            return answers_in(command(*ask, "--attest=none", "--json", env=env), rows)
        finally:
            node.terminate()
            node.communicate()
