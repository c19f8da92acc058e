"""Seeded random tables with the irregularities of real data."""

from dataclasses import dataclass

import numpy as np
import pandas as pd

# The rows of a table are for training, for the import, and for later questions, in this order.
TRAIN, IMPORT, LATER = 400, 600, 150
ROWS = TRAIN + IMPORT + LATER

NAMES = [
    *("age", "age (days)", "Größe in m²", "цена, ₽", "年齢", "2nd visit", "rate %", "a/b", "x"),
    *("mean.radius", 'the "best"', "βάρος", "عمر", "variable", "f1", "net-income", "Zip Code"),
    *("probabilities", "état", "n#", "score", "input"),
]
CATEGORIES = [
    *("red", "Kyōto", "São Paulo", "Москва", "東京", "a, b", "1", "02", "None", "NA", "x-large"),
    *("true", "<18", "it's", "Ελλάδα"),
]
CLASSES = [
    ["no", "yes", "maybe", "later", "never"],
    ["high risk", "Störung", "низкий", "良い", "B/C"],
    [0, 1, 2, 3, 4],
    [-1, 1, 5, 20, 100],
]
WORDS = [
    "good bad late fast Broken refund it's a I e-mail 24 order_id thanks never again the of",
    "schön übel Störung groß Straße ÄRGER für mäßig öde süß Tür gut nie 3 und der",
    "хорошо плохо Ошибка счёт быстро и в НЕТ заказ спасибо ещё доставка я цена 10",
    "καλός ΚΑΚΌΣ δρόμος ΟΔΟΣ και το λάθος γρήγορα τιμή όχι ναι Ευχαριστώ ή",
    "iyi kötü İstanbul ILIK ışık hızlı çok ve değil teşekkür sipariş İADE o",
    "अच्छा खराब समय पर नहीं कमल घर महल धन्यवाद गलत और बहुत सरल",
    "جيد سيء سريع متأخر شكرا لا نعم طلب سعر في و خطأ ٢٤",
    "良い 悪い 遅い はやい エラー 返金 注文 ありがとう 値段 の 配送 です ２４",
]


@dataclass
class Data:
    """A table, the names of its columns by type, and the hidden signals that targets follow."""

    X: pd.DataFrame
    numbers: list[str]
    categories: list[str]
    texts: list[str]
    signals: np.ndarray

    def has_gaps(self, names):
        """Report whether any of the columns has a missing value."""
        return bool(self.X[names].isna().any(axis=None))


def pick(random, options):
    """Return a random element of a list."""
    return options[random.integers(len(options))]


def make_table(random, *, numbers=(2, 9), categories=(0, 0), text=False, gaps=False, unseen=False):
    """Return a table with a random number of columns of each type, within the given bounds."""
    names = [str(name) for name in random.permutation(NAMES)]
    counts = [random.integers(low, high + 1) for low, high in (numbers, categories)]
    groups = [[names.pop() for _ in range(n)] for n in (*counts, int(text))]
    columns, signals = {}, []
    for group, make in zip(groups, (make_numbers, make_categories, make_texts), strict=True):
        for name in group:
            values, signal = make(random)
            column = pd.Series(values)
            if unseen and make is make_categories and random.random() < 0.5:
                column[(random.random(ROWS) < 0.03) & (column.index >= TRAIN)] = "new"
            if gaps and make is not make_texts and column.dtype != bool and random.random() < 0.5:
                gone = random.random(ROWS) < pick(random, [0.003, 0.05, 0.3])
                column, signal = column.mask(gone), np.where(gone, random.normal(), signal)
            columns[name] = column
            signals.append((signal - signal.mean()) / signal.std())
    X = pd.DataFrame(columns)[list(random.permutation(list(columns)))]
    return Data(X, *groups, np.stack(signals, axis=1))


def make_numbers(random):
    """Return a column of numbers, and its signal."""
    z = random.normal(size=ROWS)
    scale = 10 ** random.uniform(-4, 6)
    shapes = [
        z * scale,
        (z + random.uniform(-50, 50)) * scale,
        np.exp(z * random.uniform(0.5, 2)) * scale,
        z / np.sqrt(random.chisquare(3, ROWS) / 3),
        np.maximum(z - 0.5, 0) * scale,
        np.round(5 + 1.5 * z, 1),
        np.floor(np.exp(z)).astype(int),
        np.round(2000 + 8 * z).astype(int),
        z > random.uniform(0, 1.5),
    ]
    return pick(random, shapes), z


def make_categories(random):
    """Return a column of categories, some of them rare, and its signal."""
    count = random.integers(2, 11)
    weights = np.arange(1.0, count + 1) ** -random.uniform(0.5, 2.5)
    codes = random.choice(count, ROWS, p=weights / weights.sum())
    return random.permutation(CATEGORIES)[codes], random.normal(size=count)[codes]


def make_texts(random):
    """Return a column of texts in one or two scripts, and its signal."""
    words = np.array(f"{pick(random, WORDS)} {pick(random, WORDS)}".split())
    meaning = random.normal(size=len(words))
    chosen = [random.integers(len(words), size=random.integers(1, 12)) for _ in range(ROWS)]
    texts = [pick(random, [" ", " ", ", ", "! ", "\n"]).join(words[c]) for c in chosen]
    return texts, np.array([meaning[c].sum() / np.sqrt(len(c)) for c in chosen])


def make_scores(random, data, count):
    """Return noisy functions of the signals, with unit variance."""
    signals = data.signals
    scores = signals @ random.normal(size=(signals.shape[1], count))
    scores /= scores.std(axis=0)
    scores += 0.3 * np.tanh(signals[:, :1] * signals[:, -1:])
    return scores + random.normal(0, random.uniform(0.1, 0.5), scores.shape)


def make_classes(random, data, *, codes=False):
    """Return the targets of a classification. One class is often rare."""
    count = pick(random, [2, 2, 2, 3, 5])
    shares = np.ones(count)
    if random.random() < 0.3:
        shares[-1] = 0.04 * (count - 1)
    score = make_scores(random, data, 1)[:, 0]
    edges = np.quantile(score, np.cumsum(shares)[:-1] / shares.sum())
    names = np.arange(count) if codes else np.array(pick(random, CLASSES))
    return pd.Series(names[np.searchsorted(edges, score)], name="target")


def make_amounts(random, data, count=1, *, unit=False):
    """Return the targets of a regression, each with its own scale unless unit is set."""
    y = make_scores(random, data, count)
    if not unit:
        y = (y + random.uniform(-10, 10, count)) * 10 ** random.uniform(-2, 5, count)
    frame = pd.DataFrame(y, columns=["target", "price (€)", "Höhe"][:count])
    return frame if count > 1 else frame["target"]


def unusual_rows(random, data, rows):
    """Return changed copies of rows, by the kind of change. No other row need have the like."""
    changes = {
        "gap": [(name, np.nan) for name in data.numbers + data.categories],
        "unseen": [(name, "never seen") for name in data.categories],
        "far": [(name, 5 * data.X[name].abs().max()) for name in data.numbers],
        "no words": [(name, pick(random, ["?!", "unheard-of ωω"])) for name in data.texts],
    }
    changed = {}
    for kind, cells in changes.items():
        cells = [(name, value) for name, value in cells if rows[name].dtype != bool][:4]
        for i, (name, value) in enumerate(cells):
            row = rows.iloc[[i]].copy()
            column = pd.Series([value], row.index, float if name in data.numbers else "str")
            row[name] = column.astype("category") if rows[name].dtype == "category" else column
            changed[f"{kind} in {name!r}"] = row
    return changed
