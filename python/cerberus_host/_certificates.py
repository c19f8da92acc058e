"""Request, make and verify certificates of a secret model's scores."""

import json
import os
import subprocess
import sys
import tempfile
from collections.abc import Hashable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from cerberus_host._answers import warn
from cerberus_host._controls import paired
from cerberus_host._errors import UsageError, VerificationError, command_error
from cerberus_host._model import Errors, checked_errors
from cerberus_host._options import path, switch
from cerberus_host._process import StrPath, find_program
from cerberus_host._progress import is_watched
from cerberus_host._results import CertifiedRow, Verdict


@contextmanager
def table_files(rows: Any, scores: Any) -> Iterator[tuple[Path, Path, Sequence[Hashable]]]:
    """Yield the files of rows and scores, and the index of DataFrames, which is empty for files."""
    if isinstance(rows, str | os.PathLike):
        yield path("rows", rows), path("scores", scores, ", as rows is"), ()
        return
    if not hasattr(scores, "columns"):
        raise UsageError("pass rows and the DataFrame that ask has returned for them, or two files")
    tables = paired(rows, scores, "the tables")
    with tempfile.TemporaryDirectory() as directory:
        files = Path(directory, "rows.jsonl"), Path(directory, "scores.jsonl")
        for file, table in zip(files, tables, strict=True):
            file.write_text(table.text(), encoding="utf-8")
        yield *files, tables[0].index


def row_numbers(labels: Iterable[Hashable], index: Sequence[Hashable]) -> str:
    """Return the value of --row for labels of an index, or for row numbers if it is empty."""
    if isinstance(labels, str) or not isinstance(labels, Iterable) or not (labels := list(labels)):
        raise UsageError("only takes a list with at least one row")
    wanted = set(labels)
    if index and (absent := wanted.difference(index)):
        raise UsageError(f"the index of the rows has no {absent.pop()!r}")
    return ",".join(map(str, [i + 1 for i, at in enumerate(index) if at in wanted] or labels))


class CertificateCalls:
    """The methods of a Client for certificates. Each runs one command of the program."""

    _flags: list[str]
    _program: str | None

    def challenge(
        self,
        name: str,
        rows: Any,
        scores: Any,
        *,
        out: StrPath | None = None,
        sample: int | None = None,
        only: Iterable[Hashable] | None = None,
        excerpt: StrPath | None = None,
        consent: bool = False,
    ) -> Path:
        """Write a request for a certificate (experimental), and return its path.

        rows and scores are a DataFrame and its result from `ask`, or two files. The request
        discloses some rows to the model's author: a sample, by default of 96, or only those with
        the given labels in the index. The rows of a file are numbered from 1. Without consent=True,
        a UsageError describes the disclosure. excerpt names a new directory for those rows and
        their scores, which a third party needs.
        """
        with table_files(rows, scores) as (*files, index):
            result = self._command(
                ["seal", "challenge"],
                [name, *files],
                row=None if only is None else row_numbers(only, index),
                yes=switch("consent", consent),
                out=out,
                sample=sample,
                excerpt=excerpt,
            )
        return Path(result["file"]).absolute()

    def prove(
        self,
        request: StrPath,
        *,
        requester: str,
        out: StrPath | None = None,
        module: StrPath | None = None,
    ) -> Path:
        """Answer a request with a certificate (experimental), and return its path.

        The client must have the home that published the model. requester is the address that you
        expect. Each of its rows reveals as much as an answer, and no quota applies. module is your
        file of a version that has been replaced.
        """
        flags = {"requester": str(requester), "out": out, "module": module, "yes": True}
        result = self._command(["seal", "prove"], [path("request", request)], **flags)
        return Path(result["file"]).absolute()

    def verify(
        self,
        certificate: StrPath,
        rows: Any,
        scores: Any,
        *,
        requester: str | None = None,
        errors: Errors = "raise",
    ) -> Verdict:
        """Verify a certificate (experimental) offline, and compare it with recorded scores.

        rows and scores are those of the challenge, or of its excerpt. A third party passes the
        address of the requester, and creates its client with the vendor's as author. An invalid
        certificate raises VerificationError. So does a row that does not match, unless
        errors="coerce".
        """
        checked_errors(errors)
        with table_files(rows, scores) as (rows_file, scores_file, index):
            flags = {"rows": rows_file, "scores": scores_file, "requester": requester}
            result = self._command(["verify"], [path("certificate", certificate)], **flags)
        if len(index) != len(result["rows"]):
            index = [index[row["row"] - 1] if index else row["row"] for row in result["rows"]]
        pairs = zip(result["rows"], index, strict=True)
        verdict = Verdict._read(
            result, rows=tuple(CertifiedRow._read(r, index=i) for r, i in pairs)
        )
        if (wrong := verdict.mismatches) and errors == "raise":
            raise VerificationError(
                f"{len(wrong)} of {len(verdict.rows)} certified rows do not match, such as row "
                f'{wrong[0].index!r}: {wrong[0].difference}; errors="coerce" returns all',
                "mismatch",
            )
        return verdict

    def _command(
        self, command: list[str], arguments: Sequence[StrPath], **flags: object
    ) -> Mapping[str, Any]:
        """Return the result of a command, and show its progress if a person may be watching."""
        shared = ["--node", "--home", "--identity", *(() if "prove" in command else ["--author"])]
        command = command + [flag for flag in self._flags if flag.partition("=")[0] in shared]
        command += [f"--{name}={value}" for name, value in flags.items() if value is not None]
        error = ""
        with (
            tempfile.TemporaryFile() as output,
            subprocess.Popen(
                [find_program(self._program), *command, "--json", "--", *arguments],
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=subprocess.PIPE,
                encoding="utf-8",
            ) as process,
        ):
            try:
                for line in process.stderr or ():
                    if error or line.startswith("cerberus: "):
                        error += line
                    elif line.startswith("warning: "):
                        warn([line.removeprefix("warning: ").strip()])
                    elif is_watched():
                        print(line, end="", file=sys.stderr)
                status = process.wait()
            finally:
                process.kill()
            output.seek(0)
            if result := output.read():  # A verdict with mismatches comes with an error.
                return dict(json.loads(result))
        _, _, disclosure = error.partition("rerun with --yes to confirm: ")
        if disclosure:
            advice = "pass consent=True to agree (rows are numbered from 1 here)"
            raise UsageError(f"{advice}: {disclosure.strip()}", "consent")
        raise command_error(status, error.removeprefix("cerberus: "))
