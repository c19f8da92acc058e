"""Explanations agree with scikit-learn's weights and with the shap package."""

import contextlib
import io

import numpy as np
import pandas as pd
import shap
from sklearn.datasets import load_breast_cancer, load_diabetes, load_wine
from sklearn.ensemble import GradientBoostingRegressor
from sklearn.linear_model import LogisticRegression, Ridge
from sklearn.neural_network import MLPClassifier
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import StandardScaler

import cerberus_host as cerberus
from support import Case, shared_client


class ExplanationTest(Case):
    """Each test explains three rows of a public data set."""

    def explain(self, name, model, load):
        """Yield each row with its reference, its effects and its explanation."""
        X, y = load(return_X_y=True, as_frame=True)
        with contextlib.redirect_stdout(io.StringIO()):
            module = cerberus.export(model.fit(X, y), X, y, name, out=self.directory)
        shared_client().register(module)
        reference = X.mean().where((X % 1 != 0).any(), X.mean().round())
        for _, row in X.iloc[[0, 100, 150]].iterrows():
            why = shared_client().ask(name, row, why=True).why
            effects = pd.Series({r.input: r.effect for r in why.reasons})
            yield row, reference, effects.reindex(X.columns, fill_value=0), why

    def compare(self, name, got, want, share):
        """Require errors of at most a share of the largest effect."""
        error = np.abs(got - want).max() / np.abs(want).max()
        print(f"{name}: {error:.2%} of the largest effect")
        self.assertLess(error, share)

    def test_linear(self):
        """An effect is a weight times the difference from the mean."""
        for name, last, load in [
            ("why-ridge", Ridge(), load_diabetes),
            ("why-two", LogisticRegression(), load_breast_cancer),
            ("why-three", LogisticRegression(), load_wine),
        ]:
            model = make_pipeline(StandardScaler(), last)
            for row, reference, effects, why in self.explain(name, model, load):
                weights = last.coef_
                if weights.ndim == 2:
                    weights = np.vstack([-weights, weights]) if len(weights) == 1 else weights
                    weights = weights[int(why.target)]
                self.compare(name, effects, weights * (row - reference) / model[0].scale_, 0.002)

    def test_trees(self):
        """Ten fields have exact values, and thirty are sampled."""
        for name, load, share in [
            ("why-ten", load_diabetes, 0.002),
            ("why-thirty", load_breast_cancer, 0.15),
        ]:
            model = GradientBoostingRegressor(n_estimators=20, random_state=1)
            for row, reference, effects, why in self.explain(name, model, load):
                explainer = shap.TreeExplainer(model, reference.to_frame().T)
                self.assertEqual(why.sampled, len(row) > 11)
                want = pd.Series(explainer.shap_values(row.to_frame().T)[0], row.index)
                self.compare(name, effects, want, share)
                for r in why.reasons:
                    self.assertAlmostEqual(r.effect, want[r.input], delta=4 * r.error + 1e-3)

    def test_network(self):
        """The Brain approximates the activations, so it differs from the model that shap sees."""
        network = MLPClassifier((16,), "tanh", max_iter=2000, random_state=1)
        model = make_pipeline(StandardScaler(), network)
        for row, reference, effects, why in self.explain("why-network", model, load_breast_cancer):
            sign = 2 * int(why.target) - 1
            explainer = shap.PermutationExplainer(
                lambda X: model.predict_log_proba(X) @ [-1, 1], reference.to_frame().T, seed=1
            )
            want = sign * explainer(row.to_frame().T, max_evals=30000).values[0]
            self.assertTrue(why.sampled)
            self.compare("why-network", effects, want, 0.25)

    def test_empty_reference(self):
        """sentiment refuses the empty request, which is still every request's baseline."""
        texts = ["not good", "not bad", "great!", "good", "boring Zorblax"]
        baselines = [abs(shared_client().ask("sentiment", t, why=True).why.baseline) for t in texts]
        np.testing.assert_allclose(baselines, baselines[0], atol=1e-6)
