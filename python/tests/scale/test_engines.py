"""Spark and Dask score a table as docs/TABLES.md shows, and survive the death of a worker."""

import json
import os
import signal
import sys
from decimal import Decimal
from pathlib import Path

import dask.dataframe as dd
import duckdb
import pandas as pd
import pyarrow.parquet as pq
from distributed import Client, LocalCluster
from pyspark.sql import SparkSession

from loans import applicants, check_parquet, check_scores, sell_linear, typed_rows
from support import Case, blocks, shared_node

ROWS, PARTITION = 1200, 200


def balance():
    """Return the units of the buyer."""
    return Decimal(json.loads(shared_node().run("account", "--json"))["free"])


def children(pid):
    """Return the processes `cerberus pipe` that a process has started."""
    lists = Path(f"/proc/{pid}/task").glob("*/children")
    found = [child for file in lists for child in file.read_text().split()]
    return [child for child in found if b"pipe" in Path(f"/proc/{child}/cmdline").read_bytes()]


def note_and_die_once(scores, directory):
    """Record the clients of this process, and kill it after one partition has been paid for."""
    (directory / f"clients-{os.getpid()}-{'-'.join(children(os.getpid()))}").touch()
    if PARTITION * 3 in set(scores["id"]) and not (directory / "killed").exists():
        (directory / "killed").touch()
        os.kill(os.getpid(), signal.SIGKILL)
    return scores


class EngineTest(Case):
    """Each test runs an example of the guide, and then a job in which a worker is killed."""

    def setUp(self):
        """Write the table in six files."""
        super().setUp()
        self.rows, self.model = applicants(ROWS, 5), sell_linear().model("risk")
        self.addCleanup(os.chdir, Path.cwd())
        os.chdir(self.directory)
        dd.from_pandas(self.rows, chunksize=PARTITION).to_parquet("applicants", write_index=False)

    def run_guide(self, word, **names):
        """Run the guide's example with a word in it, check its output, and return its variables."""
        [source] = [source for source, _ in blocks("docs/TABLES.md", "python") if word in source]
        names["model"], before = self.model, balance()
        exec(source, names)
        check_scores(pd.read_parquet("scores").sort_values("id"), self.rows)
        self.assertEqual(before - balance(), ROWS * Decimal("0.001"))
        return names

    def check_retry(self, compute):
        """The killed partition is paid for twice, and no process starts a second client."""
        before = balance()
        check_scores(compute().sort_values("id"), self.rows)
        self.assertTrue(Path("killed").exists())
        processes = [file.name.split("-")[1] for file in Path().glob("clients-*")]
        self.assertEqual(len(processes), len(set(processes)))
        paid = (before - balance()) * 1000
        self.assertGreaterEqual(paid, ROWS + PARTITION)
        return paid

    def test_batches(self):
        """The guide's loop over Arrow batches."""
        self.rows.to_parquet("applicants.parquet")
        [source] = [s for s, _ in blocks("docs/TABLES.md", "python") if "iter_batches" in s]
        saved = []
        exec(source, {"client": sell_linear(), "save": saved.append})
        check_scores(pd.concat(batch.to_pandas() for batch in saved), self.rows)

    def test_spark(self):
        """A local session with two workers, which also writes the Parquet file of every type."""
        os.environ["PYSPARK_PYTHON"] = sys.executable
        os.environ["PYTHONPATH"] += os.pathsep + str(Path(__file__).parent)
        builder = SparkSession.builder.master("local[2,4]").config("spark.ui.enabled", "false")
        builder = builder.config("spark.driver.host", "127.0.0.1")
        builder = builder.config("spark.sql.files.maxPartitionBytes", "64k")
        spark = builder.config("spark.sql.session.timeZone", "UTC").getOrCreate()
        self.addCleanup(spark.stop)
        names, directory = self.run_guide("mapInPandas", spark=spark), self.directory
        scorer = names["scorer"]
        scores = names["rows"].mapInPandas(
            lambda frames: (note_and_die_once(s, directory) for s in scorer.batches(frames)),
            f"id long, {scorer.schema}",
        )
        self.assertEqual(self.check_retry(scores.toPandas), ROWS + PARTITION)

        table, frame = typed_rows(12, 3)
        pq.write_table(table, "typed.parquet")
        typed = spark.read.parquet("typed.parquet")
        typed.withColumn("seen", typed.seen.cast("timestamp")).coalesce(1).write.parquet("spark")
        [file] = Path("spark").absolute().glob("*.parquet")
        check_parquet(file, table, frame)

    def test_dask(self):
        """A cluster of two processes. It also repeats the finished partitions of a dead worker."""
        options = {"threads_per_worker": 1, "host": "127.0.0.1", "dashboard_address": None}
        with LocalCluster(n_workers=2, **options) as cluster, Client(cluster):
            names = self.run_guide("map_partitions")
            meta = names["scorer"].meta(names["rows"])
            scores = names["scores"].map_partitions(note_and_die_once, self.directory, meta=meta)
            self.check_retry(scores.compute)

    def test_duckdb(self):
        """A Parquet file that DuckDB has written, in both versions of the format."""
        table, frame = typed_rows(12, 4)
        for version in ("V1", "V2"):
            file = self.directory / f"{version}.parquet"
            connection = duckdb.connect().register("loans", table)
            connection.sql(f"COPY loans TO '{file}' (PARQUET_VERSION {version})")
            check_parquet(file, table, frame)
