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
from typing import Any, NamedTuple

import present
from serving import Process

ROOT = Path(__file__).resolve().parents[2]

# The processes that are timed for each kind of check.
QUESTIONS = 9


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

    def ask(self, attest: str) -> dict[str, Any]:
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


def measure(program: str, name: str) -> dict[str, str]:
    """Return the figures of one Brain."""
    with ExitStack() as stack:
        node = Node(stack, program, name)
        first = node.ask("wait")
        turns = [(node.ask("none"), node.ask("wait")) for _ in range(QUESTIONS)]

    unproven, proven = (
        {key: statistics.median(costs[key] for costs in samples) for key in first}
        for samples in zip(*turns, strict=True)
    )

    plan = node.build["plans"][0]
    figures = {
        "build, check and activate": present.duration(node.build["ms"] / 1e3),
        "steps before squeezing": f"{plan['baseline_steps']:,.0f}",
        "steps after squeezing": f"{plan['steps']:,.0f}",
        "first proven answer": present.duration(first["elapsed"]),
    }
    for title, costs in (("without a proof", unproven), ("with a proof", proven)):
        figures[f"answer {title}"] = present.duration(costs["elapsed"])
        figures[f"node's CPU time {title}"] = present.duration(costs["node"])
        figures[f"client's CPU time {title}"] = present.duration(costs["client"])
        figures[f"traffic {title}"] = f"{present.rough(costs['traffic'] / 1e6)} MB"

    figures["prove"] = present.duration(proven["prove"])
    figures["verify"] = present.duration(proven["verify"])
    return figures


def main() -> None:
    """Measure all Brains, and print their table."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", help="the cerberus to measure")
    parser.add_argument("--page", type=Path, help="a page whose table is to be replaced")
    options = parser.parse_args()

    columns = [measure(options.program, name) for name in BRAINS]
    rows = [[title, *(column[title] for column in columns)] for title in columns[0]]
    table = present.table(" | ".join(["figure", *(f"`{name}`" for name in BRAINS)]), rows)

    print(table)
    if options.page:
        present.update(options.page, written=table)


if __name__ == "__main__":
    main()
