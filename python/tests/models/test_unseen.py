"""Sealed Brains give the trained model's answer on kinds of rows that the import has not seen.

PIPELINES is the number of random pipelines, and START the first seed. The import gets only rows
with middling scores, common categories and whole codes, and gets their columns in another order.
"""

import os
import warnings

import lightgbm
import numpy as np
import onnx
import onnxruntime
import pandas as pd
import skl2onnx
import xgboost
from sklearn import ensemble, impute, linear_model, preprocessing
from sklearn.compose import make_column_transformer
from sklearn.model_selection import FixedThresholdClassifier
from sklearn.pipeline import make_pipeline

import brains
import cerberus_host as cerberus
from cerberus_host._process import find_program
from loans import export
from support import ROOT, Case

TOWNS = ["Basel", "Genève", "Москва", "none", "other", "São Paulo", "東京", "Zürich"]
LIGHT = {"n_estimators": 6, "num_leaves": 8, "learning_rate": 0.5, "verbose": -1, "n_jobs": 1}
EXTREME = {"n_estimators": 6, "max_depth": 3, "learning_rate": 0.5, "n_jobs": 1}
NUMBERS = ["age", "net income", "Größe"]


def make_table(random, rows=2000):
    """Return a table with two texts, a column of codes and gaps, and a target."""
    shares = 0.65 ** np.arange(len(TOWNS))
    town = random.choice(len(TOWNS), rows, p=shares / shares.sum())
    code, job = random.integers(6, size=rows), random.integers(3, size=rows)
    X = pd.DataFrame(
        {
            "town": random.permutation(TOWNS)[town],
            "age": random.integers(18, 90, rows).astype(float),
            "code": code.astype(float),
            "net income": random.lognormal(8, 1, rows).round(2),
            "job": np.array(["none", "clerk", "Bäcker"])[job],
            "Größe": np.where(random.random(rows) < 0.1, np.nan, random.normal(size=rows).round(1)),
        }
    )
    y = 3 * random.normal(size=len(TOWNS))[town] + 3 * random.normal(size=6)[code] + job
    y += X.age / 15 - np.log(X["net income"]) + X["Größe"].fillna(1) + random.normal(size=rows)
    return X, pd.Series(y, name="target")


def native(X, random):
    """Return the table with `category` columns, whose categories are not sorted."""
    kinds = {n: pd.CategoricalDtype(random.permutation(X[n].unique())) for n in ("town", "job")}
    return X.astype(kinds)


def with_task(random, library, y, **settings):
    """Return one of a library's classifier and regressor, and its targets."""
    if random.random() < 0.5:
        return library[0](**settings), (y > y.median()).astype(int)
    return library[1](**settings), y


def light(random, X, y):
    """LightGBM with categories and codes."""
    model, y = with_task(random, (lightgbm.LGBMClassifier, lightgbm.LGBMRegressor), y, **LIGHT)
    X = native(X, random)
    model.set_params(min_data_per_group=5, zero_as_missing=random.random() < 0.3)
    return model.fit(X, y, categorical_feature=["town", "code", "job"]), X, y


def extreme(random, X, y):
    """XGBoost with categories."""
    model, y = with_task(random, (xgboost.XGBClassifier, xgboost.XGBRegressor), y, **EXTREME)
    X = native(X, random)
    return model.set_params(enable_categorical=True).fit(X, y), X, y


def extreme_codes(random, X, y):
    """XGBoost with codes, and sometimes a number for missing values."""
    model, y = with_task(random, (xgboost.XGBClassifier, xgboost.XGBRegressor), y, **EXTREME)
    X, missing = X[["code", *NUMBERS]], random.choice([np.nan, -1])
    model.set_params(enable_categorical=True, feature_types=list("cqqq"), missing=missing)
    return model.fit(X.fillna(missing), y), X.fillna(missing), y


def columns(random, one_hot=False):
    """Return a step that encodes texts and codes, and imputes and scales numbers."""
    rare = {"min_frequency": 100, "handle_unknown": "infrequent_if_exist"}
    encoders = [
        preprocessing.OneHotEncoder(handle_unknown="ignore"),
        preprocessing.OneHotEncoder(**rare),
        preprocessing.OrdinalEncoder(handle_unknown="use_encoded_value", unknown_value=-1),
    ]
    numbers = make_pipeline(impute.SimpleImputer(), preprocessing.StandardScaler())
    encoder = encoders[random.integers(2 if one_hot else 3)]
    steps = (encoder, ["town", "job", "code"]), (numbers, NUMBERS)
    return make_column_transformer(*steps, sparse_threshold=0)


