"""Batches, copies in other processes, and Parquet files."""

import os
import pickle
import random
import re
import subprocess
import tempfile
from decimal import Decimal
from itertools import pairwise
from unittest import mock

import pandas as pd
import polars as pl
import pyarrow as pa
import pyarrow.parquet as pq

import cerberus_host as cerberus
from cerberus_host._process import find_program
from cerberus_host._scorer import clients
from loans import applicants, check_parquet, check_scores, sell_linear, typed_rows
from support import PATIENCE, Case, process_of, shared_node

COLUMNS = ["id", "label", "0", "1", "confidence", "proof", "error", "notices", "stated error"]
COLUMNS += ["version", "module"]


class ScorerTest(Case):
    """`Model.scorer` with a priced seal."""

    def test_batches(self):
        """All batches have one schema, also an empty one and one whose rows are refused."""
        rows = applicants(300, 1)
        scorer = sell_linear().model("risk").scorer(keep="id")
        refused = pa.record_batch({"id": [7], "debt": ["much"], "years": [1.0]})
        batches = pa.Table.from_pandas(rows).to_batches(110)
        *scored, empty, failed = scorer.batches([*batches, batches[0][:0], refused])
        check_scores(pa.Table.from_batches([*scored, empty]).to_pandas(), rows)
        self.assertEqual((failed.schema, failed.schema.names), (scored[0].schema, COLUMNS))
        self.assertIn("not a number", failed["error"][0].as_py())
        for frame in (rows[5:9], pl.from_pandas(rows[5:9])):
            self.assertEqual(list(scorer(frame).columns), COLUMNS)
            check_scores(scorer(frame), rows[5:9])

    def test_cache(self):
        """Equal batches are paid for once, and a damaged entry raises an error."""
        rows, model = applicants(40, 3), sell_linear().model("risk")
        cache = self.directory / "cache"
        with self.assertLogs("cerberus_host", "WARNING") as logs:
            scorer = model.scorer(keep="id", budget="0.04", cache=cache)
        self.assertIn("mounted", logs.output[0])
        renumbered = rows.assign(id=rows["id"] + 100)
        first, second = scorer.batches([rows, renumbered])
        check_scores(first, rows)
        check_scores(second, renumbered)

        with self.assertNoLogs("cerberus_host"):
            penniless = model.scorer(keep="id", budget=0, cache=cache)
        pd.testing.assert_frame_equal(penniless(rows), first)
        self.raises(cerberus.BudgetError, "budget", penniless, rows.assign(debt=1.0))

        [entry] = cache.glob("*.scores")
        entry.write_bytes(entry.read_bytes()[:-1])
        error = self.raises(cerberus.CerberusError, "cache_damaged", scorer, rows)
        self.assertIn(str(entry), str(error))
        for invalid in ("s3://bucket/cache", "dbfs:/cache", "", 1):
            self.assertRaises(cerberus.UsageError, model.scorer, cache=invalid)

    def test_cache_depends_on_types(self):
        """Integers and equal floats make different batches, until the column is cast back."""
        rows, model = applicants(3, 4).assign(years=2), sell_linear().model("risk")
        cache = self.directory / "typed"
        cache.mkdir()
        first = model.scorer(budget="0.003", cache=cache)(rows)

        penniless = model.scorer(budget=0, cache=cache)
        floats = rows.astype({"years": "float64"})
        self.raises(cerberus.BudgetError, "budget", penniless, floats)
        pd.testing.assert_frame_equal(penniless(floats.astype({"years": "Int64"})), first)

    def test_source_fails(self):
        """The batches before an error of their source are yielded."""
        rows, scored = applicants(3, 1), []
        source = (rows for i in range(3) if 1 / (2 - i))
        with self.assertRaises(ZeroDivisionError):
            scored.extend(sell_linear().model("risk").scorer().batches(source))
        self.assertEqual(len(scored), 2)

    def test_copies_share_one_budget(self):
        """The copies in a process use one client, and keep the answers that were paid for."""
        rows, model = applicants(120, 2), sell_linear().model("risk")
        self.raises(
            cerberus.BudgetError, "budget", pickle.loads(pickle.dumps(model.scorer())), rows
        )
        sent = pickle.dumps(model.scorer(keep=["id"], budget="0.25"))
        check_scores(pickle.loads(sent)(rows), rows)
        batches = pickle.loads(sent).batches([pd.concat([rows, rows]), rows])
        error = self.raises(cerberus.BudgetError, "budget", list, batches)
        self.assertEqual(list(error.partial), list(range(240, 360)))

    def test_programs_end(self):
        """A scorer has its client's identity. Its program ends with the scorer or the client."""
        rows, address, node = applicants(2, 2), sell_linear().address(), shared_node()
        home = self.enterContext(tempfile.TemporaryDirectory())
        client = node.client(home=home, identity=node.home / "identity.key")
        self.assertEqual(client.address(), address)
        scorers = [client.model("risk").scorer(budget="0.002") for _ in range(2)]
        self.assertEqual([len(scorer(rows)) for scorer in scorers], [2, 2])
        kept, dropped = [process_of(clients[os.getpid(), s._token]) for s in scorers]
        scorers.pop()
        self.assertEqual((kept.poll(), dropped.poll()), (None, 0))
        sent = pickle.dumps(scorers.pop())
        self.assertIsNone(kept.poll())
        client.close()
        self.assertEqual(kept.poll(), 0)
        self.raises(cerberus.BudgetError, "budget", pickle.loads(sent), rows)

    def test_table_beyond_one_call(self):
        """A long table is asked in parts, and a refused row ends none of them."""
        rows, client = applicants(90, 3).astype({"debt": object}), sell_linear()
        rows.loc[40, "debt"], spent = "much", client.budget().spent
        with mock.patch.multiple("cerberus_host._tables", CELLS_MAX=100, PART_CELLS=60):
            error = self.raises(cerberus.RowError, "input", client.model("risk").predict, rows)
        self.assertEqual((error.position, len(error.partial)), (40, 89))
        self.assertEqual(client.budget().spent - spent, Decimal("0.089"))


