"""Stock clients call `cerberus serve`, and a real MLflow server answers the same requests."""

import json
import os
import socket
import subprocess
import sys
import tempfile
import time
import unittest
from contextlib import suppress
from pathlib import Path

import mlflow.sklearn
import numpy as np
import requests
import xgboost
from sklearn.datasets import load_diabetes
from sklearn.linear_model import LogisticRegression, Ridge

import cerberus_host as cerberus

X, PROGRESS = load_diabetes(return_X_y=True, as_frame=True)
WORSE = (PROGRESS > 140).astype(int)
GAPS = X.mask(np.random.default_rng(0).random(X.shape) < 0.1)
GAPS.iloc[3] = np.nan
SCORE, KEY = "cerberus.score.v1.ScoreService/Score", "Authorization: Bearer key"


def bodies(rows):
    """Yield the content type and body of requests in each format, and of invalid ones."""
    if isinstance(rows, np.ndarray):
        forms = [{"inputs": rows.tolist()}, {"instances": rows.tolist()}]
        forms += [{"dataframe_split": {"data": rows.tolist()}}, {"inputs": rows[:, 1:].tolist()}]
    else:
        yield "text/csv", rows.to_csv(index=False)
        yield "application/vnd.apache.parquet", rows.to_parquet()
        yield "application/vnd.apache.parquet", rows[:1].to_parquet()
        records = rows.to_dict("records")
        forms = [
            {"dataframe_records": records},
            {"dataframe_records": [records[0] | {"id": 7}]},
            {"dataframe_split": rows[rows.columns[::-1]].to_dict("split")},
            {"instances": records},
            {"inputs": records},
            {"inputs": rows.to_dict("list")},
            {"dataframe_records": rows.drop(columns="bmi").to_dict("records")},
            {"dataframe_records": [records[0] | {"bmi": "high"}]},
            {"inputs": records, "instances": records},
        ]
    yield from (("application/json", json.dumps(form)) for form in forms)
    yield from [("application/json", "{"), ("text/plain", "1")]


class ServeTest(unittest.TestCase):
    """Each test seals a model on a node that they share."""

    @classmethod
    def setUpClass(cls):
        """Start the node."""
        os.environ.update(CERBERUS_API_KEY="key", MLFLOW_DISABLE_TELEMETRY="true")
        cls.node = cls.enterClassContext(cerberus.LocalNode(proofs=False))
        cls.out = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))

    def start(self, *command):
        """Start a server whose last argument ends with a port, and return its address."""
        with socket.create_server(("127.0.0.1", 0)) as free:
            port = free.getsockname()[1]
        server = subprocess.Popen([*command[:-1], f"{command[-1]}{port}"], cwd=self.out)
        self.addCleanup(self.enterContext(server).terminate)
        while server.poll() is None:
            with suppress(requests.ConnectionError):
                self.assertEqual(requests.get(f"http://127.0.0.1:{port}/ping").text, "\n")
                return f"127.0.0.1:{port}"
            time.sleep(0.2)
        raise AssertionError(f"{command} has exited")

    def compare(self, name, model, rows, method="predict", atol=0.0, **options):
        """Serve a model both ways, compare the replies, and return our address."""
        module = cerberus.export(model, rows, None, name, out=self.out, sealed=True, **options)
        self.node.run("seal", "publish", str(module))
        mlflow.sklearn.save_model(
            model,
            self.out / f"mlflow-{name}",
            signature=mlflow.models.infer_signature(rows),
            pip_requirements=[],
            pyfunc_predict_fn=method,
            serialization_format="cloudpickle",
        )
        flags = [f"--node={self.node.url}", f"--home={self.node.home}"]
        flags += ["--predictions=probabilities"] * (method == "predict_proba")
        ours = self.start("cerberus", "serve", name, *flags, "--listen=127.0.0.1:")
        flags = [f"--model-uri=mlflow-{name}", "--env-manager=local", "--port="]
        theirs = self.start(sys.executable, "-m", "mlflow", "models", "serve", *flags)
        for kind, body in bodies(rows[:40]):
            with self.subTest(kind=kind, body=body[:60]):
                headers = {"Content-Type": kind, "Authorization": "Bearer key"}
                got, want = (
                    requests.post(f"http://{address}/invocations", body, headers=headers)
                    for address in (ours, theirs)
                )
                self.assertEqual(got.status_code, want.status_code, (got.text, want.text[-300:]))
                if want.status_code == 400:
                    self.assertLessEqual({"error_code", "message"}, got.json().keys())
                elif want.ok:
                    self.assertEqual(got.json().keys(), want.json().keys())
                    got, want = (np.array(r.json()["predictions"]) for r in (got, want))
                    np.testing.assert_allclose(got, want, 0, atol, strict=True)
        return ours

    def test_labels(self):
        """Classes keep their type."""
        self.compare("labels", LogisticRegression(C=100).fit(X, WORSE), X)

    def test_array(self):
        """A model without column names takes tensors."""
        self.compare("array", Ridge().fit(X.to_numpy(), PROGRESS), X.to_numpy(), atol=0.05)

    def test_stock_clients(self):
        """Trees with gaps and reasons answer curl, grpcurl and a generated Java client."""
        model = xgboost.XGBClassifier(n_estimators=6, max_depth=3).fit(GAPS, WORSE)
        reasons = {"Body": list(X)[:4], "Blood": list(X)[4:]}
        at = self.compare(
            "trees", model, GAPS, "predict_proba", 1e-3, reasons=reasons, garbled=True
        )
        request = (
            f'{{"rows": {GAPS[:40].to_json(orient="records", double_precision=15)}, "why": true}}'
        )
        java = Path(__file__).parents[3] / "examples/java"
        for command in [
            ["curl", "-sH", KEY, "--json", "@-", f"http://{at}/{SCORE}"],
            ["grpcurl", "-plaintext", "-H", KEY, "-d", "@", at, SCORE],
            ["mvn", "-q", "-f", java, "compile", "exec:java", f"-Dexec.args={at}"],
        ]:
            with self.subTest(command[0]):
                out = subprocess.check_output(command, input=request, text=True)
                results = json.loads(out[out.index("{") : out.rindex("}") + 1])["results"]
                for r, want in zip(results, model.predict_proba(GAPS[:40])[:, 1], strict=True):
                    self.assertAlmostEqual(r["scores"]["1"], want, delta=r["statedErrors"]["1"])
                    self.assertEqual({why["input"] for why in r["why"]["reasons"]}, set(reasons))
