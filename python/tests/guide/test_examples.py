"""The guide, its reference page, the notebook and the retrievers run as they are written."""

import asyncio
import base64
import doctest
import os
import re
import runpy
import shutil
import sys
from pathlib import Path

import nbclient
import nbformat

from support import (
    ROOT,
    TINY_CHAT,
    Case,
    blocks,
    publish_handbook,
    shared_client,
    shared_node,
    write_handbook,
)

EXAMPLES = ROOT / "python/examples"
END_OF_BLOCK = "-- end of block --"


def check_guide(case, guide, retriever):
    """Run the examples in a page's text as one program, and check the output that follows each."""
    write_handbook(case.directory / "handbook")
    (case.directory / "langchain_retriever.py").write_text(retriever, encoding="utf-8")
    # A directory of the same name replaces the download.
    shutil.copytree(TINY_CHAT, case.directory / "HuggingFaceTB/SmolLM2-135M-Instruct")
    examples = blocks("docs/score/python.md", "python", guide)
    program = "".join(f"{source}\nprint({END_OF_BLOCK!r})\n" for source, _ in examples)
    outputs = case.execute(sys.executable, "-c", program).split(END_OF_BLOCK + "\n")
    flags = doctest.ELLIPSIS | doctest.NORMALIZE_WHITESPACE
    for (source, want), got in zip(examples, outputs[:-1], strict=True):
        with case.subTest(source):
            matches = want is None or doctest.OutputChecker().check_output(want, got, flags)
            case.assertTrue(matches, f"the guide shows\n{want}but the output is\n{got}")


class ExampleTest(Case):
    """Examples run in an empty directory."""

    def check_page(self, page):
        """Run a page of this checkout."""
        retriever = (EXAMPLES / "langchain_retriever.py").read_text(encoding="utf-8")
        check_guide(self, (ROOT / page).read_text(encoding="utf-8"), retriever)

    def test_guide(self):
        """The guide's examples run. The first is also that of the package's README."""
        self.assertEqual(
            blocks("python/README.md", "python"), blocks("docs/score/python.md", "python")[:1]
        )
        self.check_page("docs/score/python.md")

    def test_reference(self):
        """The examples of the reference page run."""
        self.check_page("docs/reference/python.md")

    def test_price_series(self):
        """The indicators of encrypted prices agree with those of pandas."""
        self.check_page("docs/other-uses/price-series.md")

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
