"""Tables are resumed after their client or a member was killed at a random moment."""

import json
import os
import random
import signal
import socket
import ssl
import subprocess
import time
import urllib.request
from decimal import Decimal

import pandas as pd

from cerberus_host._process import find_program
from loans import applicants, check_scores, linear
from support import PATIENCE, Case

START, RUNS = int(os.environ.get("START", "1")), int(os.environ.get("RUNS", "50"))
ROWS, PRICE = 1500, Decimal("0.05")  # One block takes most of a member's credit.
READERS = {
    "csv": pd.read_csv,
    "jsonl": lambda file: pd.read_json(file, lines=True, convert_axes=False),
    "parquet": pd.read_parquet,
}


def free_port():
    """Return a port of the loopback interface that is not in use."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return listener.getsockname()[1]


class KillTest(Case):
    """Three nodes, of which two are the members of a priced seal."""

    def start(self, *arguments, home="vendor", **options):
        """Start the program."""
        environment = os.environ | {"CERBERUS_HOME": home, "CERBERUS_NODE": self.urls}
        command = [find_program(), *map(str, arguments)]
        process = subprocess.Popen(
            command, cwd=self.directory, env=environment, text=True, **options
        )
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def run_program(self, *arguments, home="vendor"):
        """Run the program, and return its output."""
        process = self.start(*arguments, home=home, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        output, errors = process.communicate(timeout=3 * PATIENCE)
        self.assertEqual(process.returncode, 0, f"{arguments}: {errors}")
        return output

    def start_node(self, i):
        """Start or restart a node."""
        flags = [f"--data-dir=node{i}", f"--listen={self.addresses[i]}", "--log-level=error"]
        flags += ["--expect=3", f"--join={','.join(self.addresses)}", "--setup-dir="]
        flags += ["--token-file=token", f"--admins={self.vendor}", f"--seals-of={self.vendor}"]
        self.nodes[i] = self.start("node", *flags)

    def setUp(self):
        """Found the cluster, and give the buyer units and a quota."""
        super().setUp()
        self.addresses, self.nodes = [f"127.0.0.1:{free_port()}" for _ in range(3)], {}
        self.urls = ",".join(f"https://{address}" for address in self.addresses)
        self.vendor = self.run_program("role", "whoami").strip()
        buyer = self.run_program("role", "whoami", home="buyer").strip()
        self.run_program("cluster", "init", "cluster")
        (self.directory / "cluster/founding.token").rename(self.directory / "token")
        for i in range(3):
            self.start_node(i)
        self.await_nodes()
        listed = json.loads(self.run_program("cluster", "nodes", "--json"))
        members = [
            f"--member={n['address']}" for n in listed if n["endpoint"] in self.addresses[:2]
        ]
        self.run_program("network", "use", "market")
        self.run_program("role", "grant", buyer, "client")
        self.run_program("network", "issue", buyer, "1000000", "--note=tests")
        terms = [f"--price={PRICE}", f"--allow={buyer}=10000000", "--allow-copy"]
        self.run_program("seal", "publish", linear()[1], *members, *terms)

    def await_balance(self, want):
        """Wait until the members have redeemed their vouchers."""
        deadline = time.monotonic() + PATIENCE
        while True:
            free = Decimal(json.loads(self.run_program("account", "--json", home="buyer"))["free"])
            if free <= want or time.monotonic() > deadline:
                return self.assertEqual(free, want)
            time.sleep(0.2)

    def test_kills(self):
        """Every row gets one right answer, and the books equal the printed cost."""
        rows, balance, took, interrupted = applicants(ROWS, 6), Decimal(1000000), 0.0, 0
        rows.to_parquet(self.directory / "rows.parquet")
        for seed in [0, 0, *range(START, START + RUNS)]:  # The first two only measure the time.
            choose, began = random.Random(seed), time.monotonic()
            kind, victims = choose.choice(list(READERS)), choose.choice(["c", "c", "m", "cm"])
            out = self.directory / f"{began}.{kind}"
            command = ["ask", "risk", "@rows.parquet", f"--out={out}", "--max-price=1", "--json"]
            if seed:
                asking = self.start(*command, "--quiet", home="buyer", stdout=subprocess.DEVNULL)
                time.sleep(took * choose.uniform(0.2, 0.95))
                interrupted += asking.poll() is None
                if "c" in victims:
                    asking.send_signal(choose.choice([signal.SIGKILL] * 3 + [signal.SIGHUP]))
                if "m" in victims:
                    member = choose.randrange(2)
                    self.nodes[member].send_signal(choose.choice([signal.SIGKILL, signal.SIGTERM]))
                    self.nodes[member].wait()
                    self.start_node(member)
                asking.wait(3 * PATIENCE)
                self.await_nodes()
            report = json.loads(self.run_program(*command, home="buyer"))
            took = took if seed else time.monotonic() - began
            with self.subTest(seed=seed, victims=victims):
                check_scores(READERS[kind](out), rows)
                self.assertEqual(Decimal(report["price"]), ROWS * PRICE)
                balance -= Decimal(report["price"])
                self.await_balance(balance)
        self.assertGreater(interrupted, RUNS // 2)
        counts = json.loads(self.run_program("seal", "show", "risk", "--json"))["reports"]
        asked = sum(sum(report["asked"].values()) for report in counts)
        self.assertEqual(asked, (RUNS + 2) * ROWS)

    def await_nodes(self):
        """Wait until all nodes are ready, as a new table needs both members."""
        deadline, context = time.monotonic() + PATIENCE, ssl._create_unverified_context()
        for address in self.addresses:
            while True:
                try:
                    urllib.request.urlopen(f"https://{address}/readyz", context=context).close()
                    break
                except OSError:
                    self.assertLess(time.monotonic(), deadline, f"{address} is not ready")
                    time.sleep(0.1)
