"""A vendor's nodes, and a buyer's two replicas of `cerberus serve` with nginx and Redis."""

import csv
import json
import secrets
import subprocess
from collections.abc import Sequence
from contextlib import ExitStack
from decimal import Decimal
from pathlib import Path
from typing import Any, NamedTuple

from daemons import HOST, PATIENCE, Daemon, poll, wait_for
from samples import Sample
from serving import QUOTA
from throttle import Link, throttle

PRICE = Decimal("0.01")
API_KEY = secrets.token_hex(16)

# The series of a member's metrics that counts its answered rows.
ANSWERS = 'cerberus_seal_questions_total.*use="answer"'

# Without a master process, one signal stops all of nginx. It may repeat a POST at the other
# replica, because every call has an idempotency key.
NGINX_CONFIG = """
daemon off;
master_process off;
pid nginx.pid;
error_log stderr;
events {{ worker_connections 4096; }}
http {{
    log_format keyed '$time_iso8601 $http_idempotency_key $status $request_time '
                     '$upstream_addr $upstream_status';
    access_log access.log keyed;
    client_body_temp_path nginx;
    proxy_temp_path nginx;
    fastcgi_temp_path nginx;
    scgi_temp_path nginx;
    uwsgi_temp_path nginx;
    upstream replicas {{
        server {replicas[0].address} fail_timeout=5s;
        server {replicas[1].address} fail_timeout=5s;
        keepalive 8;
    }}
    server {{
        listen {address};
        location / {{
            proxy_pass https://replicas;
            proxy_http_version 1.1;
            proxy_set_header Connection "";
            proxy_connect_timeout 2s;
            proxy_read_timeout 12s;
            proxy_next_upstream error timeout non_idempotent;
        }}
    }}
}}
"""


class Invoice(NamedTuple):
    """The totals that the cluster has booked for a model."""

    rows: int
    units: Decimal


class Cluster:
    """Nodes that are the members of every seal, and a buyer with a quota for each.

    A legacy program is a release without vendors' clusters.
    """

    def __init__(
        self,
        stack: ExitStack,
        directory: Path,
        program: str,
        *,
        legacy: bool = False,
        size: int = 3,
        bits_per_second: float = 0,
    ) -> None:
        """Start the nodes. With a rate, all connections to a node share one limited link."""
        self.directory = directory
        self.program = str(Path(program).resolve())
        self.legacy = legacy
        self.nodes = [Daemon(stack, directory, f"node{i}") for i in range(1, size + 1)]

        self._endpoints = {node: node.address for node in self.nodes}
        self._links: list[Link] = []
        if bits_per_second:
            for node in self.nodes:
                link = stack.enter_context(throttle(node.port, bits_per_second))
                self._links.append(link)
                self._endpoints[node] = f"{HOST}:{link.server_address[1]}"

        self.urls = ",".join(f"https://{endpoint}" for endpoint in self._endpoints.values())
        self.author = self.run("role", "whoami").strip()
        self.buyer = self.run("role", "whoami", home="buyer").strip()

        self.run("cluster", "token", "--founding", "token")
        for node in self.nodes:
            node.command = self._node_command(node)
        self.restore()
        if legacy:
            self.run("network", "use", "vendor")

        listed = json.loads(self.run("cluster", "nodes", "--json"))
        accounts = {entry["endpoint"]: entry["address"] for entry in listed}
        self.accounts = {node: accounts[self._endpoints[node]] for node in self.nodes}

    def _node_command(self, node: Daemon) -> list[str]:
        peers = ",".join(self._endpoints.values())
        command = [self.program, "node", f"--data-dir={node.name}", f"--listen={node.address}"]
        command += [f"--advertise={self._endpoints[node]}", f"--expect={len(self.nodes)}"]
        command += [f"--join={peers}", "--token-file=token"]
        if node is self.nodes[0] and not self.legacy:
            return [*command, "--vendor", "--home=vendor"]

        command.append(f"--home={node.name}-home")
        if self.legacy:
            return [*command, f"--admins={self.author}", f"--seals-of={self.author}"]
        return [*command, f"--vendor-address={self.author}"]

    def run(self, *arguments: str, home: str = "vendor") -> str:
        """Run a command, and return its output."""
        command = [self.program, *arguments, f"--node={self.urls}", f"--home={home}"]
        done = subprocess.run(command, cwd=self.directory, capture_output=True, timeout=PATIENCE)
        if done.returncode:
            raise RuntimeError(f"cerberus {' '.join(arguments)}: {done.stderr.decode()}")
        return done.stdout.decode("utf-8-sig")

    def sell(self, model: Sample) -> None:
        """Publish a model, and sell its rows to the buyer."""
        members = [f"--member={account}" for account in self.accounts.values()]
        self.run("seal", "publish", str(model.module), f"--price={PRICE}", "--allow-copy", *members)
        self.run("seal", "sell", model.name, self.buyer, str(QUOTA), "--allow-copy")

    def limit(self, bits_per_second: float) -> None:
        """Change the rate of the links."""
        for link in self._links:
            link.up.bits_per_second = link.down.bits_per_second = bits_per_second

    def restore(self) -> None:
        """Start or resume all nodes, and wait until they are ready."""
        for node in self.nodes:
            node.start()
        for node in self.nodes:
            node.wait_until_ready("/readyz")

    def leader(self) -> Daemon:
        """Return the node that leads."""
        return self._first_above("cerberus_raft_leads", dict.fromkeys(self.nodes, 0))

    def transfer_leadership(self, node: Daemon) -> None:
        """Make a node the leader."""
        if self.leader() is not node:
            self.run("cluster", "transfer", self.accounts[node])
            wait_for(f"{node.name} to lead", lambda: self.leader() is node)

    def answering_member(self) -> Daemon:
        """Return the next member that counts a row for an answer, rather than a signature."""
        return self._first_above(ANSWERS, {node: node.metric(ANSWERS) for node in self.nodes})

    def _first_above(self, series: str, levels: dict[Daemon, float]) -> Daemon:
        found: list[Daemon] = []

        def search() -> bool:
            found.extend(node for node, level in levels.items() if node.metric(series) > level)
            return bool(found)

        wait_for(f"a rise of {series}", search)
        return found[0]

    def wait_for_count(self, members: list[Daemon], seconds: float = 5) -> bool:
        """Wait until one of the members writes its counts, as it does at the start of a paid call.

        Report whether that happened in time. Metrics are too slow to catch a call in progress.
        """
        files = [self.directory / member.name / "seals/member.db" for member in members]
        latest = max(file.stat().st_mtime_ns for file in files)
        return poll(lambda: any(f.stat().st_mtime_ns > latest for f in files), seconds, 0.002)

    def invoice(self, model: Sample) -> Invoice:
        """Return the buyer's invoice for a model."""
        export = self.run("account", "export", "--by=payer,brain")
        for line in csv.DictReader(export.splitlines()):
            if line["payer"] == self.buyer and line["brain"] == model.name:
                return Invoice(int(line["rows"]), Decimal(line["price"]))
        return Invoice(0, Decimal(0))

    def counted(self, model: Sample) -> int:
        """Return the rows that the members have counted against the buyer's quota."""
        report = json.loads(self.run("seal", "reconcile", model.name, "--json"))
        return sum(entry["counted"] for entry in report["buyers"] if entry["client"] == self.buyer)


