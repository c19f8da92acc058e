"""Write the tables of main-job.md and tables.svg from tables.json.

usage: present.py DIRECTORY
"""

import json
import math
import re
import sys
from pathlib import Path
from typing import Any


def rough(value: float) -> str:
    """Format a number with two significant digits, and without an exponent."""
    return f"{float(f'{value:.2g}'):,.6f}".rstrip("0").rstrip(".")


def duration(seconds: float) -> str:
    """Format a time in seconds or milliseconds."""
    return f"{rough(seconds)} s" if seconds >= 0.1 else f"{rough(seconds * 1e3)} ms"


def table(header: str, rows: list[list[str]]) -> str:
    """Return a Markdown table whose columns after the first are aligned to the right."""
    lines = [header, "---" + " | ---:" * header.count("|"), *map(" | ".join, rows)]
    return "".join(f"| {line} |\n" for line in lines)


def costs(record: dict[str, Any]) -> str:
    """Return the table of all sealed models."""
    rows = [
        [
            "" if i else name,
            f"{run['rows']:,}",
            *(duration(run[key]) for key in ("node_s", "client_s", "wall_s")),
            f"{rough(run['bytes'] / 1e3)} KB",
            rough(run["error_max"]),
            rough(run["stated_max"]),
        ]
        for name, runs in record["cerberus"].items()
        for i, run in enumerate(runs)
    ]
    header = "model | rows | node | client | wall time | traffic | largest error | largest stated"
    return table(header, rows)


def comparison(record: dict[str, Any]) -> str:
    """Return the table of the models that Concrete ML has run."""
    rows = []
    for name, peer in record["concrete_ml"].items():
        alone, _, long, *_ = record["cerberus"][name]
        for tool, one, many in (
            ("cerberus", alone, long),
            (f"Concrete ML {peer['version']}", peer, peer),
        ):
            times = [duration(run["node_s"]) for run in (one, many)]
            shares = [f"{100 * many[key]:.2f} %" for key in ("same_labels", "accuracy")]
            rows.append([f"{name}, {tool}", *times, *shares])
    return table("model | one row | a row of a long table | same labels | accuracy", rows)


def two_party(record: dict[str, Any]) -> str:
    """Return the table of SecretFlow's SPU."""
    rows = [
        [
            "" if i else name,
            str(run["rows"]),
            *(duration(run[key]) for key in ("node_s", "client_s", "wall_s")),
            f"{rough(run['bytes'] / 1e3)} KB",
            duration(run["first_call_s"]),
        ]
        for name in ("secret trees", "public splits")
        for i, run in enumerate(record["spu"][name])
    ]
    return table("program | rows | vendor | buyer | wall time | traffic | first call", rows)


def plot(record: dict[str, Any]) -> str:
    """Return an SVG of the server's time against the share of changed labels."""
    left, right, top, bottom = 70, 730, 50, 290
    shapes = []

    def at(seconds: float, changed: float) -> tuple[float, float]:
        x = left + (math.log10(seconds) + 4) / 7 * (right - left)
        return round(x, 1), round(bottom - changed / 0.08 * (bottom - top), 1)

    def text(x: float, y: float, words: str, style: str = "") -> None:
        shapes.append(f'<text x="{x}" y="{y}"{style}>{words}</text>')

    for power, name in enumerate(["0.1 ms", "1 ms", "10 ms", "0.1 s", "1 s", "10 s", "100 s"], -4):
        x, _ = at(10.0**power, 0)
        shapes.append(f'<path d="M{x} {top}V{bottom}" stroke="#e3e7ed"/>')
        text(x, bottom + 28, name)
    for percent in range(0, 9, 2):
        _, y = at(1, percent / 100)
        shapes.append(f'<path d="M{left} {y}H{right}" stroke="#e3e7ed"/>')
        text(left - 24, y + 5, f"{percent} %")
    ours = {name: runs[2] for name, runs in record["cerberus"].items()}
    theirs = record["concrete_ml"]
    for row, (tool, colour, points) in enumerate(
        [("cerberus, sealed", "#1f5fbf", ours), ("Concrete ML", "#b3541e", theirs)]
    ):
        text(right - 190 + 140 * row, 26, tool, f' fill="{colour}" font-weight="bold"')
        for i, name in enumerate(theirs):
            x, y = at(points[name]["node_s"], 1 - points[name]["same_labels"])
            shapes.append(f'<circle cx="{x}" cy="{y}" r="6" fill="{colour}"/>')
            if points is ours:  # These points are close together, so their labels are stacked.
                y -= 20 * (len(theirs) - i + 2)
                shapes.append(f'<path d="M{x} {bottom}V{y + 4}" stroke="{colour}"/>')
                text(x - 3, y, name, f' fill="{colour}" text-anchor="start"')
            else:
                text(x, y - 12, name, f' fill="{colour}"')
    text(left - 44, 26, "Labels that differ from the trained model's", ' text-anchor="start"')
    text((left + right) / 2, bottom + 56, "Server CPU time for one row of a table (log scale)")
    return (
        '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 780 372" font-family="sans-serif"'
        ' font-size="14" text-anchor="middle" fill="#1c2430">\n'
        "<title>Speed and error on spambase</title>\n"
        '<rect width="780" height="372" fill="#fff"/>\n' + "\n".join(shapes) + "\n</svg>\n"
    )


def update(page: Path, **blocks: str) -> None:
    """Replace the text between the comments that have each block's name."""
    text = page.read_text(encoding="utf-8")
    for name, block in blocks.items():
        text = re.sub(f"(?s)(?<=<!-- {name} -->\n).*(?=<!-- /{name} -->)", f"\n{block}\n", text)
    page.write_text(text, encoding="utf-8")


def write(directory: Path) -> None:
    """Update the page and the plot in a directory."""
    record = json.loads((directory / "tables.json").read_text())
    tables = {"costs": costs(record), "comparison": comparison(record), "spu": two_party(record)}
    update(directory / "main-job.md", **tables)
    (directory / "tables.svg").write_text(plot(record), encoding="utf-8")


if __name__ == "__main__":
    write(Path(sys.argv[1]))
