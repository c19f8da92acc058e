"""The installed distributions."""

import unittest
from importlib import metadata


class PackageTest(unittest.TestCase):
    """The files and the requirements of both wheels."""

    def test_host(self):
        """The client has the program and all licences."""
        paths = metadata.files("cerberus-host")
        wanted = {"cerberus", "py.typed", "LICENSE", "NOTICE", "THIRD_PARTY_LICENSES.txt"}
        self.assertLessEqual(wanted, {path.name for path in paths})

    def test_former_name(self):
        """The former name needs the client of its own version."""
        version = metadata.version("cerberus-host")
        self.assertEqual(metadata.requires("cerberus-export"), [f"cerberus-host=={version}"])
        self.assertIn("LICENSE", {path.name for path in metadata.files("cerberus-export")})