class LongBlocksTest(Case):
    """The division of tables into calls, for a seal that is said to have long blocks of 50 rows."""

    def setUp(self):
        """Record the calls."""
        super().setUp()
        self.model, self.rows = sell_linear().model("risk"), applicants(130, 5)
        self.batches = [self.rows[a:b] for a, b in pairwise([0, 0, 10, 10, 30, 115, 130, 130])]
        self.enterContext(mock.patch("cerberus_host._client.LONG_BLOCK_ROWS", 50))
        self.enterContext(mock.patch.object(self.model.client, "_call", return_value={"rows": 50}))
        self.ask = self.model.client._sheet
        self.sheet = self.enterContext(
            mock.patch.object(self.model.client, "_sheet", side_effect=self.ask)
        )

    def sizes(self):
        """Return the sorted numbers of rows of the calls."""
        return sorted(len(c.args[1]["table"].splitlines()) for c in self.sheet.call_args_list)

    def test_gathers(self):
        """Each batch gets its own scores, also if the source then fails."""
        scored = []
        with self.assertRaises(cerberus.UsageError):
            scored.extend(self.model.scorer(keep="id").batches([*self.batches, "no table"]))
        self.assertEqual([list(s.index) for s in scored], [list(b.index) for b in self.batches])
        check_scores(pd.concat(scored), self.rows)
        self.assertEqual(self.sizes(), [30, 50, 50])

    def test_failed_block(self):
        """Every answer that was paid for is yielded, or is in `partial` at its position."""
        second = self.model._read(self.rows[50:100]).text()
        self.sheet.side_effect = lambda name, fields: self.ask(
            "absent" if fields["table"] == second else name, fields
        )
        scored = []
        with self.assertRaises(cerberus.CerberusError) as caught:
            scored.extend(self.model.scorer(keep="id").batches(self.batches))
        check_scores(pd.concat(scored), self.rows[:30])
        partial = caught.exception.partial
        scores = {"id": list(partial), "1": [a.numbers["1"] for a in partial.values()]}
        check_scores(scores, pd.concat([self.rows[30:50], self.rows[100:]]))

    def test_partition(self):
        """A table is cut between blocks, also after a call was too large."""
        limit = len(self.model._read(self.rows[:90]).text())
        self.enterContext(mock.patch("cerberus_host._pipe.CALL_BYTES_MAX", limit))
        with mock.patch.multiple("cerberus_host._tables", CELLS_MAX=100, PART_BLOCKS=2):
            check_scores(self.model.scorer(keep="id")(self.rows), self.rows)
        self.assertEqual(self.sizes(), [30, 50, 50, 100])

    def test_turned_off(self):
        """The option reaches the program, and batches stay apart."""
        list(self.model.scorer(long_blocks=False).batches(self.batches[:4]))
        self.assertEqual(self.sizes(), [10, 20])
        self.assertIs(self.sheet.call_args.args[1]["long_blocks"], False)
        with shared_node().client(long_blocks=False) as client:
            self.assertEqual(client.budget().spent, 0)
            self.assertIn("--no-long-blocks=true", process_of(client).args)

    def test_limit_key_use(self):
        """The option reaches the program, and the shorter blocks are still filled."""
        with shared_node().client(limit_key_use=True) as client:
            self.assertEqual(client.budget().spent, 0)
            self.assertIn("--limit-key-use=true", process_of(client).args)
            with mock.patch.object(client, "_call", return_value={"rows": 12}):
                self.assertEqual(client._long_block("risk", {}), 12)


