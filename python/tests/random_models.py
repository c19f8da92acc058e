"""Seeded random models and pipelines, with default and other settings."""

from dataclasses import dataclass, field
from functools import partial
from typing import Any

import catboost
import lightgbm
import numpy as np
import pandas as pd
import torch
import xgboost
from sklearn import ensemble, linear_model, naive_bayes, neural_network, preprocessing, svm, tree
from sklearn.calibration import CalibratedClassifierCV
from sklearn.cluster import KMeans
from sklearn.compose import TransformedTargetRegressor, make_column_transformer
from sklearn.decomposition import PCA
from sklearn.feature_extraction.text import CountVectorizer, TfidfVectorizer
from sklearn.impute import SimpleImputer
from sklearn.multioutput import MultiOutputRegressor
from sklearn.pipeline import make_pipeline

import objectives
from cerberus_host._export.libraries import MARGINS, last_step
from random_settings import vary
from random_tables import ROWS, TRAIN, Data, make_amounts, make_classes, make_table, pick

SCALERS = [
    preprocessing.StandardScaler,
    preprocessing.StandardScaler,
    preprocessing.MinMaxScaler,
    preprocessing.RobustScaler,
    preprocessing.MaxAbsScaler,
]


@dataclass
class Case:
    """A model with its table."""

    model: Any
    data: Data
    y: Any
    # Whether the Brain computes the model itself, rather than an approximation of it.
    exact: bool = True
    # Whether the library's own exporter writes a file that computes the model.
    plain: bool = True
    # A pattern for the refusal of a model that cannot be exported.
    refusal: str = ""
    # Flags for the import.
    options: tuple[str, ...] = ()
    # Arguments of export, and the object to export if that is not the model.
    arguments: dict[str, Any] = field(default_factory=dict)
    exported: Any = None
    # Whether a sealed Brain must be exact trees.
    trees: bool = True


def mixed_table(random, **more):
    """Return a table of numbers that often has categories, gaps or both."""
    categories = pick(random, [(0, 0), (1, 3)])
    return make_table(
        random, categories=categories, gaps=random.random() < 0.5, unseen=True, **more
    )


def prepared(random, data, *last, scale=True, impute=True, ordinal=False):
    """Return a pipeline that prepares each type of column, followed by the given steps."""
    numbers = []
    if impute and (data.has_gaps(data.numbers) or random.random() < 0.3):
        numbers.append(SimpleImputer(strategy=pick(random, ["mean", "median", "constant"])))
    if scale:
        numbers.append(pick(random, SCALERS)())
    if not data.categories and not data.texts and random.random() < 0.6:
        return make_pipeline(*numbers, *last) if numbers or len(last) > 1 else last[0]
    encoder = [preprocessing.OneHotEncoder(handle_unknown="ignore")]
    if ordinal:
        encoder = [
            preprocessing.OrdinalEncoder(handle_unknown="use_encoded_value", unknown_value=-1)
        ]
    if data.has_gaps(data.categories) and random.random() < 0.7:
        encoder.insert(0, SimpleImputer(strategy=pick(random, ["most_frequent", "constant"])))
    steps = [
        (make_pipeline(*numbers) if numbers else "passthrough", data.numbers),
        (make_pipeline(*encoder), data.categories),
        *((make_vectorizer(random), name) for name in data.texts),
    ]
    if random.random() < 0.3:
        data.X["customer id"] = [f"c-{i}" for i in range(ROWS)]
    # Several estimators reject sparse matrices, at least those with gaps.
    sparse = isinstance(last[0], (linear_model.LogisticRegression, xgboost.XGBModel))
    columns = make_column_transformer(*steps, sparse_threshold=0.3 if sparse else 0)
    return make_pipeline(columns, *last)


def make_vectorizer(random):
    """Return a step that counts words."""
    settings = [{}, {}, {}, {"ngram_range": (1, 2), "min_df": 3}, {"lowercase": False}]
    settings.append({"ngram_range": (1, 2), "min_df": 3, "stop_words": "english"})
    if random.random() < 0.3:
        return CountVectorizer(**pick(random, [*settings, {"binary": True}]))
    return TfidfVectorizer(**pick(random, [*settings, {"sublinear_tf": True}]))


