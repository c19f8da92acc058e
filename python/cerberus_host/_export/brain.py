"""Convert a model to a Brain: export it, check the export, and run `cerberus brain import`."""

import re
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from cerberus_host._errors import ProcessError
from cerberus_host._export.problem import ExportError, explained, need
from cerberus_host._process import find_program


def export(
    model: Any,
    X: Any,
    y: Any,
    name: str,
    *,
    out: str | Path = ".",
    labels: Sequence[Any] = (),
    summary: str = "",
    version: str = "",
    sealed: bool = False,
    public_cuts: bool = False,
    round_cuts: int | None = None,
    bootstrap: bool = False,
    offset: str | float | None = None,
    missing: float | None = None,
    program: str | Path | None = None,
    options: Sequence[str] = (),
) -> Path:
    """Convert a trained model to a Brain, and return the path of its module.

    model may also be an MLflow model or its directory. X and y are held-out rows and their targets;
    y is None for a clustering, and is ignored for ranks and survival scores. labels are the class
    names in the model's output order, for models that do not record them. summary states the
    Brain's purpose in listings and searches. version, such as "2027-01", names this model in every
    answer. options are additional flags for `cerberus brain import`, such as "--agree=0.95". The
    model is not modified, and no rows are left on disk. Every failure is an ExportError.

    A sealed Brain (experimental) is published with `Client.publish_seal`, and its weights stay with
    the nodes that you choose. Sealed trees are fastest if their columns were binned in round steps.
    Otherwise public_cuts speeds them up by publishing the thresholds, which can identify training
    rows, and round_cuts, such as 256, by moving them to that many steps, which is approximate.

    bootstrap admits deep and recurrent networks and max pooling. An answer then takes up to
    minutes, and has no proof.

    XGBoost and LightGBM do not store two settings of training, so state them here. offset is the
    column of X that was the base_margin or init_score, such as the logarithm of an exposure, or a
    number for all rows. missing is the number that a DMatrix read as a missing value.
    """
    try:
        found = find_program(program)
    except ProcessError as err:
        raise ExportError(str(err), err.code) from None
    if not isinstance(public_cuts, bool):  # The string "false" must not publish the thresholds.
        raise ExportError(f"public_cuts must be True or False, not {public_cuts!r}")
    if round_cuts is not None and not str(round_cuts).isdecimal():
        raise ExportError(f"round_cuts must be a number of steps, such as 256, not {round_cuts!r}")
    need("numpy")
    from cerberus_host._export import answers, exporters, probes, table

    model, X = exporters.as_trained(exporters.as_estimator(model), X, offset, missing)
    X, y = exporters.as_numbers(model, X, y)
    rows = table.read_table(X, y)
    if not exporters.can_drop_columns(model):
        rows.reject_times()
    expected = answers.of_model(model, X, rows)
    with (
        explained("the model cannot be imported", "Check program=..., and the space in TMPDIR."),
        tempfile.TemporaryDirectory(prefix="cerberus-") as directory,
    ):
        file, data = Path(directory, "model.onnx"), Path(directory, "rows.json")
        exporter = exporters.write_onnx(model, X, rows, file)
        held_out, rows = rows, answers.check(expected, rows, file, exporter)
        probes.check(model, X, held_out, answers.File(file, held_out), exporter)
        if expected.labels is not None and table.is_text(expected.labels):
            exporters.quote_classes(file, model.classes_)
            rows = rows.with_quoted_labels()
        rows.without_infinities().write(data)
        command = [found, "brain", "import", str(file), f"--data={data}", f"--name={name}"]
        command += ["--quiet", f"--out={out}", f"--original={table.listed(rows.original)}"]
        if rows.answers:
            command.append(f"--label={table.listed(rows.answers)}")
        if len(labels):
            command.append(f"--labels={table.listed(labels)}")
        flags = {
            f"--summary={summary}": summary,
            f"--version={version}": version,
            "--sealed": sealed,
            "--public-cuts": public_cuts,
            f"--round-cuts={round_cuts}": round_cuts,
            "--bootstrap": bootstrap,
        }
        command += [flag for flag, given in flags.items() if given]
        if sealed and hasattr(getattr(model, "best_estimator_", model), "steps"):
            from cerberus_host._export.pipelines import bin_widths

            command += [f"--bin-width={c}={w!r}" for c, w in bin_widths(model, X, held_out).items()]
        run([*command, *options])
    return Path(out, f"{name}.wasm")


def as_arguments(text: str) -> str:
    """Replace the flags for lists of cuts with the arguments of export."""
    text = re.sub(r"--round-cuts (\d+)", r"round_cuts=\1", text)
    text = text.replace("add --sealed", "pass sealed=True").replace("--round-cuts", "round_cuts")
    return text.replace("--public-cuts", "public_cuts=True")


def run(command: list[str]) -> None:
    """Run the command and print its report, or raise ExportError if it fails."""
    done = subprocess.run(command, capture_output=True, text=True, encoding="utf-8", check=False)
    if done.returncode:
        message = done.stderr.strip() or f"{command[0]}: exit status {done.returncode}"
        message = as_arguments(message).replace("pass --bootstrap", "pass bootstrap=True")
        if " --" in message:
            message += '\nPass flags to export as options=["--flag=value"].'
        raise ExportError(message)
    report = re.sub(
        r"(?m)^next:  cerberus brain register (.*) --brain \d+ --activate$",
        lambda match: f"next:  client.register({match[1]!r})",
        as_arguments(done.stdout),
    )
    report = re.sub(
        r"(?m)^next:  cerberus seal publish (.*\.wasm).*$",
        lambda match: f"next:  client.publish_seal({match[1]!r})",
        report,
    )
    # A console's encoding may lack the script of a column name.
    encoding = getattr(sys.stdout, "encoding", None) or "utf-8"
    print(report.encode(encoding, "replace").decode(encoding), end="")
