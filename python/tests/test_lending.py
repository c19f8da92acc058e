"""The models of lenders and insurers: their answers, secrets, reasons and refusals."""

import io
import re
import struct
import tempfile
import unittest
from contextlib import redirect_stdout
from functools import partial
from pathlib import Path

import catboost
import category_encoders
import lightgbm
import numpy as np
import optbinning
import pandas as pd
import statsmodels.api as sm
import xgboost
from imblearn import over_sampling, pipeline
from interpret.glassbox import ExplainableBoostingClassifier
from sklearn import ensemble, preprocessing
from sklearn.base import BaseEstimator, TransformerMixin
from sklearn.calibration import CalibratedClassifierCV
from sklearn.compose import make_column_transformer
from sklearn.impute import SimpleImputer
from sklearn.linear_model import LogisticRegression
from sklearn.pipeline import make_pipeline

import brains
import cerberus_host as cerberus

SMALL = {"n_estimators": 6, "max_depth": 3, "learning_rate": 0.4}
CAT = SMALL | {"verbose": 0, "allow_writing_files": False, "thread_count": 1}
Light = partial(lightgbm.LGBMClassifier, verbose=-1, **SMALL)
Extreme = partial(xgboost.XGBClassifier, **SMALL)
Cat = partial(catboost.CatBoostClassifier, **CAT)
Calibrated = partial(CalibratedClassifierCV, cv=2, ensemble=False)
HELD_OUT, LATER, TEXTS = slice(300), slice(300, 700), ["job", "home"]


def applicants():
    """Return rows, and whether each has defaulted."""
    random = np.random.default_rng(0)
    job, home = random.integers(4, size=(2, 2000))
    X = pd.DataFrame(random.lognormal(3, 0.5, (2000, 3)), columns=["debt", "income", "age"])
    risk = np.log(X.debt / X.income) - X.age / 20 + job / 2 + 2 * (job == home)
    X["job"] = np.array(["fixed", "free", "part", "öther"], object)[job]
    X["home"] = np.array(["owner", "parents", "rent", "none"], object)[home]
    return X, (risk + random.logistic(size=2000) > 1).astype(int).rename("bad")


FULL, BAD = applicants()
NUMBERS, NATIVE = FULL.drop(columns=TEXTS), FULL.astype(dict.fromkeys(TEXTS, "category"))
GAPS = FULL.mask(np.random.default_rng(1).random(FULL.shape) < 0.1)


class Custom(TransformerMixin, BaseEstimator):
    """A user's own step."""

    def __init__(self, function):
        """Hold a function of a DataFrame."""
        self.function = function

    def fit(self, X, y):
        """Mark the step as fitted."""
        self.fitted_ = True
        return self

    def transform(self, X):
        """Apply the function."""
        return self.function(X)


def before(step, model, columns=TEXTS):
    """Return a pipeline that applies a step to some columns."""
    return make_pipeline(make_column_transformer((step, columns), remainder="passthrough"), model)


def shown(module, values):
    """Return the values that a module holds as floats, or as decimals of either sign."""
    data = module.read_bytes()
    decimals = np.array(re.findall(rb"\d+\.\d+(?:e[-+]\d\d)?", data), dtype=float)
    return [
        value
        for value in np.abs(values)
        if float(f"{value:.4g}") != value
        and (np.isclose(decimals, value, 1e-6, 0).any() or struct.pack("<d", value) in data)
    ]