def with_task(random, data, classifiers, regressors, *, codes=False, unit=False):
    """Return one of the estimators, and targets for it."""
    if random.random() < 0.6:
        return pick(random, classifiers)(), make_classes(random, data, codes=codes)
    return pick(random, regressors)(), make_amounts(random, data, unit=unit)


def linear(random):
    """Return a linear model."""
    data = mixed_table(random)
    classifiers = [linear_model.LogisticRegression] * 3 + [svm.LinearSVC]
    regressors = [linear_model.LinearRegression, linear_model.Ridge, linear_model.BayesianRidge]
    last, y = with_task(random, data, classifiers, regressors)
    return Case(prepared(random, data, last), data, y)


def trees(random, classifiers, regressors, *, codes=False, gaps=True):
    """Return trees, which sometimes follow a scaler, and get missing values if they take them."""
    data = mixed_table(random)
    last, y = with_task(random, data, classifiers, regressors, codes=codes)
    scale, impute, ordinal = random.random(3) < 0.3
    model = prepared(
        random, data, last, scale=scale, impute=impute or not gaps, ordinal=ordinal and gaps
    )
    # skl2onnx gives a missing category a code, and scales in float32, which moves rows that lie on
    # a threshold.
    return Case(model, data, y, plain=not (scale or (ordinal and data.has_gaps(data.categories))))


def forest(random):
    """Return a random forest or a single tree."""
    case = trees(
        random,
        [ensemble.RandomForestClassifier] * 3
        + [ensemble.ExtraTreesClassifier, tree.DecisionTreeClassifier],
        [ensemble.RandomForestRegressor] * 3 + [tree.DecisionTreeRegressor],
    )
    case.plain &= not case.data.has_gaps(list(case.data.X))
    return case


def boosting(random):
    """Return the boosted trees of scikit-learn."""
    if random.random() < 0.5:
        classes = [ensemble.GradientBoostingClassifier], [ensemble.GradientBoostingRegressor]
        return trees(random, *classes, gaps=False)
    return trees(
        random, [ensemble.HistGradientBoostingClassifier], [ensemble.HistGradientBoostingRegressor]
    )


def xgboost_trees(random):
    """Return XGBoost, alone or in a pipeline."""
    case = trees(random, [xgboost.XGBClassifier], [xgboost.XGBRegressor], codes=True)
    case.plain = isinstance(case.model, xgboost.XGBModel)
    return case


def lightgbm_trees(random):
    """Return LightGBM, alone or in a pipeline."""
    case = trees(random, [lightgbm.LGBMClassifier], [lightgbm.LGBMRegressor])
    case.plain = isinstance(case.model, lightgbm.LGBMModel)
    return case


def catboost_trees(random):
    """Return CatBoost, alone or in a pipeline."""
    settings = {"iterations": 100, "verbose": 0, "allow_writing_files": False, "thread_count": 1}
    kinds = catboost.CatBoostClassifier, catboost.CatBoostRegressor
    case = trees(random, *([partial(kind, **settings)] for kind in kinds))
    case.plain = False
    return case


def native_categories(random):
    """Return XGBoost, LightGBM or histogram boosting on `category` columns."""
    light = random.random() < 0.5
    data = make_table(random, categories=(1, 3), gaps=True, unseen=light)
    data.X = data.X.astype(dict.fromkeys(data.categories, "category"))
    if light and random.random() < 0.4:
        classes = (
            [ensemble.HistGradientBoostingClassifier],
            [ensemble.HistGradientBoostingRegressor],
        )
        model, y = with_task(random, data, *classes)
    elif light:
        model, y = with_task(random, data, [lightgbm.LGBMClassifier], [lightgbm.LGBMRegressor])
    else:
        model, y = with_task(
            random, data, [xgboost.XGBClassifier], [xgboost.XGBRegressor], codes=True
        )
        model.set_params(enable_categorical=True)
    return Case(model, data, y, plain=False)


def text(random):
    """Return a classifier of texts, which sometimes has other columns too."""
    if random.random() < 0.4:
        data = mixed_table(random, numbers=(1, 3), text=True)
        model = prepared(random, data, linear_model.LogisticRegression())
        return Case(model, data, make_classes(random, data))
    data = make_table(random, numbers=(0, 0), text=True)
    last = pick(random, [linear_model.LogisticRegression, naive_bayes.MultinomialNB, svm.LinearSVC])
    columns = make_column_transformer((make_vectorizer(random), data.texts[0]))
    return Case(make_pipeline(columns, last()), data, make_classes(random, data))


