"""Hooks for Hatchling that take the version and the program of a wheel from tools/release.

CERBERUS_RELEASE_FLAGS is a JSON array of further flags for that tool, such as another target.
"""

import json
import os
import re
import shutil
import subprocess
import tempfile
from pathlib import Path
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface
from hatchling.metadata.plugin.interface import MetadataHookInterface

ROOT = Path(__file__).resolve().parent.parent

# The program is static, so it runs with any C library. Go requires macOS 12.
PLATFORM_TAGS = {
    "linux/amd64": "manylinux2014_x86_64.manylinux_2_17_x86_64.musllinux_1_1_x86_64",
    "linux/arm64": "manylinux2014_aarch64.manylinux_2_17_aarch64.musllinux_1_1_aarch64",
    "darwin/arm64": "macosx_12_0_arm64",
    "windows/amd64": "win_amd64",
}


def release(*flags: str) -> str:
    """Run tools/release and return its output."""
    needed = re.findall(r"(?m)^go (\d+\.\d+)", (ROOT / "go.mod").read_text(encoding="utf-8"))[0]
    go = shutil.which("go")
    if go is None:
        raise SystemExit(
            f"error: cerberus is built with Go, and the command `go` is not on PATH. Install Go "
            f"{needed} or later from https://go.dev/dl, and run pip again."
        )
    flags = ("-targets=host", *json.loads(os.environ.get("CERBERUS_RELEASE_FLAGS", "[]")), *flags)
    done = subprocess.run(
        [go, "run", "./tools/release", *flags],
        cwd=ROOT,
        env=os.environ | {"CGO_ENABLED": "0", "GOOS": "", "GOARCH": "", "GOWORK": "off"},
        stdout=subprocess.PIPE,
        encoding="utf-8",
        check=False,
    )
    if done.returncode:
        raise SystemExit(
            f"error: {go} cannot build cerberus; see its message above. The build needs Go "
            f"{needed} or later (https://go.dev/dl), and downloads Go modules."
        )
    return done.stdout.strip()


class VersionHook(MetadataHookInterface):
    """Sets the version."""

    def update(self, metadata: dict[str, Any]) -> None:
        """Fill in the dynamic fields."""
        metadata["version"] = release("-only=version")


class ProgramHook(BuildHookInterface[Any]):
    """Adds the program and the licences of its dependencies to the wheel of cerberus-host."""

    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        """Build the program, and tag the wheel with its platform."""
        self._scratch = tempfile.TemporaryDirectory(prefix="cerberus-wheel-")
        directory = Path(self._scratch.name)
        platform = release("-only=program", f"-out={directory}")
        [program] = directory.glob("cerberus*")
        [licences] = directory.glob("*.txt")
        info = f"cerberus_host-{self.metadata.version}.dist-info"
        build_data["shared_scripts"][str(program)] = program.name
        files = "force_include_editable" if version == "editable" else "force_include"
        build_data[files][str(licences)] = f"{info}/licenses/{licences.name}"
        build_data["pure_python"] = False
        if platform in PLATFORM_TAGS:
            build_data["tag"] = f"py3-none-{PLATFORM_TAGS[platform]}"
        else:
            build_data["infer_tag"] = True

    def finalize(self, version: str, build_data: dict[str, Any], artifact_path: str) -> None:
        """Remove the program, which the wheel now contains."""
        self._scratch.cleanup()
