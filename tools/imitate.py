"""Train a copy of a model on its answers, as a seal's honest client could, and compare labels.

usage: imitate.py trees TABLE.csv [ANSWERS...]
       imitate.py bert MODEL BASE TRAIN.tsv TEST.tsv [ANSWERS...]

TABLE.csv has numbers and no header, with a label of 0 or 1 in its last column; default XGBoost is
trained on half of it. MODEL is a fine-tuned classifier, BASE the model that it was tuned from, and
each TSV file has a header and the texts in its last column. The script needs XGBoost, or torch and
transformers.
"""

import sys
from collections.abc import Callable

import numpy as np
import pandas as pd

# Given a number of answers, a trainer returns the original's and the copy's labels for new rows.
Trainer = Callable[[int], tuple[np.ndarray, np.ndarray]]


def trees(path: str) -> Trainer:
    """Imitate boosted trees by regression on their logits."""
    from xgboost import XGBClassifier, XGBRegressor

    table = pd.read_csv(path, header=None).sample(frac=1, random_state=1).to_numpy()
    half = len(table) // 2
    original = XGBClassifier().fit(table[:half, :-1], table[:half, -1])

    rows = table[half:, :-1]
    logits = original.predict(rows, output_margin=True)

    def train(answers: int) -> tuple[np.ndarray, np.ndarray]:
        if answers >= len(rows):
            sys.exit(f"{path} leaves {len(rows)} rows to ask and to test; ask for fewer answers")

        copy = XGBRegressor().fit(rows[:answers], logits[:answers])
        return logits[answers:] > 0, copy.predict(rows[answers:]) > 0

    return train


def bert(model: str, base: str, train_path: str, test_path: str) -> Trainer:
    """Imitate a classifier by fine-tuning its base model on its probabilities."""
    import torch
    from transformers import AutoModelForSequenceClassification, AutoTokenizer

    tokenizer = AutoTokenizer.from_pretrained(model)
    original = AutoModelForSequenceClassification.from_pretrained(model).eval()

    def read(path: str) -> list[str]:
        table = pd.read_csv(path, sep="\t", quoting=3, keep_default_na=False)
        return table.iloc[:, -1].sample(frac=1, random_state=1).tolist()

    def logits(classifier: torch.nn.Module, texts: list[str]) -> torch.Tensor:
        tokens = tokenizer(texts, padding=True, truncation=True, max_length=64, return_tensors="pt")
        return classifier(**tokens).logits

    @torch.no_grad()
    def probabilities(classifier: torch.nn.Module, texts: list[str]) -> torch.Tensor:
        return logits(classifier, texts).softmax(-1)

    questions, tests = read(train_path), read(test_path)
    labels = probabilities(original, tests).argmax(-1).numpy()

    def train(answers: int) -> tuple[np.ndarray, np.ndarray]:
        torch.manual_seed(1)
        texts = questions[:answers]
        targets = probabilities(original, texts)

        copy = AutoModelForSequenceClassification.from_pretrained(base, num_labels=targets.shape[1])
        optimiser = torch.optim.AdamW(copy.train().parameters(), lr=3e-4)
        for _ in range(10):
            for batch in torch.randperm(len(texts)).split(32):
                optimiser.zero_grad()
                guesses = logits(copy, [texts[i] for i in batch])
                torch.nn.functional.cross_entropy(guesses, targets[batch]).backward()
                optimiser.step()

        return labels, probabilities(copy.eval(), tests).argmax(-1).numpy()

    return train


def main() -> None:
    """Print the share of equal labels for each number of answers."""
    match sys.argv[1:]:
        case ["trees", table, *counts]:
            train = trees(table)
        case ["bert", model, base, train_path, test_path, *counts]:
            train = bert(model, base, train_path, test_path)
        case _:
            sys.exit(__doc__)

    for answers in map(int, counts or ["250", "1000"]):
        original, copy = train(answers)
        print(f"{answers} answers: {np.mean(original == copy):.0%} of {len(copy)} labels are equal")


if __name__ == "__main__":
    main()
