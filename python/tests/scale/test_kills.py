"""Tables outlast kills, cut connections and the vendor's routine, all at random moments."""

import functools
import io
import json
import os
import random
import signal
import socket
import ssl
import subprocess
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from decimal import Decimal

import lightgbm
import numpy as np
import pandas as pd
from cutting_proxy import CuttingProxy

import cerberus_host as cerberus
from cerberus_host._process import find_program
from loans import applicants, export, linear
from support import PATIENCE, Case

START, RUNS = int(os.environ.get("START", "1")), int(os.environ.get("RUNS", "50"))
# At the higher price, one block takes most of a member's credit.
PRICES = ["0.05", "0.02"]
# The rows of a table in blocks, of one that is asked row by row, and of concurrent requests.
ROWS = {"blocks": 1500, "singly": 12, "requests": 12}
READERS = {
    "csv": pd.read_csv,
    "jsonl": lambda file: pd.read_json(file, lines=True, convert_axes=False),
    "parquet": pd.read_parquet,
}


def free_port():
    """Return a port of the loopback interface that is not in use."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return listener.getsockname()[1]


@functools.cache
def versions():
    """Return two models with their modules. The trees need evaluation keys."""
    X = applicants(500).drop(columns="id")
    y = (X.debt > X.years).astype(int)
    trees = lightgbm.LGBMClassifier(n_estimators=3, num_leaves=4, verbose=-1).fit(X[:300], y[:300])
    return [linear(), (trees, export(trees, X[300:], y[300:], "trees", sealed=True))]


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
        self.buyer = self.run_program("role", "whoami", home="buyer").strip()
        self.run_program("cluster", "init", "cluster")
        (self.directory / "cluster/founding.token").rename(self.directory / "token")
        for i in range(3):
            self.start_node(i)
        self.await_nodes()
        listed = json.loads(self.run_program("cluster", "nodes", "--json"))
        members = [
            f"--member={n['address']}" for n in listed if n["endpoint"] in self.addresses[:2]
        ]
        self.proxies = [CuttingProxy(int(a.rpartition(":")[2])) for a in self.addresses[:2]]
        for proxy in self.proxies:
            self.addCleanup(proxy.close)
        self.run_program("network", "use", "market")
        terms = [f"--price={PRICES[0]}", "--allow-copy"]
        self.run_program("seal", "publish", versions()[0][1], *members, *terms)
        self.run_program("seal", "sell", "risk", self.buyer, 10**7, "--allow-copy")
        self.version, self.price = 0, 0

    def sell(self, choose):
        """Sell to another buyer."""
        self.run_program("seal", "sell", "risk", f"0x{choose.randbytes(20).hex()}", 10)

    def renew(self, _):
        """Renew the seal."""
        self.run_program("seal", "set", "risk")

    def reprice(self, _):
        """Raise or lower the price."""
        self.price ^= 1
        self.run_program("seal", "set", "risk", f"--price={PRICES[self.price]}")

    def release(self, _):
        """Publish the other version, and keep this one."""
        flags = ["--name=risk", f"--keep-previous=risk-{self.version}", "--allow-copy"]
        self.version ^= 1
        self.run_program("seal", "publish", versions()[self.version][1], *flags)

    def cut(self, choose):
        """Cut the buyer's connections a few times."""
        for _ in range(3):
            for proxy in self.proxies:
                proxy.cut()
            time.sleep(choose.uniform(0, 0.2))

    def restart(self, choose):
        """Kill or stop a member, and start it again."""
        member = choose.randrange(2)
        self.nodes[member].send_signal(choose.choice([signal.SIGKILL, signal.SIGTERM]))
        self.nodes[member].wait()
        self.start_node(member)
        self.await_nodes()

    def score_table(self, name, nodes, rows, choose, events, pause):
        """Score a table during some events, and return its scores and the reported cost."""
        kind, stamp = choose.choice(list(READERS)), time.monotonic_ns()
        rows.to_parquet(self.directory / "rows.parquet")
        command = ["ask", name, "@rows.parquet", f"--out={stamp}.{kind}", "--max-price=1", "--json"]
        command += [f"--node={nodes}", f"--together={len(rows) == ROWS['blocks']}"]
        asking = self.start(*command, home="buyer", stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        # A new table needs both members, so the events wait for its first payment.
        while asking.poll() is None and not (self.directory / f".{stamp}.{kind}.journal").exists():
            time.sleep(0.005)
        began = time.monotonic()
        time.sleep(pause)
        self.disturbed += asking.poll() is None
        for event in events:
            if event == "kill":
                asking.send_signal(choose.choice([signal.SIGKILL] * 3 + [signal.SIGHUP]))
            else:
                getattr(self, event)(choose)
        output, errors = asking.communicate(timeout=3 * PATIENCE)
        if "kill" not in events:
            self.assertEqual(asking.returncode, 0, errors)
        elif choose.random() < 0.5:
            output = self.run_program(*command, home="buyer")
        else:
            output = self.run_program(*command, "--identity=buyer/identity.key", home=f"{stamp}")
        self.took, report = time.monotonic() - began, json.loads(output)
        scores = READERS[kind](self.directory / f"{stamp}.{kind}")
        np.testing.assert_array_equal(scores["id"], rows["id"])
        self.assertEqual((report["rows"], report["lost"]), (len(rows), 0))
        return scores["1"], Decimal(report["price"])

    def score_requests(self, name, nodes, rows, choose, events, pause):
        """Like `score_table`, for concurrent requests from Python."""
        first, *others = rows.drop(columns="id").to_dict("records")
        options = {"home": self.directory / "buyer", "budget": 100, "max_price": 1}
        with cerberus.Client(nodes, **options) as client, ThreadPoolExecutor(3) as pool:
            answers, began = [client.ask(name, first)], time.monotonic()
            calls = [pool.submit(client.ask, name, row) for row in others]
            time.sleep(pause)
            self.disturbed += not calls[-1].done()
            for event in events:
                getattr(self, event)(choose)
            answers += [call.result() for call in calls]
        self.took = time.monotonic() - began
        return [a.numbers["1"] for a in answers], sum(a.price for a in answers)

    def await_totals(self, rows, cost):
        """Wait until the members' counts and the invoice equal the client's totals."""
        deadline = time.monotonic() + PATIENCE / 4
        while True:
            buyers = json.loads(self.run_program("seal", "reconcile", "risk", "--json"))["buyers"]
            (buyer,) = (b for b in buyers if b["client"] == self.buyer)
            export = self.run_program("account", "export", "--by=payer")
            invoice = pd.read_csv(io.StringIO(export), dtype=str).set_index("payer").loc[self.buyer]
            got = buyer["counted"], buyer["invoiced"], int(invoice.rows), Decimal(invoice.price)
            if got == (rows, rows, rows, cost) or time.monotonic() > deadline:
                return self.assertEqual(got, (rows, rows, rows, cost))
            time.sleep(0.2)

    def test_kills(self):
        """Every row gets one right answer, and counts, invoice and reported cost agree."""
        self.disturbed, total_rows, total_cost, times = 0, 0, Decimal(0), {}
        for seed in range(START, START + RUNS):
            choose = random.Random(seed)
            mode = choose.choice(["blocks", "blocks", "singly", "requests"])
            events = choose.sample(["sell", "renew", "reprice", "release", "cut"], 2)
            score = self.score_requests
            if mode != "requests":
                score = self.score_table
                events += choose.choice([[], ["kill"], ["kill"], ["restart"], ["kill", "restart"]])
            choose.shuffle(events)
            print(f"seed {seed}: {mode}, version {self.version}: {' '.join(events)}", flush=True)
            shown = json.loads(self.run_program("seal", "show", "risk", "--json"))
            nodes = f"{choose.choice(self.proxies).url},{self.urls}"
            rows, version = applicants(ROWS[mode], seed), self.version
            took = times.get((mode, version))
            pause = choose.uniform(0, 0.5) * (took or 0)
            scores, cost = score(f"risk@{shown['subject']}", nodes, rows, choose, events, pause)
            times[mode, version] = min(took or self.took, self.took)
            want = versions()[version][0].predict_proba(rows[["debt", "years"]])[:, 1]
            np.testing.assert_allclose(scores, want, atol=0.005)
            total_rows, total_cost = total_rows + len(rows), total_cost + cost
            self.await_totals(total_rows, total_cost)
        print(f"{self.disturbed} of {RUNS} runs disturbed; {total_rows} rows cost {total_cost}")
        self.assertGreater(self.disturbed, RUNS // 2)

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