def forest(random, X, y):
    """Encoders before a random forest."""
    library = ensemble.RandomForestClassifier, ensemble.RandomForestRegressor
    last, y = with_task(random, library, y, n_estimators=3, max_depth=6, random_state=0)
    return make_pipeline(columns(random), last).fit(X, y), X, y


def histograms(random, X, y):
    """HistGradientBoosting with categories and codes."""
    library = ensemble.HistGradientBoostingClassifier, ensemble.HistGradientBoostingRegressor
    model, y = with_task(random, library, y, max_iter=6, max_leaf_nodes=8, learning_rate=0.5)
    X = native(X, random)
    return model.set_params(categorical_features=["town", "code", "job"]).fit(X, y), X, y


def imputed_codes(random, X, y):
    """LightGBM with codes behind an imputer, whose mean is a fractional code."""
    X = X[["code", *NUMBERS]].assign(code=X.code.mask(random.random(len(X)) < 0.05))
    model = make_pipeline(impute.SimpleImputer(), lightgbm.LGBMRegressor(**LIGHT))
    return model.fit(X, y, lgbmregressor__categorical_feature=[0]), X, y


def linear(random, X, y):
    """Encoders before a linear model."""
    last, y = with_task(random, (linear_model.LogisticRegression, linear_model.Ridge), y)
    return make_pipeline(columns(random, True), last).fit(X, y), X, y


KINDS = [light, extreme, extreme_codes, forest, histograms, imputed_codes, linear]
PIPELINES, START = int(os.environ.get("PIPELINES") or 7), int(os.environ.get("START") or 1)


def scores(model, X):
    """Return the model's number, or its probability of the second class."""
    return model.predict_proba(X)[:, 1] if hasattr(model, "predict_proba") else model.predict(X)


def unseen_rows(X, order):
    """Return the rows with extreme scores, and rows with each category, and with unknown ones."""
    changes = [("code", v) for v in (*range(8), 900, -1, -0.5, 0.5, 1.4, 2.999, 4.5)]
    for name in {"town", "job"} & set(X):
        changes += [(name, v) for v in [*X[name].unique(), "Ålesund"]]
    rows = [X.iloc[order[:20]], X.iloc[order[-20:]]]
    for i, (name, value) in enumerate(sorted(changes, key=str)):
        rows.append(X[4 * i :][:4].assign(**{name: value}))
    return pd.concat(rows, ignore_index=True)


class UnseenCase(Case):
    """Exports and compares."""

    def setUp(self):
        """Silence the libraries."""
        super().setUp()
        warnings.simplefilter("ignore")

    def seal(self, model, X, y, **options):
        """Export a sealed model, and return its module and the report on the seal."""
        module = export(model, X, y, "unseen", sealed=True, **options)
        return module, brains.read_report(module)["sealed"]

    def assert_scores(self, module, rows, want, tolerance=2e-5):
        """Check a Brain's last number before the rounding, with the columns in reverse order."""
        for i, answer in enumerate(brains.ask_clear(module, rows[rows.columns[::-1]])):
            self.assertIsInstance(answer, dict, rows.iloc[i])
            got = answer["1"] if answer.get("label") else list(answer.values())[-1]
            limit = tolerance * max(1, np.abs(want).max())
            self.assertAlmostEqual(got, want[i], delta=limit, msg=rows.iloc[i].to_dict())


