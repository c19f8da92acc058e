"""`ask --out-dir` pays for each row once, as the vendor's invoice shows."""

import gzip
import io
import os
import subprocess
from pathlib import Path

import pandas as pd

from cerberus_host._process import find_program
from loans import applicants, check_scores, sell_linear
from support import PATIENCE, Case, shared_node


class RerunTest(Case):
    """Each run has a new home, as a new pod has."""

    def setUp(self):
        """Create a buyer."""
        super().setUp()
        sell_linear()
        self.runs = 0
        self.buyer = self.execute(find_program(), "role", "whoami", "--home=buyer").strip()

    def sell(self, rows):
        """Add to the buyer's quota."""
        shared_node().run("seal", "sell", "risk", self.buyer, str(rows), "--allow-copy")

    def invoiced(self):
        """Return the rows on the buyer's invoice."""
        invoice = pd.read_csv(io.StringIO(shared_node().run("account", "export", "--by=payer")))
        return invoice.rows[invoice.payer.str.lower() == self.buyer.lower()].sum()

    def start(self, file, *flags):
        """Start a job."""
        self.runs += 1
        command = [find_program(), "ask", "risk", f"@{file}", "--out-dir=scores", *flags]
        command += [f"--node={shared_node().url}", f"--home=pod{self.runs}", "--max-price=0.001"]
        command += ["--identity=buyer/identity.key"]
        pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
        return self.enterContext(subprocess.Popen(command, cwd=self.directory, text=True, **pipes))

    def finish(self, job, status):
        """Check a job's exit status, and return its output and its messages."""
        output, messages = job.communicate(timeout=PATIENCE)
        self.assertEqual(job.returncode, status, messages)
        return output.strip(), messages

    def test_new_job(self):
        """A table ends after 300 of 500 rows, and is run again after a sale."""
        rows = applicants(500, 7)
        text = rows.to_csv(index=False).encode()
        (self.directory / "rows.csv").write_bytes(text)
        self.sell(300)
        self.assertEqual(self.finish(self.start("rows.csv"), 3)[0], "")
        self.assertEqual(self.invoiced(), 300)

        self.sell(1000)
        out, _ = self.finish(self.start("rows.csv"), 0)
        check_scores(pd.read_csv(self.directory / out), rows)
        self.assertEqual(self.invoiced(), 500)

        (self.directory / "rows.csv.gz").write_bytes(gzip.compress(text))
        again, messages = self.finish(self.start("rows.csv.gz"), 0)
        self.assertEqual((again, self.invoiced()), (out, 500))
        self.assertIn("nothing was asked or paid", messages)

    def test_input_changes_after_hashing(self):
        """A file that is overwritten is not scored under the name of its old content."""
        self.sell(1000)
        known = applicants(64, 8).to_csv(index=False)
        (self.directory / "known.csv").write_text(known)
        scores, _ = self.finish(self.start("known.csv"), 0)

        # Only a long file stays on disk. The job opens its controls after it has hashed the file.
        rows, file = applicants(40, 9).assign(note="x" * 30_000), self.directory / "rows.csv"
        rows.to_csv(file, index=False)
        os.mkfifo(self.directory / "fifo")
        job = self.start(file.name, f"--controls=fifo,{scores}")
        with Path(self.directory, "fifo").open("w") as fifo:
            rows.assign(debt=rows.years, years=rows.debt).to_csv(file, index=False)
            fifo.write(known)

        output, messages = job.communicate(timeout=PATIENCE)
        self.assertIn("the input was changed while it was read", messages)
        self.assertEqual((job.returncode != 0, output, self.invoiced()), (True, "", 64))
