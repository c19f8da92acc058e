"""A block outlasts the timeout of the nginx that the manual configures."""

import json
import os
import shutil
import socket
import subprocess
import time
import unittest
from unittest import mock

import numpy as np
import pandas as pd
import pyarrow.parquet as pq

from loans import typed_model, typed_rows
from support import PATIENCE, Case, blocks, shared_node

NGINX = shutil.which("nginx") or shutil.which("/usr/sbin/nginx")
RUN = "/cerberus.v1.MemberService/Run"
ROWS = 200


@unittest.skipUnless(NGINX or os.environ.get("CI"), "nginx is not installed")
class ProxyTest(Case):
    """The shared node behind nginx."""

    def setUp(self):
        """Create a certificate that the client trusts."""
        super().setUp()
        request = "req -x509 -newkey ed25519 -nodes -keyout scores.key -out scores.crt -subj /CN=a"
        self.execute("openssl", *request.split(), "-addext", "subjectAltName=IP:127.0.0.1")
        trusted = {"SSL_CERT_FILE": str(self.directory / "scores.crt")}
        self.enterContext(mock.patch.dict(os.environ, trusted))

    def start_nginx(self, timeout):
        """Start nginx with a timeout for blocks, and return it with its port."""
        with socket.create_server(("127.0.0.1", 0)) as listener:
            port = listener.getsockname()[1]
        node = shared_node().url.partition("//")[2]
        timed = f"proxy_pass https://{node}; proxy_read_timeout {round(1000 * timeout)}ms;"
        server = blocks("docs/reference/nodes.md", "nginx")[0][0]
        for old, new in {
            "listen 443": f"listen 127.0.0.1:{port}",
            "/etc/nginx/": "",
            "127.0.0.1:7411": node,
            "location /": f"location {RUN} {{ {timed} access_log {port}.log runs; }} location /",
        }.items():
            self.assertIn(old, server)
            server = server.replace(old, new)
        kinds = ("client_body", "proxy", "fastcgi", "uwsgi", "scgi")
        (self.directory / "nginx.conf").write_text(
            "daemon off; master_process off; pid nginx.pid; events {} http { access_log off;"
            + "".join(f"{kind}_temp_path {kind};" for kind in kinds)
            + f"log_format runs '$status $request_time'; {server} }}"
        )
        nginx = subprocess.Popen([NGINX, "-p", self.directory, "-e", "errors", "-c", "nginx.conf"])
        self.addCleanup(nginx.wait)
        self.addCleanup(nginx.kill)
        deadline = time.monotonic() + PATIENCE
        while nginx.poll() is None and time.monotonic() < deadline:
            with socket.socket() as probe:
                if probe.connect_ex(("127.0.0.1", port)) == 0:
                    return nginx, port
            time.sleep(0.01)
        return self.fail((self.directory / "errors").read_text())

    def score(self, timeout):
        """Score a table through nginx, and return the status and duration of each call for it."""
        (table, frame), file = typed_rows(ROWS, 3), self.directory / "rows.parquet"
        want, out = typed_model().predict(frame), self.directory / f"{timeout}.csv"
        pq.write_table(table, file)
        (nginx, port), before = self.start_nginx(timeout), counted()
        proxy = f"--node=https://127.0.0.1:{port}"
        shared_node().run("ask", "typed", f"@{file}", f"--out={out}", proxy)
        nginx.terminate()
        nginx.wait()
        np.testing.assert_allclose(pd.read_csv(out)["answer"], want, atol=0.1)
        self.assertEqual(counted() - before, ROWS)
        return pd.read_csv(self.directory / f"{port}.log", sep=" ", names=["status", "seconds"])

    def test_slow_block(self):
        """With a timeout of a tenth of the block's time, its rows are answered and counted once."""
        timeout = self.score(60).seconds.sum() / 10
        while 504 not in set(self.score(timeout).status):  # The first block may have been slower.
            timeout /= 2


def counted():
    """Return the rows that the member has counted."""
    (report,) = json.loads(shared_node().run("seal", "show", "typed", "--json"))["reports"]
    return sum(report.get("asked", {}).values())