class ParquetTest(Case):
    """`cerberus ask` with Parquet files."""

    def ask(self, file, *flags):
        """Ask "risk" about a file, and return the error."""
        sell_linear()
        with self.assertRaises(cerberus.UsageError) as caught:
            shared_node().run("ask", "risk", f"@{file}", "--max-price=1", *flags)
        return str(caught.exception)

    def test_writers(self):
        """The files of pyarrow and Polars get the model's answers."""
        table, frame = typed_rows(12, 1)
        pq.write_table(table, self.directory / "arrow.parquet", row_group_size=5)
        pl.from_arrow(table).write_parquet(self.directory / "polars.parquet")
        for name in ("arrow.parquet", "polars.parquet"):
            with self.subTest(name):
                check_parquet(self.directory / name, table, frame)

    def test_damage_keeps_earlier_answers(self):
        """The error names the row, and the repaired file continues the output."""
        rows, file, out = (
            applicants(300, 4),
            self.directory / "a.parquet",
            self.directory / "b.parquet",
        )
        rows.assign(unread="x").to_parquet(file, row_group_size=200, write_page_checksum=True)
        whole, groups = file.read_bytes(), pq.read_metadata(file)
        data = bytearray(whole)
        for column in (groups.row_group(1).column(1), groups.row_group(0).column(3)):
            data[column.dictionary_page_offset + column.total_compressed_size - 1] ^= 1
        file.write_bytes(data)
        self.assertIn('row 201, column "debt"', self.ask(file, f"--out={out}"))
        check_scores(pd.read_parquet(out), rows[:200])
        file.write_bytes(whole)
        shared_node().run("ask", "risk", f"@{file}", "--max-price=1", f"--out={out}")
        check_scores(pd.read_parquet(out), rows)
        file.write_bytes(whole[:-99])
        self.assertIn("truncated", self.ask(file))

    def test_refusals(self):
        """Nested inputs, huge row groups and huge values are refused."""
        file, many = self.directory / "a.parquet", 2**26 + 1
        for want, columns in {
            "is binary": {"id": [b"\xff"], "debt": [1.0], "years": [1.0]},
            "nested": {"debt": [[1.0]], "years": [1.0]},
            "exceeds 256 KiB": {"debt": ["1" * 2**20], "years": [1.0]},
        }.items():
            pq.write_table(pa.table(columns), file)
            self.assertIn(want, self.ask(file))
        pq.write_table(
            pa.table({"debt": pa.nulls(many - 1), "years": pa.nulls(many - 1)}), file, many
        )
        # Thrift has the counts as zigzag varints, and pyarrow writes no larger group.
        file.write_bytes(file.read_bytes().replace(b"\x80\x80\x80\x40", b"\x82\x80\x80\x40"))
        self.assertIn(f"has {many} rows", self.ask(file))

    def test_mutations(self):
        """The reader ends on every corrupt file, and names the place."""
        file, choose, errors = self.directory / "a.parquet", random.Random(1), []
        for codec in ("lz4", "zstd", "snappy"):
            pq.write_table(typed_rows(300, 2)[0], file, compression=codec)
            whole = file.read_bytes()
            pages = len(whole) - pq.read_metadata(file).serialized_size - 8
            for _ in range(8):
                data = bytearray(whole)
                for _ in range(20):
                    data[choose.randrange(4, pages)] = 255
                file.write_bytes(data)
                with file.open("rb") as source:
                    command = [find_program(), "read-parquet", *map(str, range(8))]
                    done = subprocess.run(
                        command, stdin=source, capture_output=True, timeout=PATIENCE, check=False
                    )
                errors += done.stderr.decode().splitlines()[:1]
        # A reservation can fail before the reader has noticed that it exceeds the limit.
        known = r'row \d+, column "|fatal error: .*out of memory'
        self.assertEqual([e for e in errors if not re.match(known, e)], [])
        self.assertGreater(len(errors), 12)

    def test_memory_limit(self):
        """A small file with a page of more than 1 GiB is refused."""
        file, table = self.directory / "a.parquet", pa.table({"a": ["a" * 2**20] * 1100})
        pages = {"data_page_size": 2**31 - 1, "use_dictionary": False, "write_statistics": False}
        pq.write_table(table, file, compression="zstd", write_batch_size=1100, **pages)
        with file.open("rb") as source:
            command = [find_program(), "read-parquet", "0"]
            done = subprocess.run(command, stdin=source, capture_output=True, check=False)
        self.assertIn(b"memory", done.stderr)