def clusters(random):
    """Return k-means."""
    data = make_table(random, gaps=random.random() < 0.3)
    return Case(prepared(random, data, KMeans(pick(random, [2, 3, 8]))), data, None)


def several_outputs(random):
    """Return a regression with several targets."""
    data = mixed_table(random)
    last = pick(
        random,
        [
            linear_model.LinearRegression(),
            linear_model.Ridge(),
            ensemble.RandomForestRegressor(30),
            xgboost.XGBRegressor(n_estimators=30),
            MultiOutputRegressor(lightgbm.LGBMRegressor(n_estimators=30)),
        ],
    )
    y = make_amounts(random, data, random.integers(2, 4))
    plain = isinstance(last, (linear_model.LinearRegression, linear_model.Ridge))
    return Case(prepared(random, data, last), data, y, plain=plain)


def client_steps(random):
    """Return a linear model with a nonlinear step before it or after it."""
    data = make_table(random, numbers=(2, 5), gaps=random.random() < 0.3)
    if random.random() < 0.2:
        model = prepared(random, data, linear_model.Ridge())
        model = TransformedTargetRegressor(model, func=np.log1p, inverse_func=np.expm1)
        return Case(model, data, 1000 * np.exp(make_amounts(random, data, unit=True)), plain=False)
    last = linear_model.LogisticRegression()
    steps = [
        [PCA(2), last],
        [preprocessing.PolynomialFeatures(), last],
        [preprocessing.PowerTransformer(), last],
        [preprocessing.Normalizer(), last],
        [preprocessing.KBinsDiscretizer(), last],
        [preprocessing.SplineTransformer(), last],
        [CalibratedClassifierCV(last, method=pick(random, ["sigmoid", "isotonic"]))],
    ]
    steps = pick(random, steps)
    plain = not isinstance(
        steps[0], (preprocessing.KBinsDiscretizer, preprocessing.SplineTransformer)
    )
    return Case(prepared(random, data, *steps), data, make_classes(random, data), plain=plain)


def perceptron(random):
    """Return a network of scikit-learn."""
    data = mixed_table(random)
    classes = [neural_network.MLPClassifier], [neural_network.MLPRegressor]
    last, y = with_task(random, data, *classes, unit=True)
    last.set_params(hidden_layer_sizes=pick(random, [(100,), (32,), (16, 8)]))
    last.set_params(activation=pick(random, ["relu", "relu", "tanh"]))
    return Case(prepared(random, data, last), data, y, exact=False)


def network(random):
    """Return a small PyTorch network on standardised numbers."""
    data = make_table(random)
    data.X = ((data.X - data.X.mean()) / data.X.std()).astype(float)
    if random.random() < 0.7:
        y = make_classes(random, data, codes=True)
        ends = pick(random, [[], [], [torch.nn.LogSoftmax(1)]])
        outputs = y.nunique()
    else:
        outputs = int(random.integers(1, 3))
        y, ends = make_amounts(random, data, outputs, unit=True), []
    layers, width = [], data.X.shape[1]
    activation = pick(random, [torch.nn.ReLU, torch.nn.ReLU, torch.nn.Tanh, torch.nn.GELU])
    for units in pick(random, [[16], [32], [16, 8]]):
        extra = pick(random, [[], [], [torch.nn.BatchNorm1d(units)], [torch.nn.Dropout(0.1)]])
        layers += [torch.nn.Linear(width, units), *extra, activation()]
        width = units
    model = torch.nn.Sequential(*layers, torch.nn.Linear(width, outputs), *ends)
    return Case(model, data, y, exact=False)


KINDS = [
    *(linear, forest, xgboost_trees, lightgbm_trees, text, perceptron, native_categories),
    *(boosting, clusters, several_outputs, client_steps, network, catboost_trees),
]


