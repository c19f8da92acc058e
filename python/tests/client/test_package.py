"""The installed distribution."""

import unittest
from importlib import metadata


class PackageTest(unittest.TestCase):
    """The files of the wheel."""

    def test_host(self):
        """The client has the program and all licences."""
        paths = metadata.files("cerberus-host")
        wanted = {"cerberus", "py.typed", "LICENSE", "NOTICE", "THIRD_PARTY_LICENSES.txt"}
        self.assertLessEqual(wanted, {path.name for path in paths})
