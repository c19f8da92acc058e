"""Format figures, and write them into the pages of the benchmarks."""

import json
import math
import re
import time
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


def percent(share: float) -> str:
    """Format a share."""
    return f"{100 * share:.1f} %"


def row_costs(run: dict[str, Any], *times: str) -> list[str]:
    """Return the cells for some times of a row, and for its traffic."""
    return [*(duration(run[key]) for key in times), f"{rough(run['bytes'] / 1e3)} KB"]


def costs(results: dict[str, Any]) -> str:
    """Return the table of all sealed models."""
    rows = [
        [
            "" if i else name,
            f"{run['rows']:,}",
            *row_costs(run, "node_s", "client_s", "wall_s"),
            *(f"{run[key] / 1e9:.1f} GB" for key in ("node_peak_bytes", "client_peak_bytes")),
            rough(run["error_max"]),
            percent(run["same_labels"]),
        ]
        for name, runs in results.items()
        for i, run in enumerate(runs)
    ]
    header = "model | rows | node | client | wall time | traffic | node's peak | client's peak"
    return table(header + " | largest error | same labels", rows)


def reasons(report: dict[str, Any]) -> str:
    """Return the table of an import's comparison of reasons with TreeSHAP."""
    shares = ("same_first", "same_list", "shorter_list", "wrong_sign", "unexplained")
    others = ("fit_error", "largest_error", "imitation_speedup")
    cells = [percent(report[key]) for key in shares] + [rough(report[key]) for key in others]
    return table(" | ".join(f"`{key}`" for key in shares + others), [cells])


def tenseal(run: dict[str, Any]) -> str:
    """Return the table of TenSEAL."""
    cells = [*row_costs(run, "node_s", "client_s"), rough(run["error_max"])]
    header = "program | vendor | buyer | traffic | largest error"
    return table(header, [[f"TenSEAL {run['version']}", *cells]])


def concrete(results: dict[str, Any]) -> str:
    """Return the table of Concrete ML."""
    rows = [
        [name, str(run["rows"]), duration(run["node_s"]), percent(run["same_labels"])]
        for name, run in results.items()
    ]
    return table("model | encrypted rows | server | same labels", rows)


def spu(results: dict[str, Any]) -> str:
    """Return the table of SecretFlow's SPU."""
    rows = [
        [
            "" if i else name,
            str(run["rows"]),
            *row_costs(run, "node_s", "client_s", "wall_s"),
            duration(run["first_call_s"]),
            rough(run["margin_error_max"]),
        ]
        for name in ("secret trees", "public splits")
        for i, run in enumerate(results[name])
    ]
    header = "program | rows | vendor | buyer | wall time | traffic | first call | largest error"
    return table(header, rows)


def plot(figures: dict[str, Any]) -> str:
    """Return an SVG of the server's time against the share of changed labels."""
    left, right, top, bottom = 70, 730, 50, 290
    shapes = []

    def at(seconds: float, changed: float) -> tuple[float, float]:
        x = left + (math.log10(seconds) + 5) / 8 * (right - left)
        return round(x, 1), round(bottom - changed / 0.08 * (bottom - top), 1)

    def text(x: float, y: float, words: str, style: str = "") -> None:
        shapes.append(f'<text x="{x}" y="{y}"{style}>{words}</text>')

    for power in range(-5, 4):
        x, _ = at(10.0**power, 0)
        shapes.append(f'<path d="M{x} {top}V{bottom}" stroke="#e3e7ed"/>')
        text(x, bottom + 28, duration(10.0**power))
    for share in range(0, 9, 2):
        _, y = at(1, share / 100)
        shapes.append(f'<path d="M{left} {y}H{right}" stroke="#e3e7ed"/>')
        text(left - 24, y + 5, f"{share} %")
    ours = {name: runs[0] for name, runs in figures["cerberus"].items()}
    theirs = figures["concrete"]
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


def record(directory: Path, part: str, results: dict[str, Any]) -> None:
    """Add results to a part of tables.json, and update sealed.md and the plot from that file."""
    print(json.dumps({part: results}), flush=True)

    file = directory / "tables.json"
    figures = json.loads(file.read_text()) if file.exists() else {}
    cpus = re.findall(r"model name\s*: (.*)", Path("/proc/cpuinfo").read_text())
    figures |= {"date": time.strftime("%Y-%m-%d"), "machine": f"{len(cpus)} x {cpus[0]}"}

    rounded = json.loads(json.dumps(results), parse_float=lambda text: float(f"{float(text):.4g}"))
    figures[part] = figures.get(part, {}) | rounded
    file.write_text(json.dumps(figures, indent=2) + "\n")

    formats = {
        "cerberus": costs,
        "reasons": reasons,
        "tenseal": tenseal,
        "concrete": concrete,
        "spu": spu,
    }
    update(directory / "sealed.md", **{part: formats[part](figures[part])})

    if "concrete" in figures and set(figures["concrete"]) <= set(figures.get("cerberus", {})):
        (directory / "tables.svg").write_text(plot(figures), encoding="utf-8")