def make_case(seed):
    """Return the name of the seed's kind, and its trained model. Seeds take the kinds in turn."""
    kind = KINDS[seed % len(KINDS)]
    np.random.seed(seed)  # The default random_state of scikit-learn.
    torch.manual_seed(seed)
    case = kind(np.random.default_rng(seed))
    case.plain &= not vary(np.random.default_rng([seed, 1]), case.model)
    train(case)
    return kind.__name__, case


def make_objective_case(seed):
    """Return a trained pipeline that ends in an entry of module objectives, taken in turn.

    Half of the tables have a column of identifiers that 32-bit floats cannot tell apart.
    """
    np.random.seed(seed)
    random = np.random.default_rng(seed)
    estimator, kind, settings, *refusal = objectives.ENTRIES[seed % len(objectives.ENTRIES)]
    data = mixed_table(random)
    rename(data, lambda column: column.replace(",", "").replace('"', ""))
    signal = np.asarray(make_amounts(random, data, unit=True), dtype=float).ravel()
    if random.random() < 0.5:
        steps = random.integers(0, 40, ROWS)
        data.X["serial"], signal = pick(random, [20261200, 1798569795]) + steps, signal + steps % 3
        data.numbers.append("serial")
    last = objectives.make(estimator, settings, int(random.integers(4, 16)))
    scale, impute, ordinal = random.random(3) < 0.4
    gaps = not estimator.__name__.startswith("Gradient") and "init" not in settings
    model = prepared(
        random, data, last, scale=scale, impute=impute or not gaps, ordinal=ordinal and gaps
    )
    for _, step in getattr(model, "steps", [])[:-1]:
        vary(random, step)
    y = pd.Series(objectives.target(kind, signal), name="target")
    objectives.fit(model, data.X[:TRAIN], y[:TRAIN])
    # By default the node evaluates such small trees, which takes seconds to compile.
    options = ("--edges=walk",) if random.random() < 0.8 else ()
    case = Case(model, data, y, plain=False, refusal="".join(refusal), options=options)
    return estimator.__name__, case


def train(case):
    """Fit the model to the first rows."""
    model, y = case.model, None if case.y is None else case.y[:TRAIN]
    if isinstance(model, torch.nn.Module):
        train_network(model, case.data.X[:TRAIN], y)
        return
    for name, part in [("", model), *model.get_params().items()]:
        if isinstance(part, lightgbm.LGBMModel):
            part.set_params(verbose=-1)
            if not name:  # LightGBM rejects some punctuation in names.
                rename(case.data, lambda column: column.replace(",", "").replace('"', ""))
    model.fit(case.data.X[:TRAIN], y)


def rename(data, change):
    """Change the names of the columns."""
    data.X = data.X.rename(columns=change)
    data.numbers, data.categories = (list(map(change, g)) for g in (data.numbers, data.categories))


def train_network(model, X, y):
    """Train a network with Adam."""
    X, target = torch.tensor(X.to_numpy(np.float32)), torch.tensor(y.to_numpy())
    loss = torch.nn.CrossEntropyLoss()
    if target.is_floating_point():
        loss, target = torch.nn.MSELoss(), target.float().reshape(len(X), -1)
    optimiser = torch.optim.Adam(model.parameters(), 0.01)
    for _ in range(100):
        optimiser.zero_grad()
        loss(model(X), target).backward()
        optimiser.step()
    model.eval()


def predict(case, X):
    """Return the trained model's labels as strings, or None for a regression, and its numbers."""
    model = case.model
    if isinstance(model, torch.nn.Module):
        numbers = model(torch.tensor(X.to_numpy(np.float32))).detach().numpy()
        classes = pd.api.types.is_integer_dtype(case.y)
        return numbers.argmax(axis=1).astype(str) if classes else None, numbers
    predicted = np.asarray(model.predict(X))
    if (edge := MARGINS.get(getattr(last_step(model), "objective", None))) is not None:
        margins = model.predict(X, output_margin=True) - edge
        return predicted.astype(str), np.stack([-margins, margins], 1)
    if predicted.dtype.kind == "f":
        return None, predicted.reshape(len(X), -1)
    method = next(
        m for m in ("predict_proba", "decision_function", "transform") if hasattr(model, m)
    )
    numbers = getattr(model, method)(X)
    return predicted.ravel().astype(str), numbers if numbers.ndim > 1 else np.stack(
        [-numbers, numbers], 1
    )
