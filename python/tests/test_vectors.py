"""Answers with vectors, as the program's pipe returns them."""

import pandas

from cerberus_host._answers import frame_of
from cerberus_host._results import read_answer

ROW = {
    "answer": {"label": "", "peak": 3.0, "wave": [1.0, -2.0]},
    "precision": {"formula": "bounded", "numbers": {"peak": 0.1, "wave": 0.2}},
    "proof": {"state": "proven"},
}


def test_vectors_are_apart_from_numbers() -> None:
    answer = read_answer(ROW)
    assert answer.numbers == {"peak": 3.0}
    assert answer.vectors == {"wave": (1.0, -2.0)}
    assert answer.stated_errors["wave"] == 0.2
    assert repr(answer).endswith("vectors={'wave': <2 numbers>})")


def test_each_element_has_a_column() -> None:
    like = pandas.DataFrame(index=["refused", "answered"])
    frame = frame_of([ValueError("no"), read_answer(ROW)], like, coerced=True)
    columns = ["peak", "wave[0]", "wave[1]", "stated error of wave"]
    assert frame.loc["answered", columns].tolist() == [3.0, 1.0, -2.0, 0.2]
    assert frame.loc["refused", columns].isna().all()
