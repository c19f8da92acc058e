"""Convert a model to a Brain: export it, check the export, and run `cerberus brain import`."""

import json
import re
import subprocess
import sys
import tempfile
from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any

from cerberus_host._errors import ProcessError
from cerberus_host._export.points import Points
from cerberus_host._export.problem import ExportError, MismatchError, explained, need
from cerberus_host._labels import quote
from cerberus_host._process import find_program

ARGUMENTS = {
    "add --sealed": "pass sealed=True",
    "omit --sealed": "omit sealed=True",
    "pass --bootstrap": "pass bootstrap=True",
    "--round-cuts": "round_cuts",
    "--public-cuts": "public_cuts=True",
    "--public-last-steps": "public_last_steps=True",
    "--formula": "formulas=",
    "--reason": "reasons=",
    "--adverse": "adverse=",
}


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
    formulas: Mapping[str, str] | None = None,
    points: Points | bool = False,
    reasons: Mapping[str, Sequence[str]] | None = None,
    adverse: Any = None,
    public_last_steps: bool = False,
    program: str | Path | None = None,
    options: Sequence[str] = (),
) -> Path:
    """Convert a trained model to a Brain, and return the path of its module.

    model may also be a file of XGBoost, LightGBM or CatBoost, an MLflow model or its directory, or
    a list of folds, whose predictions are averaged.

    X and y are held-out rows and their targets;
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

    formulas, such as {"ltv": "amount / price"}, lets clients send raw columns. X needs both those
    and the engineered ones. points makes a classifier answer on a scale of `Points`, and True
    selects the own scale of optbinning's Scorecard. reasons, such as {"Loan": ["amount", "term"]},
    makes sealed trees rank these groups of columns with each score. adverse is the class that
    points and reasons refer to, by default 1, or "high" or "low" for a regression.
    public_last_steps lets a sealed module show a calibration that cannot stay secret.
    """
    try:
        found = find_program(program)
    except ProcessError as err:
        raise ExportError(str(err), err.code) from None
    for option, value in ("public_cuts", public_cuts), ("public_last_steps", public_last_steps):
        if not isinstance(value, bool):  # The string "false" must not publish anything.
            raise ExportError(f"{option} must be True or False, not {value!r}")
    formulas, reasons = formulas or {}, reasons or {}
    if not (isinstance(formulas, Mapping) and all(isinstance(f, str) for f in formulas.values())):
        raise ExportError('formulas must map columns to texts, as in {"ltv": "amount / price"}')
    if not isinstance(reasons, Mapping):
        raise ExportError('reasons must map names to columns, as in {"Loan": ["amount", "term"]}')
    if round_cuts is not None and not str(round_cuts).isdecimal():
        raise ExportError(f"round_cuts must be a number of steps, such as 256, not {round_cuts!r}")
    need("numpy")
    from cerberus_host._export import answers, exporters, table

    sealed = sealed or not {"--sealed", "--sealed=true"}.isdisjoint(options)
    given, settings = X, {"offset": offset, "missing": missing, "formulas": formulas}
    model, X = exporters.adapted(model, X, settings | {"points": points, "adverse": adverse})
    if points:
        adverse = exporters.adapters().adverse_points(model, X, adverse) if reasons else None
    X, y = exporters.as_numbers(model, X, None if points else y)
    rows = table.read_table(X, y)
    if not exporters.can_drop_columns(model):
        rows.reject_times()
    expected = answers.of_model(model, X, rows)
    with (
        explained("the model cannot be imported", "Check program=..., and the space in TMPDIR."),
        tempfile.TemporaryDirectory(prefix="cerberus-") as directory,
    ):
        file, data = Path(directory, "model.onnx"), Path(directory, "rows.json")
        exporter = exporters.write_onnx(model, X, rows, file, sealed, bool(reasons))
        held_out, rows = rows, checked(model, X, expected, rows, file, exporter)
        rows, column_flags = with_columns(rows, given, formulas, reasons)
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
            "--public-last-steps": public_last_steps,
            f"--adverse={quote(str(adverse))}": adverse is not None,
        }
        command += [flag for flag, given in flags.items() if given]
        if sealed and hasattr(getattr(model, "best_estimator_", model), "steps"):
            from cerberus_host._export.pipelines import bin_widths

            command += [f"--bin-width={c}={w!r}" for c, w in bin_widths(model, X, held_out).items()]
        run([*command, *column_flags, *options])
    return Path(out, f"{name}.wasm")


