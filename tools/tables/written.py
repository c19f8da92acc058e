"""Measure Brains that are written with package calc, from their source to a verified answer."""

import argparse
import json
import resource
import statistics
import subprocess
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path
from typing import NamedTuple

import present
from serving import Process

ROOT = Path(__file__).resolve().parents[2]

# The processes that are timed for each kind of check.
QUESTIONS = 9

# The values of --attest, with their titles.
CHECKS = {"wait": "a proof", "rerun": "a rerun", "none": "nothing"}


class Brain(NamedTuple):
    """A Brain's sources, a request, and the exact formula's answer to it."""

    directory: str
    request: str
    number: str
    exact: float


BRAINS = {
    "loan": Brain("examples/loan", "income=4200 costs=1300", "share", 1300 / 4200),
    "framingham": Brain(
        "sdk-wasm/go/calc/examples/framingham",
        "sex=female age=61 cholesterol=180 hdl=47 pressure=124 treated=no smoker=yes diabetes=no",
        "risk",
        10.484,
    ),
}


def children_cpu_seconds() -> float:
    """Return the CPU time of all child processes that have ended."""
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


class Node(Process):
    """A development node that has built one Brain."""

    def __init__(self, stack: ExitStack, program: str, name: str) -> None:
        self.name = name
        home = stack.enter_context(tempfile.TemporaryDirectory())
        self.command = [program, f"--home={home}", "--json", "--quiet"]

        flags = ["--listen=127.0.0.1:0", "--log-level=error"]
        super().__init__(stack, [*self.command, "dev", str(ROOT / BRAINS[name].directory), *flags])
        self.command.append(f"--node={self.read_url()}")

        self.build = json.loads(next(iter(self.child.stdout or ())))
        if not self.build["live"]:
            raise RuntimeError(f"{name} was not built: {self.build['problem']}")

    def ask(self, attest: str) -> dict[str, float]:
        """Ask in a new process, check the answer, and return its costs in seconds and bytes."""
        brain = BRAINS[self.name]
        command = [*self.command, "ask", self.name, *brain.request.split(), f"--attest={attest}"]

        self.wait_until_idle()
        node, client, start = self.cpu_seconds(), children_cpu_seconds(), time.monotonic()
        result = json.loads(subprocess.check_output(command))
        elapsed = time.monotonic() - start
        self.wait_until_idle()

        error = abs(result["answer"][brain.number] - brain.exact)
        if not error <= result["precision"]["numbers"][brain.number]:
            raise ValueError(f"{self.name} is off by {error}, which exceeds its stated error")

        return {
            "elapsed": elapsed,
            "node": self.cpu_seconds() - node,
            "client": children_cpu_seconds() - client,
            "prove": result["attestation"].get("prove_ms", 0) / 1e3,
            "verify": result["attestation"].get("verify_ms", 0) / 1e3,
            "traffic": sum(result["bytes"].values()),
        }


def measure(program: str, name: str) -> tuple[list[list[str]], list[str]]:
    """Return the rows of one Brain in the table of answers, and its row in that of the steps."""
    with ExitStack() as stack:
        node = Node(stack, program, name)
        first = node.ask("wait")

        # The checks take turns, because a machine's speed drifts.
        turns = [{attest: node.ask(attest) for attest in CHECKS} for _ in range(QUESTIONS)]

    def median(attest: str, key: str) -> float:
        return statistics.median(turn[attest][key] for turn in turns)

    answers = [
        [
            "" if i else f"`{name}`",
            title,
            *(present.duration(median(attest, key)) for key in ("elapsed", "node", "client")),
            f"{present.rough(median(attest, 'traffic') / 1e6)} MB",
        ]
        for i, (attest, title) in enumerate(CHECKS.items())
    ]

    seconds = [node.build["ms"] / 1e3, first["elapsed"]]
    seconds += [median("wait", "prove"), median("wait", "verify")]
    return answers, [f"`{name}`", *map(present.duration, seconds)]


def main() -> None:
    """Measure all Brains, and print their tables."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", help="the cerberus to measure")
    parser.add_argument("--page", type=Path, help="a page whose tables are to be replaced")
    options = parser.parse_args()

    figures = [measure(options.program, name) for name in BRAINS]
    answers = present.table(
        "Brain | checked by | latency | node's CPU time | client's CPU time | traffic",
        [row for rows, _ in figures for row in rows],
    )
    steps = present.table(
        "Brain | build, check and activate | first proven answer | prove | verify",
        [row for _, row in figures],
    )

    print(answers, steps, sep="\n")
    if options.page:
        present.update(options.page, answers=answers, steps=steps)


if __name__ == "__main__":
    main()
