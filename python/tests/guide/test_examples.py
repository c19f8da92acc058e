"""The guide, the notebook and the retrievers run as they are written."""

import asyncio
import base64
import doctest
import os
import re
import runpy
import shutil
import subprocess
import sys
from pathlib import Path

import nbclient
import nbformat

from support import (
    ROOT,
    TINY_CHAT,
    Case,
    publish_handbook,
    shared_client,
    shared_node,
    write_handbook,
)

EXAMPLES = ROOT / "python/examples"
END_OF_BLOCK = "-- end of block --"


def blocks(page, language):
    """Return a page's examples, each with the output that the page shows for it, or None."""
    pattern = rf"^```{language}\n(.*?)^```\n(?:\n```text\n(.*?)^```\n)?"
    text = (ROOT / page).read_text(encoding="utf-8")
    return [match.groups() for match in re.finditer(pattern, text, re.DOTALL | re.MULTILINE)]


class ExampleTest(Case):
    """Examples run in an empty directory."""

    def execute(self, *command, **options):
        """Run a command and return its output."""
        done = subprocess.run(
            command, cwd=self.directory, capture_output=True, text=True, check=False, **options
        )
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def test_installation(self):
        """The guide's command installs into an empty environment, and its first example runs."""
        (self.directory / "dist").symlink_to(ROOT / "bin/wheels")
        self.execute(sys.executable, "-m", "venv", "env")
        [(commands, _)] = blocks("docs/PYTHON.md", "sh")
        commands = commands.removeprefix("make wheel\n")
        self.execute("sh", "-ec", f". env/bin/activate\n{commands}\ncerberus version")
        source, output = blocks("docs/PYTHON.md", "python")[0]
        self.assertEqual(blocks("python/README.md", "python"), [(source, output)])
        self.assertEqual(self.execute("env/bin/python", "-c", source), output)

    def test_readme(self):
        """The example of the project's README prints the line that follows it."""
        [(source, output)] = blocks("README.md", "python")
        got = self.execute(sys.executable, "-c", source)
        self.assertEqual(got.splitlines()[-1], output.splitlines()[-1])

    def test_guide(self):
        """The examples run in order as one program, and print the output that follows them."""
        write_handbook(self.directory / "handbook")
        shutil.copy(EXAMPLES / "langchain_retriever.py", self.directory)
        # A directory of the same name replaces the download.
        shutil.copytree(TINY_CHAT, self.directory / "HuggingFaceTB/SmolLM2-135M-Instruct")
        examples = blocks("docs/PYTHON.md", "python")
        program = "".join(f"{source}\nprint({END_OF_BLOCK!r})\n" for source, _ in examples)
        outputs = self.execute(sys.executable, "-c", program).split(END_OF_BLOCK + "\n")
        flags = doctest.ELLIPSIS | doctest.NORMALIZE_WHITESPACE
        for (source, want), got in zip(examples, outputs[:-1], strict=True):
            with self.subTest(source):
                matches = want is None or doctest.OutputChecker().check_output(want, got, flags)
                self.assertTrue(matches, f"the guide shows\n{want}but the output is\n{got}")

    def test_notebook(self):
        """The notebook's predictions are proven and equal scikit-learn's. Its plot goes to bin."""
        notebook = nbformat.read(EXAMPLES / "predict.ipynb", as_version=4)
        path = f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}"
        client = nbclient.NotebookClient(notebook, resources={"metadata": {"path": self.directory}})
        client.execute(env=os.environ | {"PATH": path})
        outputs = [output for cell in notebook.cells for output in cell.get("outputs", [])]
        text = "".join(o.get("text", "") + o.get("data", {}).get("text/plain", "") for o in outputs)
        self.assertIn("100 of 100 labels equal", text)
        self.assertIn("only the seal's members get the weights", text)
        self.assertLess(float(re.search(r"difference of a probability: (\S+)", text)[1]), 0.1)
        [plot] = [o["data"]["image/png"] for o in outputs if "image/png" in o.get("data", {})]
        (ROOT / "bin/predict.png").write_bytes(base64.b64decode(plot))

    def test_retrievers(self):
        """Both frameworks get the passage, also through their asynchronous calls."""
        publish_handbook(shared_node(), self.directory)
        question, options = "who approves travel?", {"client": shared_client()}
        chain, index = (
            runpy.run_path(EXAMPLES / name)["CerberusRetriever"](library="handbook", **options)
            for name in ("langchain_retriever.py", "llamaindex_retriever.py")
        )
        for documents in (chain.invoke(question), asyncio.run(chain.ainvoke(question))):
            self.assertIn("head of department", documents[0].page_content)
        for nodes in (index.retrieve(question), asyncio.run(index.aretrieve(question))):
            self.assertEqual(nodes[0].metadata["source"], "travel.md")
            self.assertGreater(nodes[0].score, nodes[1].score)
