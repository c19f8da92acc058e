"""pip builds the package from a clone and from a git URL. Both use the committed sources."""

import os
import subprocess
import sys
import zipfile

from support import ROOT, Case, blocks


class PipTest(Case):
    """Each installation is into an empty environment outside the clone."""

    def test_same_files_as_the_wheel(self):
        """Both ways install the files of `make wheel`, and the package's example runs."""
        clone = self.directory / "clone"
        self.execute("git", "clone", "--quiet", ROOT, clone)
        commit = self.execute("git", "-C", clone, "rev-parse", "HEAD")[:7]
        self.execute("make", "-C", clone, "wheel", "TARGETS=host", f"PYTHON={sys.executable}")
        [wheel] = map(zipfile.ZipFile, clone.glob("dist/cerberus_host-*.whl"))
        [(command, _)] = blocks("python/README.md", "sh")
        [(source, output)] = blocks("python/README.md", "python")
        for name, install in {
            "local": f"cd clone && {command}",
            "url": f"pip install 'cerberus-host[export] @ git+file://localhost{clone}'",
        }.items():
            with self.subTest(name):
                env = self.directory / name
                self.execute(sys.executable, "-m", "venv", env)
                self.execute("sh", "-ec", f". {name}/bin/activate\n{install}")
                self.assert_installed(wheel, env)
                self.assertIn(f"commit {commit}\n", self.execute(env / "bin/cerberus", "version"))
                got = self.execute(env / "bin/python", "-c", source)
                self.assertEqual(got.splitlines()[-1], output.splitlines()[-1])

    def assert_installed(self, wheel, env):
        """Check that an environment has each file of a wheel, with the same bytes."""
        [site] = env.glob("lib/python*/site-packages")
        for name in wheel.namelist():
            path = env / "bin/cerberus" if ".data/scripts/" in name else site / name
            if not name.endswith("/RECORD"):
                self.assertTrue(path.read_bytes() == wheel.read(name), f"{name} differs")

    def test_without_go(self):
        """The error says what to install."""
        self.execute(sys.executable, "-m", "venv", "env")
        scripts = self.directory / "env/bin"
        done = subprocess.run(
            [scripts / "pip", "install", ROOT],
            env=os.environ | {"PATH": str(scripts)},
            capture_output=True,
            text=True,
            check=False,
        )
        self.assertNotEqual(done.returncode, 0)
        self.assertRegex(done.stderr, r"Install Go 1\.\d+ or later from https://go\.dev/dl")