class RandomTest(UnseenCase):
    """Each seed is a subtest."""

    def test_pipelines(self):
        """Trees are exact and agree on every row, and linear models agree within their error."""
        for seed in range(START, START + PIPELINES):
            with self.subTest(seed=seed, kind=KINDS[seed % len(KINDS)].__name__):
                self.check_seed(seed, KINDS[seed % len(KINDS)])

    def test_codes(self):
        """An unknown code is missing behind an encoder, and an imputed one is truncated."""
        self.check_seed(18, histograms)
        self.check_seed(26, imputed_codes)

    def check_seed(self, seed, kind):
        """Import one model with its usual rows."""
        random = np.random.default_rng(seed)
        model, X, y = kind(random, *make_table(random))
        order = np.argsort(scores(model, X), kind="stable")
        usual = random.permutation(order[200:-200])
        if "town" in X:
            usual = usual[X.town.iloc[usual].isin(X.town.value_counts().index[:4])]
        given = X.iloc[usual[:300]][random.permutation(X.columns)]
        module, sealed = self.seal(model, given, y.iloc[usual[:300]])
        self.assertEqual(sealed["exact"], kind is not linear)
        rows = unseen_rows(X, order)
        # A `category` column makes an unknown category a missing value.
        want = scores(model, rows.astype(X.dtypes.to_dict()))
        self.assert_scores(module, rows, want, 2e-5 if sealed["exact"] else 2e-3)

    def test_last_steps(self):
        """Trees of credit points have a floor or a cap that no row of the import reaches."""
        for seed in range(START, START + 1 + PIPELINES // 7):
            random = np.random.default_rng(seed)
            X, y = make_table(random)
            X = X[["age", "code", "net income"]].astype(np.float32)
            model = ensemble.GradientBoostingRegressor(n_estimators=4, learning_rate=0.6)
            points = model.fit(X.values, 600 + 40 * y).predict(X.values)
            limits = np.quantile(points, [0.02, 0.98]).round()
            steps = [[("Clip", limits)], [("Max", limits[:1]), ("Min", limits[1:])]][seed % 2]
            usual = X[(points > limits[0]) & (points < limits[1])][:300]
            with self.subTest(seed=seed):
                file = self.with_steps(model, X, steps)
                module = self.import_file(file, usual)
                rows = X.iloc[np.argsort(points)[::20]]
                want = onnxruntime.InferenceSession(file).run(None, {"X": rows.values})[0].ravel()
                self.assert_scores(module, rows.astype(float), want)

    def with_steps(self, model, X, steps):
        """Write a model's file with further operators, each with its constants."""
        file = skl2onnx.to_onnx(model, X.values[:1], target_opset=17)
        graph = file.graph
        for i, (operator, constants) in enumerate(steps):
            names = [f"step{i}/{k}" for k in range(len(constants))]
            values = map(np.float32, constants)
            graph.initializer.extend(map(onnx.numpy_helper.from_array, values, names))
            inputs, graph.output[0].name = [graph.output[0].name, *names], f"step{i}"
            graph.node.append(onnx.helper.make_node(operator, inputs, [f"step{i}"]))
        onnx.save(file, self.directory / "points.onnx")
        return self.directory / "points.onnx"

    def import_file(self, file, rows):
        """Import a file with the command line."""
        rows.to_csv(self.directory / "rows.csv", index=False)
        self.execute(find_program(), "brain", "import", file, "--data=rows.csv", "--sealed")
        return file.with_suffix(".wasm")


class SettingsTest(UnseenCase):
    """Settings and names that a model's file does not hold, or must not publish."""

    def claims(self):
        """Return policies with the logarithm of their exposure, and their numbers of claims."""
        random = np.random.default_rng(0)
        X = make_table(random)[0][["age", "code"]].assign(
            years=np.log(random.uniform(0.1, 1, 2000))
        )
        return X, pd.Series(random.poisson(np.exp(X.years + 0.5 - X.age / 40)), name="claims")

    def test_offset(self):
        """The offset of training replaces XGBoost's intercept; without it, the report warns."""
        X, y = self.claims()
        features = X.drop(columns="years")
        model = xgboost.XGBRegressor(objective="count:poisson", **EXTREME | {"n_estimators": 20})
        model.fit(features, y, base_margin=X.years)
        report = brains.read_report(export(model, features[:600], y[:600], "unseen"))
        self.assertRegex(" ".join(report["warnings"]), "mean prediction of claims .* offset=")
        module, sealed = self.seal(model, X[:300], y[:300], offset="years")
        self.assertTrue(sealed["exact"])
        for years in np.array([0, -0.5, -1e-9, np.log(1 / 365), -15.9]), np.linspace(-1, 16, 9):
            rows = X[: len(years)].assign(years=years)
            want = model.predict(rows[["age", "code"]], base_margin=years)
            got = [answer["claims"] for answer in brains.ask_clear(module, rows)]
            np.testing.assert_allclose(got, want, rtol=2e-5)
        for answer in brains.ask_clear(module, X[:2].assign(years=[17, np.nan])):
            self.assertIn("years", str(answer))

    def test_offset_of_lightgbm(self):
        """A classifier's init_score is added to its logit, and so is a constant."""
        X, y = self.claims()
        features, y = X.drop(columns="years"), y.clip(0, 1)
        model = lightgbm.LGBMClassifier(**LIGHT).fit(features, y, init_score=X.years)
        logits = model.predict(features[-30:], raw_score=True)
        for offset, rows, added in ("years", X, X.years.values[-30:]), (0.25, features, 0.25):
            module = export(model, rows[:300], y[:300], "unseen", offset=offset)
            self.assert_scores(module, rows[-30:], 1 / (1 + np.exp(-logits - added)))
        with self.assertRaisesRegex(cerberus.ExportError, "from -16 to 16"):
            export(model, X.assign(years=20.0), y, "unseen", offset="years")

    def test_missing(self):
        """A Booster reads the number that its DMatrix took for a missing value."""
        X, y = make_table(np.random.default_rng(0))
        X = X[NUMBERS].fillna(999999)
        matrix = xgboost.DMatrix(X, y, missing=999999)
        booster = xgboost.train({"max_depth": 3, "nthread": 1}, matrix, 8)
        module, _ = self.seal(booster, X[:300], y[:300], missing=999999)
        self.assert_scores(module, X[-100:], booster.predict(matrix)[-100:])

    def test_misplaced_column(self):
        """Names that do not show the order of training are refused."""
        X, y = self.claims()
        model = lightgbm.LGBMRegressor(**LIGHT).fit(X, y)
        with self.assertRaisesRegex(cerberus.ExportError, "column 1 of X is 'code', .* 'age'"):
            export(model, X[["code", "age", "years"]].rename(columns={"age": "a"}), y, "unseen")

    def test_categories_of_other_columns(self):
        """XGBoost is not probed with a category of another column that shares one with it."""
        random = np.random.default_rng(1)
        X, y = make_table(random)
        X = X.astype({"town": "category", "job": "category"})
        trained = X.job != "none"
        model = xgboost.XGBRegressor(enable_categorical=True, **EXTREME | {"max_depth": 5})
        model.fit(X[trained], y[trained])
        self.assert_scores(
            export(model, X[:300], y[:300], "unseen"), X[-50:], model.predict(X[-50:])
        )

    def test_credit(self):
        """Default XGBoost with the categories of real applicants, if their table is present."""
        if not (file := ROOT / "../shared/data/tables/credit.csv").exists():
            self.skipTest("../shared/data/tables is absent")
        X = pd.read_csv(file).sample(frac=1, random_state=0)
        y, texts = (X.pop("Status") == "bad").astype(int), ["Home", "Marital", "Records", "Job"]
        X = X.fillna(dict.fromkeys(texts, "none")).astype(dict.fromkeys(texts, "category"))
        model = xgboost.XGBClassifier(enable_categorical=True, n_jobs=1).fit(X[:2672], y[:2672])
        module = export(model, X[2672:3340], y[2672:3340], "unseen")
        self.assert_scores(module, X[-100:], scores(model, X[-100:]))

    def test_public_names(self):
        """A module has neither pooled categories nor the order of an encoder's."""
        X, y = make_table(np.random.default_rng(0))
        X = X[["town", "job", "age"]].assign(
            job=X.job.mask(X.index % 50 == 0, X.index.map("Trader {}".format))
        )
        ranked = y.groupby(X.town).mean().sort_values().index.tolist()
        pooled = preprocessing.OneHotEncoder(min_frequency=20, handle_unknown="infrequent_if_exist")
        steps = (pooled, ["job"]), (preprocessing.OrdinalEncoder(categories=[ranked]), ["town"])
        first = make_column_transformer(*steps, remainder="passthrough", sparse_threshold=0)
        model, y = (
            make_pipeline(first, lightgbm.LGBMClassifier(**LIGHT)),
            (y > y.median()).astype(int),
        )
        model = FixedThresholdClassifier(model, threshold=0.3).fit(X, y)
        module, sealed = self.seal(model, X[:300], y[:300])
        self.assertNotIn(b"Trader", module.read_bytes())
        for line in (module.with_suffix("") / "recipe.txt").read_text("utf-8").splitlines():
            towns = [town for town in line.split('"')[1::2] if town in TOWNS]
            self.assertTrue(line.split()[1:2] != ["town"] or towns == sorted(towns), line)
        self.assertIn("3 columns with their ranges and 11 category names", sealed["public"])
        self.assertIn("the decision threshold (0.3)", sealed["public"])
        self.assert_scores(module, X[:101], scores(model, X[:101]))
