"""The dates of NumPy and pandas in keys and rows."""

import unittest

import numpy as np
import pandas as pd

from cerberus_host._lists import has_time, read_keys
from cerberus_host._tables import plain, read_table


class DateTest(unittest.TestCase):
    """Conversions that need no node."""

    def test_keys(self) -> None:
        """A key keeps the precision of its date."""
        for value, want in [
            (np.datetime64("1970-01-02"), "1970-01-02"),
            (np.datetime64("1970-01-02", "ns"), "1970-01-02"),
            (np.datetime64("1970-02"), "1970-02"),
            (np.datetime64("NaT", "M"), ""),
            (pd.NaT, ""),
            (pd.Timestamp("1970-01-02", tz="Asia/Tokyo"), "1970-01-02"),
            (pd.Timestamp("1970-01-02 12:00"), {"$time": "1970-01-02 12:00:00"}),
        ]:
            self.assertEqual(read_keys([(value,)]), [[want]])

    def test_nanoseconds(self) -> None:
        """A time never becomes a number."""
        days = np.array(["1970-01-02"], dtype="datetime64[ns]")
        self.assertTrue(has_time(pd.Series({"born": days[0]})))
        self.assertEqual(plain(days[0]), "1970-01-02 00:00:00")
        for table in (days, [days], [{"x0": days[0]}]):
            self.assertEqual(read_table(table).text(), '{"x0": "1970-01-02 00:00:00"}')
