"""Spark and Dask score a table as docs/score/tables.md shows, and survive the death of a worker."""

import io
import json
import os
import pickle
import shutil
import signal
import sys
import threading
from contextlib import suppress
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


def invoiced():
    """Return the rows of "risk" on the cluster's invoice."""
    invoice = pd.read_csv(io.StringIO(shared_node().run("account", "export", "--by=payer,brain")))
    return invoice.rows[invoice.brain == "risk"].sum()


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


def holds_paid_block(pid):
    """Report whether a client has locked an entry whose journal has a paid, unstored block."""
    with suppress(OSError):
        files = [file.readlink() for file in Path(f"/proc/{pid}/fd").iterdir()]
        for entry in (file.parent for file in files if file.name == "lock"):
            for block in entry.glob("journal/*/[0-9]*"):
                if "answer" in json.loads(block.read_text()) and not (entry / block.name).exists():
                    return True
    return False


def kill_amid_block(marker, victims, done):
    """Kill this process's client and some others between a block's payment and its storage."""
    while not done.wait(0.001) and not marker.exists():
        with suppress(OSError):
            for client in filter(holds_paid_block, map(int, children(os.getpid()))):
                os.kill(client, signal.SIGSTOP)
                with suppress(FileExistsError):
                    if holds_paid_block(client):
                        marker.touch(exist_ok=False)
                        for pid in (client, *victims):
                            os.kill(pid, signal.SIGKILL)
                os.kill(client, signal.SIGCONT)


def score_and_die_once(frame, scorer, marker, *, with_jvm=False):
    """Score a partition. One worker of the job dies in the middle of it."""
    victims, done = [os.getpid()], threading.Event()
    if with_jvm:  # Spark's JVM starts a daemon, which forks the workers.
        stat = Path(f"/proc/{os.getppid()}/stat").read_text()
        victims.insert(0, int(stat.rpartition(")")[2].split()[1]))

    threading.Thread(target=kill_amid_block, args=(marker, victims, done), daemon=True).start()
    try:
        return scorer(frame)
    finally:
        done.set()


def start_spark():
    """Return a local session with two workers, which tries each task four times."""
    os.environ["PYSPARK_PYTHON"], os.environ["SPARK_LOCAL_IP"] = sys.executable, "127.0.0.1"
    builder = SparkSession.builder.master("local[2,4]").config("spark.ui.enabled", "false")
    builder = builder.config("spark.driver.host", "127.0.0.1")
    builder = builder.config("spark.sql.files.maxPartitionBytes", "64k")
    return builder.config("spark.sql.session.timeZone", "UTC").getOrCreate()


def spark_job(scorer, directory):
    """Write the scores of the table. The first run loses its JVM in the middle of a partition."""
    marker = directory / "killed-jvm"
    start_spark().read.parquet("applicants").mapInPandas(
        lambda frames: (score_and_die_once(f, scorer, marker, with_jvm=True) for f in frames),
        f"id long, {scorer.schema}",
    ).write.parquet("scores", mode="overwrite")


def start_dask():
    """Return a cluster of two processes."""
    return LocalCluster(
        n_workers=2,
        threads_per_worker=1,
        host="127.0.0.1",
        dashboard_address=None,
        scheduler_kwargs={"dashboard_address": "127.0.0.1:0"},
    )


