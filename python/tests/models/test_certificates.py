"""A certificate has LightGBM's scores, and exposes those of a model that lacks one tree."""

import lightgbm
import numpy as np
import pandas as pd

import cerberus_host as cerberus
from loans import export
from support import Case, shared_client, shared_node


class CertificateTest(Case):
    """A buyer, a vendor and an auditor, each with a home."""

    def test_dispute(self):
        """The model has three classes, categories, missing values and lists of cuts."""
        random = np.random.default_rng(0)
        X = pd.DataFrame(
            {
                "debt": np.where(random.random(900) < 0.3, np.nan, random.normal(size=900)),
                "trade": pd.Categorical(random.choice(list("abcdefgh"), 900)),
            },
            index=[f"p{i}" for i in range(900)],
        )
        y = (X.debt.fillna(1) > 0) + X.trade.isin(list("adg")).astype(int)
        model = lightgbm.LGBMClassifier(n_estimators=3, num_leaves=4, verbose=-1)
        model.fit(X[:600], y[:600])
        vendor, rows = shared_client(), X[600:]
        vendor.publish_seal(export(model, rows, y[600:], "grade", sealed=True, public_cuts=True))
        honest, cheap = (
            pd.DataFrame(model.predict_proba(rows, num_iteration=n), rows.index, ["0", "1", "2"])
            for n in (3, 2)
        )

        buyer = cerberus.Client(shared_node().url, home=self.directory / "buyer")
        only = sorted([rows.debt.isna().idxmax(), rows.debt.idxmin()])
        with self.assertRaisesRegex(
            cerberus.UsageError, "(?s)consent=True.* 2 of 300.*debt, trade"
        ):
            buyer.challenge("grade", rows, cheap, only=only)
        options, excerpt = {"only": only, "consent": True}, self.directory / "dispute"
        request, other = self.directory / "a.request", self.directory / "b.request"
        buyer.challenge("grade", rows, cheap, out=request, excerpt=excerpt, **options)
        buyer.challenge("grade", rows, honest, out=other, **options)
        self.assertEqual(request.read_bytes(), other.read_bytes())
        certificate = vendor.prove(request, requester=buyer.address())

        with self.assertWarnsRegex(UserWarning, "labels were not compared"):
            verdict = buyer.verify(certificate, rows, honest)
        self.assertEqual(verdict.not_compared, ("labels", "identifiers"))
        self.assertEqual((verdict.matches, [row.index for row in verdict.rows]), (2, only))
        certified = pd.DataFrame([row.certified for row in verdict.rows])
        np.testing.assert_allclose(certified, honest.loc[only], atol=0.001)
        with self.assertRaisesRegex(cerberus.VerificationError, f"2 of 2 .* row '{only[0]}'"):
            buyer.verify(certificate, rows, cheap)

        auditor = cerberus.Client(home=self.directory / "auditor", author=vendor.address())
        files = certificate, excerpt / "rows.jsonl", excerpt / "scores.jsonl"
        verdict = auditor.verify(*files, requester=buyer.address(), errors="coerce")
        self.assertEqual(len(verdict.mismatches), 2)
