"""The option garbled chooses the protocol of a client or a scorer, and results name it."""

import json
import pickle

import lightgbm
import numpy as np

import cerberus_host as cerberus
from loans import applicants, export
from support import Case, shared_node


class GarbledClientTest(Case):
    """A small forest with garbled rows."""

    def test_modes(self):
        """A scorer can insist on garbled rows, but cannot lift that demand of its client."""
        X = applicants(600, 1).drop(columns="id")
        y = X.debt * X.years
        trained = lightgbm.LGBMRegressor(n_estimators=5, num_leaves=3, verbose=-1).fit(X, y)
        module = export(trained, X, y, "keyless", sealed=True, garbled=True)
        shared_node().run("seal", "publish", module)
        rows = X[:3]

        with shared_node().client(garbled="always") as client:
            self.assertGreater(client.describe("keyless").garbled_bytes, 0)
            scores = client.ask("keyless", rows)
            np.testing.assert_allclose(scores["answer"], trained.predict(rows), atol=0.02)
            self.assertEqual(scores.attrs["protocol"], "garbled")
            with self.assertRaisesRegex(cerberus.UsageError, 'has garbled="always"'):
                client.model("keyless").scorer(garbled="never")(rows)

        # A worker's copy of a scorer keeps its mode, and so generates no key.
        keys = shared_node().run("keys", "list", "--json")
        with shared_node().client(garbled="never") as client:
            scorer = client.model("keyless").scorer(budget=0, garbled="always")
            (scores,) = pickle.loads(pickle.dumps(scorer)).batches([rows])
            np.testing.assert_allclose(scores["answer"], trained.predict(rows), atol=0.02)
        self.assertEqual(shared_node().run("keys", "list", "--json"), keys)

        with self.assertRaisesRegex(cerberus.UsageError, "garbled must be"):
            cerberus.Client(garbled=True)

        self.check_signer("keyless", rows)

    def check_signer(self, name, rows):
        """A required signer signs the answers, also for a worker's copy of the client."""
        (member,) = json.loads(shared_node().run("seal", "show", name, "--json"))["members"]
        stranger = "0x" + "1" * 40

        with shared_node().client(signer=[stranger, member]) as client:
            self.assertIn(member, client.ask(name, rows.iloc[0].to_dict()).proof.text)

        with shared_node().client(signer=stranger) as client:
            copy = pickle.loads(pickle.dumps(client))
            with copy, self.assertRaisesRegex(cerberus.CerberusError, "no required signer"):
                copy.ask(name, rows)

        with self.assertRaisesRegex(cerberus.UsageError, "signer must be"):
            cerberus.Client(signer=[])