class EngineTest(Case):
    """The guide's examples, and jobs in which a worker is killed."""

    def setUp(self):
        """Write the table in six files."""
        super().setUp()
        self.rows, self.model = applicants(ROWS, 5), sell_linear().model("risk")
        self.addCleanup(os.chdir, Path.cwd())
        os.environ["PYTHONPATH"] += os.pathsep + str(Path(__file__).parent)
        os.chdir(self.directory)
        dd.from_pandas(self.rows, chunksize=PARTITION).to_parquet("applicants", write_index=False)

    def run_guide(self, word, **names):
        """Run the guide's example with a word in it, check its output, and return its variables."""
        [source] = [s for s, _ in blocks("docs/score/tables.md", "python") if word in s]
        source = source.replace("/mnt/shared", str(self.directory))
        names["model"], before = self.model, balance()
        for _ in range(2):  # The second run is free.
            shutil.rmtree("scores", ignore_errors=True)
            exec(source, names)
            check_scores(pd.read_parquet("scores").sort_values("id"), self.rows)
            self.assertEqual(before - balance(), ROWS * Decimal("0.001"))
        return names

    def homeless_scorer(self):
        """Return a scorer with a new cache, whose clients share no keys, as on several machines."""
        node = shared_node()
        client = node.client(home="/dev/null/home", identity=node.home / "identity.key")
        return client.model("risk").scorer(keep=["id"], budget=50, cache="cache")

    def check_paid_once(self, compute, marker):
        """A job in which a worker was killed is invoiced for each row once."""
        before = invoiced()
        check_scores(compute().sort_values("id"), self.rows)
        self.assertTrue(marker.exists())
        self.assertEqual(invoiced() - before, ROWS)
        self.assertEqual({file.suffix for file in Path("cache").iterdir()}, {".scores"})

    def check_retry(self, compute):
        """Without a cache, the killed partition is paid for twice. Each process has one client."""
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
        [source] = [s for s, _ in blocks("docs/score/tables.md", "python") if "iter_batches" in s]
        saved = []
        exec(source, {"client": sell_linear(), "save": saved.append})
        check_scores(pd.concat(batch.to_pandas() for batch in saved), self.rows)

    def test_spark(self):
        """A local session with two workers, which also writes the Parquet file of every type."""
        spark = start_spark()
        self.addCleanup(spark.stop)
        names, directory = self.run_guide("mapInPandas", spark=spark), self.directory
        scorer = self.model.scorer(keep=["id"], budget=50)
        scores = names["rows"].mapInPandas(
            lambda frames: (note_and_die_once(s, directory) for s in scorer.batches(frames)),
            f"id long, {scorer.schema}",
        )
        self.assertEqual(self.check_retry(scores.toPandas), ROWS + PARTITION)

        cached, marker = self.homeless_scorer(), directory / "killed-amid-block"
        scores = names["rows"].mapInPandas(
            lambda frames: (score_and_die_once(frame, cached, marker) for frame in frames),
            f"id long, {cached.schema}",
        )
        self.check_paid_once(scores.toPandas, marker)

        table, frame = typed_rows(12, 3)
        pq.write_table(table, "typed.parquet")
        typed = spark.read.parquet("typed.parquet")
        typed.withColumn("seen", typed.seen.cast("timestamp")).coalesce(1).write.parquet("spark")
        [file] = Path("spark").absolute().glob("*.parquet")
        check_parquet(file, table, frame)

    def test_spark_loses_its_jvm(self):
        """The JVM, which is the executor of a local session, is killed, and the job is rerun."""
        Path("job").write_bytes(pickle.dumps((self.homeless_scorer(), self.directory)))
        source = """
            import pathlib, pickle, test_engines
            test_engines.spark_job(*pickle.loads(pathlib.Path("job").read_bytes()))
        """

        def run_twice():
            self.assertNotEqual(self.script(source).wait(), 0)
            self.assertEqual(self.script(source).wait(), 0)
            return pd.read_parquet("scores")

        self.check_paid_once(run_twice, Path("killed-jvm"))

    def test_dask(self):
        """A cluster of two processes. It also repeats the finished partitions of a dead worker."""
        with start_dask() as cluster, Client(cluster):
            rows = self.run_guide("map_partitions")["rows"]
            scorer = self.model.scorer(keep=["id"], budget=50)
            meta = scorer.meta(rows)
            scores = rows.map_partitions(scorer, meta=meta)
            scores = scores.map_partitions(note_and_die_once, self.directory, meta=meta)
            self.check_retry(scores.compute)

            cached, marker = self.homeless_scorer(), self.directory / "killed-amid-block"
            scores = rows.map_partitions(score_and_die_once, cached, marker, meta=meta)
            self.check_paid_once(scores.compute, marker)

    def test_dask_set_index(self):
        """set_index computes each partition twice, and only a cache makes the second time free."""
        rows = applicants(200, 6)
        table = dd.from_pandas(rows, npartitions=2)
        with start_dask() as cluster, Client(cluster):
            for cache, paid in ((None, 400), ("cache", 200)):
                before, out = invoiced(), f"scores-{paid}"
                scorer = self.model.scorer(keep=["id"], budget=50, cache=cache)
                table.map_partitions(scorer, meta=scorer.meta(table)).set_index("id").to_parquet(
                    out
                )
                check_scores(pd.read_parquet(out).reset_index(), rows)
                self.assertEqual(invoiced() - before, paid)

    def test_duckdb(self):
        """A Parquet file that DuckDB has written, in both versions of the format."""
        table, frame = typed_rows(12, 4)
        for version in ("V1", "V2"):
            file = self.directory / f"{version}.parquet"
            connection = duckdb.connect().register("loans", table)
            connection.sql(f"COPY loans TO '{file}' (PARQUET_VERSION {version})")
            check_parquet(file, table, frame)