def checked(model: Any, X: Any, expected: Any, rows: Any, file: Path, exporter: str) -> Any:
    """Compare a file with its model, and return the result of `answers.check`."""
    from cerberus_host._export import answers, probes, table

    try:
        read = answers.check(expected, rows, file, exporter)
        probes.check(model, X, rows, answers.File(file, rows), exporter)
    except MismatchError:
        table.reject_empty_texts(X, rows)
        raise
    return read


def with_columns(
    rows: Any, X: Any, formulas: Mapping[str, str], reasons: Mapping[str, Sequence[str]]
) -> tuple[Any, list[str]]:
    """Return the rows with the columns of X that formulas need, and the flags for both options."""
    from cerberus_host._export import columns, table
    from cerberus_host._export.rows import with_numbers

    given = table.read_table(with_numbers(X, set()), None).inputs if formulas or reasons else {}
    unused = set(given) - set(rows.inputs)
    formulas = {name: text for name, text in formulas.items() if name not in unused}
    operands = {name: given[name] for name in columns.named_in(formulas, given) if name in unused}
    flags = [f"--formula={name}={text}" for name, text in formulas.items()]
    flags += [f"--ignore={table.listed([name])}" for name in operands]
    groups = {name: [own] if isinstance(own, str) else own for name, own in reasons.items()}
    groups = {
        name: [c for c in own if c not in unused or c in operands] for name, own in groups.items()
    }
    if reasons and not any(groups.values()):
        raise ExportError(f"reasons names no column of the model; they are {list(rows.inputs)}")
    flags += [f"--reason={table.listed([name, *own])}" for name, own in groups.items() if own]
    return replace(rows, inputs=rows.inputs | operands), flags


def as_arguments(text: str) -> str:
    """Replace the command's flags with the arguments of export."""
    text = re.sub(r"--round-cuts (\d+)", r"round_cuts=\1", text)
    for flag, argument in ARGUMENTS.items():
        text = text.replace(flag, argument)
    return text


def run(command: list[str]) -> None:
    """Run the command and print its report, or raise ExportError if it fails."""
    verbatim = bool({"--json", "--explain"} & set(command))
    command = command if verbatim else [*command, "--json"]
    done = subprocess.run(command, capture_output=True, text=True, encoding="utf-8", check=False)
    if done.returncode:
        message = done.stderr.strip() or f"{command[0]}: exit status {done.returncode}"
        message = as_arguments(message)
        if " --" in message:
            message += '\nPass flags to export as options=["--flag=value"].'
        raise ExportError(message)
    report = done.stdout if verbatim else formatted(json.loads(done.stdout))
    # A console's encoding may lack the script of a column name.
    encoding = getattr(sys.stdout, "encoding", None) or "utf-8"
    print(report.encode(encoding, "replace").decode(encoding), end="")


def formatted(report: Mapping[str, Any]) -> str:
    """Return an import's report for people, with the next step in Python."""
    title, *lines = report.get("lines") or [{"text": report["name"]}]
    text = "".join(f"  {line['label']:11} {as_arguments(line['text'])}\n" for line in lines)
    path = report.get("module_path", f"{report['name']}.wasm")
    method = "publish_seal" if "sealed" in report else "register"
    return f"{title['text']}\n{text}next:  client.{method}({path!r})\n"
