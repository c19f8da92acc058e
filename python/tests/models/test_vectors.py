"""Answers with vectors, as the program's pipe returns them."""

import unittest

import pandas as pd

from cerberus_host._answers import frame_of
from cerberus_host._results import read_answer

ROW = {
    "answer": {"label": "", "peak": 3.0, "wave": [1.0, -2.0]},
    "precision": {"formula": "bounded", "numbers": {"peak": 0.1, "wave": 0.2}},
    "proof": {"state": "proven"},
}


class Vectors(unittest.TestCase):
    """An answer with a number and a vector."""

    def test_answer(self) -> None:
        """A vector is kept apart from the numbers, and has one error."""
        answer = read_answer(ROW)
        self.assertEqual(answer.numbers, {"peak": 3.0})
        self.assertEqual(answer.vectors, {"wave": (1.0, -2.0)})
        self.assertEqual(answer.stated_errors["wave"], 0.2)
        self.assertIn("vectors={'wave': <2 numbers>}", repr(answer))

    def test_frame(self) -> None:
        """Each element has a column, which is empty for a refused row."""
        like = pd.DataFrame(index=["refused", "answered"])
        frame = frame_of([ValueError("no"), read_answer(ROW)], like, coerced=True)
        columns = ["peak", "wave[0]", "wave[1]", "stated error of wave"]
        self.assertEqual(frame.loc["answered", columns].tolist(), [3.0, 1.0, -2.0, 0.2])
        self.assertTrue(frame.loc["refused", columns].isna().all())
