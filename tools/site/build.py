"""Build the manual as a static site with search, which also works from a local directory.

    python tools/site/build.py OUTPUT SHIM

The pages in docs are written for a code host. This script copies them to a staging directory
together with the other Markdown files and the pictures that they link to, and points links to
source code at the repository's host. It then runs Zensical, and fails if a page is missing from the
navigation or the index, or if a link or an anchor in the resulting HTML has no target.

SHIM is the directory of the npm package iframe-worker, which lets the search run without a server.
"""

import os
import re
import shutil
import subprocess
import sys
import tempfile
from html.parser import HTMLParser
from pathlib import Path
from urllib.parse import unquote, urlsplit

ROOT = Path(__file__).resolve().parents[2]
DOCS = ROOT / "docs"
INDEX = DOCS / "README.md"
CONFIG = Path(__file__).with_name("zensical.toml")
SOURCE_URL = "https://github.com/cerberus-host/cerberus/blob/main/"
COPIED = {".md", ".png", ".svg"}

# POINTER begins a page that stays only because a pinned source cites its path.
POINTER = "# This page has moved"

# LINK matches code, which stays unchanged, or the target of a link.
LINK = re.compile(r"^ *```.*?^ *```|`[^`\n]*`|(?<=\]\()(?P<target>[^)\s]+)", re.M | re.S)


def staged(source: Path) -> Path:
    """Return the path of a file of the repository within the site."""
    if source.is_relative_to(DOCS):
        return source.relative_to(DOCS)
    return "project" / source.relative_to(ROOT)


def stage(source: Path, directory: Path) -> None:
    """Copy a file to the staging directory, and all files that it links to."""
    destination = directory / staged(source)
    if destination.exists():
        return
    destination.parent.mkdir(parents=True, exist_ok=True)
    shutil.copyfile(source, destination)
    if source.suffix != ".md":
        return

    def rewrite(match: re.Match[str]) -> str:
        url = urlsplit(match["target"] or "")
        if url.scheme or not url.path:
            return match[0]
        target = (source.parent / url.path).resolve()
        if not target.exists():
            sys.exit(f"{source.relative_to(ROOT)}: broken link {match[0]}")
        if target.suffix not in COPIED:
            return url._replace(path=SOURCE_URL + target.relative_to(ROOT).as_posix()).geturl()
        stage(target, directory)
        path = os.path.relpath(directory / staged(target), destination.parent)
        return url._replace(path=Path(path).as_posix()).geturl()

    destination.write_text(LINK.sub(rewrite, source.read_text("utf-8")), "utf-8")


class Page(HTMLParser):
    """The anchors of an HTML page, and the URLs that it links to or loads."""

    def __init__(self, path: Path) -> None:
        """Parse a file."""
        super().__init__()
        self.anchors: set[str] = set()
        self.urls: set[str] = set()
        self.feed(path.read_text("utf-8"))

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        """Record a tag's anchor and URL."""
        for name, value in attrs:
            if value and name == "id":
                self.anchors.add(value)
            elif value and name in ("href", "src"):
                self.urls.add(value)


def broken_links(site: Path) -> list[str]:
    """Describe the relative links of a site that have no target."""
    pages = {path.resolve(): Page(path) for path in sorted(site.rglob("*.html"))}
    problems = []
    for path, page in pages.items():
        for url in map(urlsplit, sorted(page.urls)):
            target = (path.parent / unquote(url.path)).resolve() if url.path else path
            anchors = pages[target].anchors if target in pages else set()
            if not url.scheme and (
                not target.exists() or (url.fragment and unquote(url.fragment) not in anchors)
            ):
                problems.append(f"{path.relative_to(site.resolve())}: broken link {url.geturl()}")
    return problems


def build(output: Path, shim: Path) -> list[str]:
    """Write the site to a directory, and return its problems."""
    config = CONFIG.read_text("utf-8")
    pages = [p for p in sorted(DOCS.rglob("*.md")) if not p.read_text("utf-8").startswith(POINTER)]
    with tempfile.TemporaryDirectory() as name:
        work = Path(name)
        for page in pages:
            stage(page, work / "docs")
        shutil.copytree(shim / "shim", work / "docs/assets/iframe-worker")
        shutil.copy(shim / "LICENSE", work / "docs/assets/iframe-worker")
        shutil.copy(CONFIG, work)
        subprocess.run([sys.executable, "-m", "zensical", "build"], cwd=work, check=True)
        # A server would show this page under any path, so its links are absolute.
        (work / "site/404.html").unlink()
        shutil.rmtree(output, ignore_errors=True)
        shutil.copytree(work / "site", output)

    problems = broken_links(output)
    for page in pages:
        path = staged(page).as_posix()
        if f'"{path}"' not in config:
            problems.append(f"docs/{path}: add it to the navigation in {CONFIG.relative_to(ROOT)}")
        if page != INDEX and f"]({path})" not in INDEX.read_text("utf-8"):
            problems.append(f"docs/{path}: add it to the index, docs/README.md")
    return problems


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    sys.exit("\n".join(build(Path(sys.argv[1]), Path(sys.argv[2]))) or 0)