class LendingTest(unittest.TestCase):
    """Each model is sealed, and answers later rows as its library does."""

    def setUp(self):
        """Create a directory."""
        self.out = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def export(self, model, X, **options):
        """Seal a model, and keep its whole report."""
        options["options"] = [*options.get("options", ()), "--verbose"]
        with redirect_stdout(io.StringIO()) as printed:
            module = cerberus.export(
                model, X[HELD_OUT], None, "m", out=self.out, sealed=True, **options
            )
        self.printed = printed.getvalue()
        return module

    def check(self, model, X, want=None, *, exact=True, secrets=(), **options):
        """Compare the last number of each answer, and search the module for secrets."""
        module = self.export(model, X, **options)
        report = brains.read_report(module)
        self.assertEqual(report["sealed"]["exact"], exact, self.printed)
        want = np.asarray(model.predict_proba(X)[:, -1] if want is None else want)[LATER]
        answers = brains.ask_clear(module, X[LATER].drop(columns=list(options.get("formulas", ()))))
        got = [answer[report["same"]["numbers"][-1]["name"]] for answer in answers]
        np.testing.assert_allclose(got, want, 1e-5 if exact else 3e-3, 1e-4)
        self.assertEqual(shown(module, secrets), [])
        return module

    def refused(self, advice, model, X, **options):
        """Expect a refusal."""
        with self.assertRaisesRegex(cerberus.ExportError, advice):
            self.export(model, X, **options)

    def test_saved_models(self):
        """The command names each format, and its advice works."""
        stopped = Extreme(early_stopping_rounds=2, learning_rate=3)
        stopped.fit(NUMBERS[900:], BAD[900:], eval_set=[(NUMBERS[:900], BAD[:900])], verbose=False)
        focal = Cat(loss_function="Focal:focal_alpha=0.4;focal_gamma=2")
        for name, library, model, X in [
            ("m.txt", "LightGBM", Light().fit(NATIVE, BAD), NATIVE),
            ("m.json", "XGBoost", stopped, NUMBERS),
            ("m.ubj", "XGBoost", Extreme(enable_categorical=True).fit(NATIVE, BAD), NATIVE),
            ("m.cbm", "CatBoost", Cat(cat_features=TEXTS).fit(FULL, BAD), FULL),
            ("focal.cbm", "CatBoost", focal.fit(NUMBERS, BAD), NUMBERS),
        ]:
            with self.subTest(name):
                path = self.out / name
                getattr(model, "booster_", model).save_model(str(path))
                with self.assertRaisesRegex(
                    AssertionError, f"{library} model.*cerberus_host.export"
                ):
                    brains.command("cerberus", "brain", "import", path)
                self.check(path, X, model.predict_proba(X)[:, 1])
                path.write_bytes(path.read_bytes()[:700])
                self.refused("cannot be loaded", path, X)

    def test_encoders(self):
        """The values of encoders stay secret."""
        model = before(preprocessing.TargetEncoder(), Extreme()).fit(GAPS, BAD)
        self.check(model, GAPS, secrets=np.concatenate(model[0].transformers_[0][1].encodings_))
        codes = FULL.assign(home=NATIVE.home.cat.codes * 7.0)
        for X, last, exact in (
            (FULL[TEXTS], LogisticRegression(), True),
            (codes, Light(), True),
            (FULL, LogisticRegression(), False),
        ):
            model = make_pipeline(category_encoders.WOEEncoder(cols=TEXTS), last).fit(X, BAD)
            self.check(model, X, exact=exact, secrets=pd.concat(model[0].mapping))
        X = FULL.assign(job=FULL.job.mask(FULL.index == 5, "Sole trader"))
        module = self.check(Cat(cat_features=TEXTS, one_hot_max_size=9).fit(FULL, BAD), X)
        self.assertNotIn(b"Sole trader", module.read_bytes())

    def test_scorecards(self):
        """Numbers beside each edge and special codes get their bins, which stay secret."""
        model = make_pipeline(preprocessing.KBinsDiscretizer(5), LogisticRegression()).fit(
            NUMBERS, BAD
        )
        X, edges = NUMBERS.copy(), model[0].bin_edges_[0]
        X.loc[300:311, "debt"] = [*edges, *np.nextafter(edges, 0)]
        module = self.check(model, X, secrets=[*edges, *model[1].coef_[0]])
        self.assertTrue(brains.read_report(module)["sealed"]["linear"])
        self.assertIn("debt is missing", brains.ask_clear(module, X[:1].assign(debt=np.nan))[0])

        X = GAPS.astype(dict.fromkeys(TEXTS, object))
        X.loc[300:350, "debt"] = 21.5
        process = optbinning.BinningProcess(list(X), special_codes=[21.5])
        card = optbinning.Scorecard(
            process, LogisticRegression(), "min_max", {"min": 300, "max": 850}
        )
        splits = card.fit(X, BAD).binning_process_.get_binned_variable("debt").splits
        self.check(card, X, card.score(X), points=True, secrets=[*splits, *card.table().Points])

        sizes = {"max_bins": 16, "max_interaction_bins": 6, "max_rounds": 20, "interactions": 2}
        machine = ExplainableBoostingClassifier(outer_bags=1, n_jobs=1, **sizes).fit(GAPS, BAD)
        self.check(machine, GAPS, secrets=[*machine.bins_[0][0], *machine.term_scores_[0]])
        self.refused(
            "without a pipeline", make_pipeline(preprocessing.FunctionTransformer(), machine), GAPS
        )

    def test_glm(self):
        """A client sends the exposure itself."""
        X, columns = NUMBERS.assign(offset=np.log(NUMBERS.age)), sm.add_constant(NUMBERS[["debt"]])
        model = sm.GLM(BAD, columns, sm.families.Poisson(), exposure=X.age).fit()
        self.refused("pass offset=", model, X)
        options = {"offset": "offset", "formulas": {"offset": "log(age)"}, "exact": False}
        self.check(model, X, model.fittedvalues, secrets=model.params, **options)
        self.refused("fit a GLM", sm.Probit(BAD, columns).fit(disp=False), X)
        fit = partial(sm.GLM.from_formula, data=FULL.assign(bad=BAD, both=X.debt * X.age))
        probit, logit = sm.families.Binomial(sm.families.links.Probit()), sm.families.Binomial()
        self.refused("Probit.*use Logit", fit("bad ~ job", family=probit).fit(), FULL)
        self.refused("public_products=True", fit("bad ~ debt:age", family=logit).fit(), FULL)
        model, X = fit("bad ~ job + both", family=logit).fit(), FULL.assign(both=X.debt * X.age)
        self.check(model, X, model.fittedvalues, exact=False, formulas={"both": "debt * age"})

    def test_last_steps(self):
        """A calibration is secret, or public by the author's option."""
        for inner, method, X, public in [
            (Extreme(), "sigmoid", NUMBERS, True),
            (Cat(), "sigmoid", NUMBERS, True),
            (Light(), "sigmoid", NATIVE, False),
            (Light(), "isotonic", NUMBERS, True),
            (Extreme(), "temperature", NUMBERS, False),
        ]:
            with self.subTest(inner=type(inner).__name__, method=method):
                model = Calibrated(inner, method=method).fit(X, BAD)
                fitted = vars(model.calibrated_classifiers_[0].calibrators[0])
                values = np.hstack(
                    [fitted.get(k, ()) for k in ("a_", "b_", "beta_", "X_thresholds_")]
                )
                if public:
                    self.refused("public_last_steps=True", model, X)
                module = self.check(model, X, public_last_steps=public)
                self.assertEqual(bool(shown(module, values)), public)
                self.assertEqual("parameters of its last steps" in self.printed, public)
        self.refused("True or False", model, X, public_last_steps="no")
        three = BAD + (FULL.age > 30)
        self.refused('use method="temperature"', Calibrated(Extreme()).fit(X, three), X)
        self.check(Calibrated(Extreme(), method="temperature", ensemble=True).fit(X, three), X)
        forest = ensemble.RandomForestClassifier(4, max_depth=3, random_state=0)
        self.refused(
            'use method="sigmoid"', Calibrated(forest, method="temperature").fit(X, BAD), X
        )
        self.check(Calibrated(forest).fit(X, BAD), X)

    def test_means(self):
        """Voters, folds and sums export without an option."""
        X, voters = NUMBERS, [("a", Light()), ("b", Extreme())]
        self.refused('voting="soft"', ensemble.StackingClassifier(voters, cv=2).fit(X, BAD), X)
        self.check(ensemble.VotingClassifier(voters, voting="soft").fit(X, BAD), X)
        settings = {"objective": "poisson", "verbose": -1, "num_leaves": 4}
        folds = lightgbm.cv(settings, lightgbm.Dataset(X, BAD), 3, nfold=3, return_cvbooster=True)
        self.check(folds["cvbooster"], X, np.mean(folds["cvbooster"].predict(X), axis=0))
        self.refused("same order", [Light().fit(rows, BAD) for rows in (X, X.iloc[:, ::-1])], X)
        total = catboost.sum_models(
            [catboost.CatBoostRegressor(**CAT).fit(X[i::2], BAD[i::2]) for i in (0, 1)]
        )
        self.check(total, X, total.predict(X))

    def test_pipelines(self):
        """Samplers, categories that pass a step, and unusual settings export."""
        X, scaler = NUMBERS, preprocessing.StandardScaler
        self.check(
            pipeline.make_pipeline(scaler(), over_sampling.SMOTE(), Extreme()).fit(X, BAD), X
        )
        model = before(scaler(), Light(), list(X)).set_output(transform="pandas").fit(NATIVE, BAD)
        self.check(model, NATIVE, secrets=model[0].transformers_[0][1].mean_)
        rows = xgboost.DMatrix(X, BAD)
        model = xgboost.train(
            {"objective": "multi:softprob", "num_class": 2, "max_depth": 2}, rows, 2
        )
        self.check(model, X, model.predict(rows)[:, 1])
        model = catboost.CatBoost(CAT | {"loss_function": "Poisson"}).fit(X, BAD)
        self.check(model, X, model.predict(X))
        X = X.rename(columns={"debt": "debt\\Income"})
        self.check(Light().fit(X, BAD), X)

    def test_advice_on_boosters(self):
        """Each refusal's fix leads to a Brain."""
        X = FULL[TEXTS].assign(job=FULL.job.mask(FULL.index.isin(range(300, 330)), "rare"))
        settings = {"cat_features": TEXTS, "n_estimators": 12}
        self.refused("max_ctr_complexity=1", Cat(max_ctr_complexity=2, **settings).fit(X, BAD), X)
        model = Cat(max_ctr_complexity=1, **settings).fit(X, BAD)
        self.refused("lacks 1 of those of 'job'.*CategoricalDtype", model, X)
        self.check(model, X.astype("category"))
        X, regressor = NUMBERS, partial(catboost.CatBoostRegressor, **CAT)
        self.refused(
            'loss_function="RMSE"', regressor(loss_function="RMSEWithUncertainty").fit(X, BAD), X
        )
        model = regressor(loss_function="RMSE").fit(X, BAD)
        self.check(model, X, model.predict(X))
        empty, blank = (
            GAPS[TEXTS].replace("fixed", word).astype("category") for word in ("", "blank")
        )
        self.refused("'job' has empty texts.*\"blank\"", Light().fit(empty, BAD), empty)
        self.check(Light().fit(blank, BAD), blank)

    def test_advice_on_steps(self):
        """A step that is no table of single columns is refused, and becomes a formula."""
        X = GAPS.drop(columns=TEXTS)

        def ratio(X):
            return X.assign(load=X.debt / X.income)

        for step, advice in [
            (Custom(lambda X: X.assign(debt=np.tanh(X.debt))), "nor a step function.*formulas="),
            (Custom(lambda X: X.assign(over=X.debt > X.income)), "combines 'debt' and 'income'"),
            (preprocessing.FunctionTransformer(ratio), "export the steps after it.*formulas="),
        ]:
            model = make_pipeline(step, SimpleImputer(), Light()).fit(X, BAD)
            self.refused(advice, model, X)
        formulas = {"load": "debt / income"}
        self.refused("X lacks the column 'load'", model[1:], X, formulas=formulas)
        self.refused("formula of training", model[1:], ratio(X), formulas={"load": "income / debt"})
        self.check(model[1:], ratio(X), formulas=formulas, secrets=model[1].statistics_)
        self.assertIn("the formula load=debt / income", self.printed)

        lowered = Custom(lambda X: X.apply(lambda column: column.str.lower() == "fixed"))
        self.refused(
            "tells unknown values of 'job' apart", before(lowered, Light()).fit(FULL, BAD), FULL
        )
        hidden = Custom(lambda X: "FIXED".lower() == X)
        model = before(hidden, Light()).fit(FULL, BAD)
        self.refused("does not store the categories of 'job'", model, FULL)
        self.check(model, NATIVE)

    def test_cases_beyond_the_rows(self):
        """Gaps, special codes and rules count even if no held-out row has them."""
        X = FULL.astype(dict.fromkeys(TEXTS, object))
        X.loc[(X.index >= 300) & (X.age < 12), "job"] = None
        self.check(before(preprocessing.TargetEncoder(), Light()).fit(X, BAD), X)

        # WOEEncoder encodes a category of one row as unknown, and clients would ignore its case.
        X = FULL[TEXTS].assign(job=FULL.job.mask(FULL.index == 300, "FIXED"))
        self.check(
            make_pipeline(category_encoders.WOEEncoder(), LogisticRegression()).fit(X, BAD), X
        )

        pooling = {"min_frequency": 5, "handle_unknown": "infrequent_if_exist"}
        model = make_pipeline(preprocessing.OneHotEncoder(**pooling), LogisticRegression())
        self.check(model.fit(X, BAD), X, exact=False)

        # A module that listed only the special category would reveal it.
        flag = before(Custom(lambda X: X.isin(["parents"])), Light(), ["home"])
        X = FULL.drop(columns="job")
        self.assertIn(
            b'rent"', self.check(flag.fit(X, BAD), X).read_bytes().partition(b"parents")[2]
        )

        X = NUMBERS.assign(ratio=NUMBERS.debt / NUMBERS.income)
        model = make_pipeline(SimpleImputer(missing_values=-999), Light()).fit(X, BAD)
        module = self.check(model, X, formulas={"ratio": "debt / income"})
        self.assertIsInstance(brains.ask_clear(module, NUMBERS[:1].assign(debt=np.nan))[0], str)

        def special(X, code=27.25):
            return (X > 20) & (code != X)

        X = NUMBERS.assign(debt=NUMBERS.debt.mask((X.index >= 300) & (FULL.age < 12), 27.25))
        self.check(make_pipeline(Custom(lambda X: special(X)), LogisticRegression()).fit(X, BAD), X)
        rare = Custom(lambda X: X.assign(both=(X.debt > 200) & (X.age > 200)))
        self.refused("combines 'debt' and 'age'", make_pipeline(rare, Light()).fit(X, BAD), X)

        X = NUMBERS.assign(over=1.0 * (X.debt > X.income), debt=X.debt)
        model = Light().fit(X[["age", "over"]], BAD)
        options = {"formulas": {"over": "debt > income"}, "reasons": {"Load": ["debt", "income"]}}
        module = self.export(model, X, **options)
        self.assertIn('for "1": age; Load.', self.printed)
        self.assertIn(
            "debt is missing", brains.ask_clear(module, NUMBERS[:1].assign(debt=np.nan))[0]
        )

        card = optbinning.Scorecard(
            optbinning.BinningProcess(["debt", "age"]), LogisticRegression()
        )
        self.export(card.fit(X, BAD), X, points=True, reasons={"Debt": ["debt"]})
        self.assertIn('for "points"', self.printed)  # Unscaled points rise with the risk.

    def test_reasons(self):
        """Under encryption, the reasons for lost points follow XGBoost's own TreeSHAP."""
        model = Extreme(enable_categorical=True, n_estimators=12).fit(NATIVE, BAD)
        groups = {"Debt, and income": ["debt", "income"], "Situation": TEXTS}
        linear = LogisticRegression().fit(NUMBERS, BAD.map({0: "good", 1: "bad"}))
        self.refused("additive=True", linear, NUMBERS, reasons={"Debt": ["debt"]})
        self.refused(
            r"set adverse to one of \['bad', 'good'\]", linear, NUMBERS, points=cerberus.Points()
        )
        want = 600 + 20 * np.log2(np.exp(linear.decision_function(NUMBERS)) / 50)
        self.check(
            linear, NUMBERS, want.clip(300), exact=False, points=cerberus.Points(), adverse="bad"
        )

        module = self.export(model, NATIVE, reasons=groups, points=cerberus.Points())
        rows = NATIVE[LATER][:200]
        with cerberus.LocalNode(proofs=False) as node, node.client() as client:
            client.publish_seal(module)
            frame, one = client.ask("m", rows, why=True), client.ask("m", rows.iloc[0], why=True)
            scored = client.model("m").scorer()(rows[:1])
        shap = model.get_booster().predict(
            xgboost.DMatrix(rows, enable_categorical=True), pred_contribs=True
        )
        lost = pd.DataFrame(shap[:, :-1] * 20 / np.log(2), rows.index, rows.columns)
        lost = pd.DataFrame(
            {name: lost[own].sum(axis=1) for name, own in (groups | {"age": ["age"]}).items()}
        )
        np.testing.assert_allclose(
            frame["points"], 600 - 20 * np.log2(50 * np.exp(shap.sum(axis=1))), atol=0.1
        )
        refused = frame["points"] < frame["points"].quantile(0.3)
        self.assertGreater((frame["reason 1"] == lost.idxmax(axis=1))[refused].mean(), 0.85)
        self.assertAlmostEqual(one.why.score, -lost.iloc[0].sum(), delta=0.1)
        for table in frame, scored:
            self.assertEqual(tuple(table.filter(like="reason").iloc[0].dropna()), one.why.main)


if __name__ == "__main__":
    unittest.main()