class Deployment:
    """Two replicas with the buyer's identity behind nginx, which share their replies in Redis."""

    def __init__(
        self,
        stack: ExitStack,
        cluster: Cluster,
        models: list[Sample],
        program: str = "",
        flags: Sequence[str] = (),
    ) -> None:
        """Start the replicas with a current program, or else with that of the cluster."""
        self.program = program or cluster.program
        self.cluster = cluster
        self.models = models
        for model in models:
            cluster.sell(model)

        directory = cluster.directory
        self.redis = Daemon(stack, directory, "redis", tls=False)
        self.redis.command = ["redis-server", "--bind", HOST, "--port", str(self.redis.port)]
        self.redis.command += ["--appendonly", "yes", "--appendfsync", "always", "--save", ""]
        self.redis.command += ["--maxmemory-policy", "noeviction"]

        write_certificate(directory)
        self.replicas = [Daemon(stack, directory, f"replica{i}") for i in (1, 2)]
        for replica in self.replicas:
            replica.command = [*self._replica_command(replica), *flags]
            replica.variables = {"CERBERUS_API_KEY": API_KEY}

        self.nginx = Daemon(stack, directory, "nginx", tls=False)
        self.nginx.command = ["nginx", "-p", str(directory), "-c", "nginx.conf", "-e", "stderr"]
        config = NGINX_CONFIG.format(address=self.nginx.address, replicas=self.replicas)
        (directory / "nginx.conf").write_text(config)

        self.restore()

    def _replica_command(self, replica: Daemon) -> list[str]:
        cluster = self.cluster
        command = [self.program, "serve", *(model.name for model in self.models), "--json"]
        command += [f"--listen={replica.address}", "--tls-cert=tls.crt", "--tls-key=tls.key"]
        command += [f"--home={replica.name}", "--identity=buyer/identity.key"]
        command += [f"--node={cluster.urls}", f"--author={cluster.author}"]
        command += ["--max-price=1", f"--budget={QUOTA}"]
        command.append(f"--replies=redis://{self.redis.address}")
        return command

    def restore(self) -> None:
        """Start or resume all processes, and wait until they are ready."""
        self.redis.start()
        self.redis.check_alive()
        self.cluster.restore()

        servers = [*self.replicas, self.nginx]
        for server in servers:
            server.start()
        for server in servers:
            server.wait_until_ready("/readyz")

    def losses(self, model: Sample) -> list[dict[str, Any]]:
        """Return the log records of a model's losses, from all incarnations of the replicas."""
        lines = [line for replica in self.replicas for line in replica.log.read_text().splitlines()]
        records = [json.loads(line) for line in lines if "a payment bought no answer" in line]
        return [record for record in records if record["model"] == model.name]


def write_certificate(directory: Path) -> None:
    """Write tls.crt and tls.key. A replica refuses proxied requests without TLS."""
    command = ["openssl", "req", "-x509", "-nodes", "-subj", "/CN=localhost", "-days", "90"]
    command += ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256"]
    command += ["-out", "tls.crt", "-keyout", "tls.key"]
    subprocess.run(command, cwd=directory, check=True, capture_output=True)
