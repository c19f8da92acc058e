"""Convert a model to a Brain: export it, check the export, and run `cerberus brain import`."""

import shutil
import subprocess
import tempfile
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from cerberus.problem import ExportError, need


def export(
    model: Any,
    X: Any,
    y: Any,
    name: str,
    *,
    out: str | Path = ".",
    labels: Sequence[Any] = (),
    program: str | Path = "cerberus",
    options: Sequence[str] = (),
) -> Path:
    """Convert a trained model to a Brain, and return the path of its module.

    X and y are held-out rows and their targets. labels are the class names in the model's output
    order, for models that do not record them. options are additional flags for
    `cerberus brain import`, such as "--agree=0.95". No rows are left on disk.
    """
    found = shutil.which(program)
    if found is None:
        raise ExportError(f"executable {str(program)!r} not found; pass its path as program=...")
    need("numpy")
    from cerberus import answers, exporters, table

    rows = table.read_table(X, y)
    with tempfile.TemporaryDirectory(prefix="cerberus-") as directory:
        file, data = Path(directory, "model.onnx"), Path(directory, "rows.json")
        exporter = exporters.write_onnx(model, X, rows, file)
        answers.check(model, X, rows, file, exporter)
        rows.write(data)
        command = [found, "brain", "import", str(file), f"--data={data}", f"--name={name}"]
        command += [f"--out={out}", f"--label={table.listed(rows.answers)}"]
        if len(labels):
            command.append(f"--labels={table.listed(labels)}")
        run([*command, *options])
    return Path(out, f"{name}.wasm")


def run(command: list[str]) -> None:
    """Run the command and print its report, or raise ExportError if it fails."""
    done = subprocess.run(command, capture_output=True, text=True, encoding="utf-8", check=False)
    if done.returncode:
        raise ExportError(done.stderr.strip() or f"{command[0]}: exit status {done.returncode}")
    print(done.stdout, end="")
