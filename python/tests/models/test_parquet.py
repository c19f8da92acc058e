"""Parquet is read as pyarrow reads it, and other readers read the Parquet that is written.

TABLES is the number of random tables, and START the first seed.
"""

import datetime
import gzip
import json
import math
import os
import subprocess
import uuid
from decimal import Decimal

import duckdb
import numpy as np
import pandas as pd
import polars as pl
import pyarrow as pa
import pyarrow.parquet as pq

import cerberus_host as cerberus
from cerberus_host._process import find_program
from loans import applicants, check_scores, sell_linear, typed_model, typed_rows
from support import ROOT, Case, shared_node

TABLES, START = int(os.environ.get("TABLES") or 18), int(os.environ.get("START") or 1)
CODECS = ["snappy", "lz4", "zstd", "gzip", "brotli", "none"]
WORDS = ["", " ", "Köln", "北京", "a,b", 'say "no"', "line\nbreak", "007", "é", "x" * 300]


def pick(random, options):
    """Return a random element of a list."""
    return options[random.integers(len(options))]


def integers(random, rows, low, high):
    """Return integers that are scattered, few, in runs, ascending or constant."""
    values = random.integers(low, high, rows, np.int64 if low < 0 else np.uint64, endpoint=True)
    runs = np.repeat(np.arange(rows), random.integers(1, 60, rows))[:rows]
    few, same = random.integers(5, size=rows), np.zeros(rows, int)
    return pick(random, [values, values, values[few], values[runs], np.sort(values), values[same]])


def random_columns(random, rows):
    """Yield a column of each flat type, with few or many nulls."""

    def column(values, kind=None):
        return pa.array(values, kind, mask=random.random(rows) < pick(random, [0, 0, 0.01, 0.6]))

    for kind in ["int8", "int16", "int32", "int64", "uint8", "uint16", "uint32", "uint64"]:
        yield column(integers(random, rows, np.iinfo(kind).min, np.iinfo(kind).max).astype(kind))
    for share in 0.02, 0.5, 1:
        yield column(integers(random, rows, 0, 999) < 1000 * share)
    special = random.choice([1, np.nan, np.inf, -0.0], rows, p=[0.97, 0.01, 0.01, 0.01])
    for kind in np.float32, np.float64:
        yield column((integers(random, rows, -(10**9), 10**9) / 7 * special).astype(kind))
    yield column(np.array(WORDS, object)[integers(random, rows, 0, len(WORDS) - 1)], pa.string())
    yield column([f"k{v}" for v in integers(random, rows, 0, 10**12)], pa.string())
    yield column([f"c{v}" for v in integers(random, rows, 0, 300)], pa.string()).dictionary_encode()
    for digits, scale in (9, 2), (18, 6), (38, 10):
        numbers = integers(random, rows, 1 - 10 ** min(digits, 18), 10 ** min(digits, 18) - 1)
        yield column(
            [Decimal(int(v)).scaleb(-scale) for v in numbers], pa.decimal128(digits, scale)
        )
    yield column(integers(random, rows, -30_000, 60_000).astype(np.int32), pa.date32())
    yield column(integers(random, rows, 0, 86_399_999_999).astype(np.int64), pa.time64("us"))
    for unit, zone in ("ms", "UTC"), ("us", None), ("ns", None):
        yield column(integers(random, rows, -(10**12), 4 * 10**12), pa.timestamp(unit, zone))


def write_arrow(random, table, path, codec):
    """Write a table with pyarrow, with a random encoding for each column."""
    encodings = {}
    for field in table.schema:
        kind, choices = field.type, ["PLAIN"]
        if pa.types.is_integer(kind) or pa.types.is_temporal(kind):
            choices += ["DELTA_BINARY_PACKED", "BYTE_STREAM_SPLIT"]
        choices += ["BYTE_STREAM_SPLIT"] * pa.types.is_floating(kind)
        choices += ["DELTA_BYTE_ARRAY", "DELTA_LENGTH_BYTE_ARRAY"] * pa.types.is_string(kind)
        choices += ["RLE"] * pa.types.is_boolean(kind)
        if random.random() < 0.5 and not pa.types.is_dictionary(kind):
            encodings[field.name] = pick(random, choices)
    pq.write_table(
        table,
        path,
        row_group_size=pick(random, [700, 2048, None]),
        compression=codec,
        use_dictionary=[name for name in table.column_names if name not in encodings],
        column_encoding=encodings,
        data_page_version=pick(random, ["1.0", "2.0"]),
        data_page_size=pick(random, [100, 4096, None]),
        write_batch_size=pick(random, [37, None]),
        dictionary_pagesize_limit=pick(random, [500, None]),
        write_page_checksum=random.random() < 0.5,
        write_statistics=random.random() < 0.8,
        store_decimal_as_integer=random.random() < 0.5,
    )


def write_polars(random, table, path, codec):
    """Write a table with Polars."""
    pl.from_arrow(table).write_parquet(
        path,
        compression=codec.replace("none", "uncompressed"),
        row_group_size=pick(random, [700, None]),
        data_page_size=pick(random, [512, None]),
    )


def write_duckdb(random, table, path, codec):
    """Write a table with DuckDB."""
    options = [
        f"compression {codec.replace('none', 'uncompressed')}",
        f"parquet_version {pick(random, ['v1', 'v2'])}",
        f"row_group_size {pick(random, [2048, 100_000])}",
    ]
    with duckdb.connect() as database:
        database.register("rows", table)
        database.execute(f"copy rows to '{path}' ({', '.join(options)})")


def read(file, *arguments):
    """Return the lines that the program's reader prints for a file."""
    with file.open("rb") as source:
        command = [find_program(), "read-parquet", *map(str, arguments)]
        done = subprocess.run(command, stdin=source, capture_output=True, check=False)
    assert not done.returncode, done.stderr.decode()
    return done.stdout.splitlines()


def refusal(file, column):
    """Return the reason for which the reader refuses a column, if it does."""
    try:
        if contradiction := read(file, "--verify=100000", column):
            return contradiction[0].decode()
        read(file, column)
    except AssertionError as err:
        return str(err)
    return ""


def expected(column):
    """Return pyarrow's values of a column as the reader's JSON has them."""
    if pa.types.is_timestamp(column.type) and column.type.tz:
        column = column.cast(pa.timestamp(column.type.unit, "UTC"))
    values = []
    for v in column.to_pylist():
        if isinstance(v, float):
            v = None if math.isnan(v) else str(v) if math.isinf(v) else Decimal(repr(v))
        elif isinstance(v, bytes):
            v = v.decode()
        elif isinstance(v, datetime.date | datetime.time | uuid.UUID):
            v = str(v)
        values.append(v)
    return values


class ReaderTest(Case):
    """The reader's values are compared with pyarrow's, cell by cell."""

    def compare(self, file, table, skipped=()):
        """Compare the flat columns, none of which may contradict the file's statistics."""
        schema = json.loads(read(file)[0])
        flat = {
            i: column["name"]
            for i, column in enumerate(schema["columns"])
            if column["kind"] != "unsupported" and column["name"] not in skipped
        }
        if not flat:
            return 0
        rows = [json.loads(line, parse_float=Decimal) for line in read(file, *flat)]
        self.assertEqual((len(rows), schema["rows"]), (table.num_rows, table.num_rows))
        for name in flat.values():
            pairs = zip((row.get(name) for row in rows), expected(table[name]), strict=True)
            wrong = [(i, got, want) for i, (got, want) in enumerate(pairs) if got != want]
            self.assertEqual(wrong[:3], [], f"{len(wrong)} values of {table.field(name)} differ")
        self.assertEqual(read(file, f"--verify={table.num_rows}", *flat), [])
        return len(flat)

    def test_random_tables(self):
        """Each writer meets each codec once in 18 seeds."""
        for seed in range(START, START + TABLES):
            random, file = np.random.default_rng(seed), self.directory / "table.parquet"
            write, codec = (
                [write_arrow, write_polars, write_duckdb][seed % 3],
                CODECS[seed // 3 % 6],
            )
            with np.errstate(invalid="ignore"):
                columns = list(random_columns(random, int(random.integers(1500, 5000))))
            chosen = random.permutation(len(columns))[:12]
            table = pa.table({f"c{i}": columns[i] for i in chosen})
            write(random, table, file, codec)
            with self.subTest(seed=seed, writer=write.__name__, codec=codec):
                valid = {}
                for i, name in enumerate(table.column_names):
                    try:
                        valid[name] = pq.read_table(file, columns=[name])[name]
                    except OSError:  # pyarrow rejects some of DuckDB's delta encodings.
                        self.assertRegex(refusal(file, i), "DuckDB writes wrongly")
                skipped = set(table.column_names) - set(valid)
                self.assertEqual(self.compare(file, pa.table(valid), skipped), len(valid))

    def test_wide_deltas(self):
        """DuckDB's differences of 33 bits are refused, even if the statistics hold."""
        file, values = self.directory / "table.parquet", np.random.default_rng(0).permutation(3000)
        signed = pa.array([-(2**31), 2**31 - 1, *values], pa.int32())
        table = pa.table({"a": signed, "b": pa.array(2**31 + np.arange(3002), pa.uint32())})
        for version in "v2", "v1":
            with duckdb.connect() as database:
                database.register("rows", table)
                database.execute(f"copy rows to '{file}' (parquet_version {version})")
            for column in range(2) if version == "v2" else ():
                self.assertIn("PARQUET_VERSION V1", refusal(file, column))
        self.compare(file, table)

    def test_pandas(self):
        """Booleans with pandas' defaults, and numbers that LZ4 cannot compress."""
        file, random = self.directory / "table.parquet", np.random.default_rng(0)
        frame = pd.DataFrame({"all": True, "most": random.random(1500) < 0.9})
        frame = frame.assign(id=np.arange(1500) + 1001, debt=random.uniform(0, 5, 1500))
        for options in {}, {"compression": "lz4"}, {"engine": "fastparquet", "compression": "lz4"}:
            frame.to_parquet(file, **options)
            with self.subTest(options):
                self.compare(file, pa.Table.from_pandas(frame))

    def test_files_of_other_writers(self):
        """The files of apache/parquet-testing, if they are beside the repository."""
        files = sorted(ROOT.glob("../shared/data/parquet/*.parquet"))
        if not files:
            self.skipTest("../shared/data/parquet is absent")
        for file in files:
            with self.subTest(file.name):
                self.compare_file(file)

    def compare_file(self, file):
        """Compare the columns that pyarrow reads, and that hold neither opaque bytes nor lists."""
        columns, skipped = {}, []
        try:
            source = pq.ParquetFile(file, coerce_int96_timestamp_unit="us")
        except pa.ArrowInvalid:
            return
        for field in source.schema_arrow:
            try:
                if not pa.types.is_nested(field.type):
                    columns[field.name] = source.read([field.name])[field.name]
                    expected(columns[field.name])
            except (UnicodeDecodeError, OverflowError):
                skipped.append(field.name)
        if columns:
            self.compare(file, pa.table(columns), skipped)


class TableTest(Case):
    """`cerberus ask` with directories, statistics and outputs."""

    def ask(self, table, *flags, out="scores.parquet"):
        """Score a table with "risk", and return the output."""
        sell_linear()
        out = self.directory / out
        shared_node().run("ask", "risk", f"@{table}", "--max-price=1", f"--out={out}", *flags)
        return out

    def refuses(self, pattern, table, **options):
        """Check that a table is refused before anything is written."""
        with self.assertRaisesRegex(cerberus.UsageError, pattern):
            self.ask(table, **options)
        self.assertEqual(list(self.directory.rglob("*scores*")), [])

    def test_partitions(self):
        """A directory is one table, and each of its files has the values in its path."""
        table, frame = typed_rows(14, 3)
        table, want = table.drop(["tags"]), typed_model().predict(frame)
        want, keys = dict(zip(table["loan_id"].to_pylist(), want, strict=True)), "country, owner"
        pq.write_to_dataset(table, self.directory / "arrow", partition_cols=keys.split(", "))
        (self.directory / "arrow/_SUCCESS").touch()
        with duckdb.connect() as database:
            database.register("rows", table)
            database.execute(
                f"copy rows to '{self.directory}/duck' (format parquet, partition_by ({keys}))"
            )
        one = max(
            self.directory.glob("arrow/country=C*/*/*"), key=lambda f: pq.read_metadata(f).num_rows
        )
        for source, count in ("arrow", 14), ("duck", 14), (one, pq.read_metadata(one).num_rows):
            out = self.directory / f"scores{count}{source == 'duck'}.csv"
            shared_node().run("ask", "typed", f"@{self.directory / source}", f"--out={out}")
            got = pd.read_csv(out)
            self.assertEqual(len(got), count)
            np.testing.assert_allclose(got.answer, [want[i] for i in got.loan_id], atol=0.1)

    def test_directory_refusals(self):
        """A stray file, a lost column and an output among the parts are found before a payment."""
        rows, parts = applicants(9, 1), self.directory / "parts"
        parts.mkdir()
        self.refuses("has no Parquet files", parts)
        rows.to_parquet(parts / "a.parquet")
        self.refuses("inside the input's directory", parts, out="parts/scores.parquet")
        rows.drop(columns="debt").to_parquet(parts / "b.parquet")
        self.refuses('"b.parquet" lacks the column "debt"', parts)
        rows.rename(columns={"debt": "Debt"}).to_parquet(parts / "b.parquet")
        self.refuses('".[.]parquet" lacks the column "[Dd]ebt"', parts)
        rows.to_csv(parts / "b.parquet")
        self.refuses('"b.parquet": .* not Parquet', parts)
        rows[["years", "debt", "id"]].to_parquet(parts / "b.parquet")
        (parts / "_delta_log").mkdir()
        self.refuses("deleted or replaced rows", parts)
        (parts / "_delta_log").rmdir()
        check_scores(pd.read_parquet(self.ask(parts)), pd.concat([rows, rows]))

    def test_required_column(self):
        """A table without a number that the model needs is refused before a payment."""
        rows = applicants(9, 1).drop(columns="debt")
        rows.to_parquet(self.directory / "a.parquet")
        rows.to_csv(self.directory / "a.csv", index=False)
        for name in "a.parquet", "a.csv":
            self.refuses('no column "debt", which the model needs', self.directory / name)

    def test_statistics(self):
        """A changed value in a later row group is found without a checksum."""
        rows, file = applicants(300, 5), self.directory / "a.parquet"
        rows.loc[250, "debt"] = 4.125
        rows.to_parquet(file, compression=None, use_dictionary=False, row_group_size=100)
        file.write_bytes(file.read_bytes().replace(*(np.float64(v).tobytes() for v in (4.125, 66))))
        self.refuses('"debt" of row group 3 has the maximum "66"', file)

    def test_output(self):
        """Each reader gets the same scores, texts and Booleans."""
        rows, file = applicants(40, 6), self.directory / "a.parquet"
        rows = rows.assign(name=[f"Zoë {i}" for i in range(40)], new=rows.debt > 3)
        rows.to_parquet(file)
        out = self.ask(file, "--keep=id,name,new")
        for got in (
            pd.read_parquet(out, engine="pyarrow"),
            pd.read_parquet(out, engine="fastparquet"),
            pl.read_parquet(out).to_pandas(),
            duckdb.read_parquet(str(out)).df(),
        ):
            check_scores(got, rows)
            self.assertEqual([*got.name, *got.new], [*rows.name, *rows.new])

    def test_copied_keys(self):
        """Texts are copied exactly, and --keep-types keeps every other type."""
        file, texts = self.directory / "a.parquet", ["Jose\u0301", "", None, "\ufeff a\r\n"] * 5
        columns = [pa.array(texts), *random_columns(np.random.default_rng(3), len(texts))]
        keys = {f"c{i}": c for i, c in enumerate(columns) if not pa.types.is_dictionary(c.type)}
        pq.write_table(pa.table(keys | applicants(len(texts)).to_dict("list")), file)
        got = pq.read_table(self.ask(file, "--keep-types", "--keep=" + ",".join(keys)))
        for name, column in keys.items():
            self.assertEqual((got[name].type, expected(got[name])), (column.type, expected(column)))
        plain = pq.read_table(self.ask(file, "--keep=c0,c8", out="plain.parquet"))
        self.assertEqual((plain["c0"].to_pylist(), plain["c8"].type), (texts, pa.string()))
        lines = self.ask(file, "--keep=c0", out="a.jsonl").read_bytes().splitlines()
        self.assertEqual([json.loads(line)["c0"] for line in lines], texts)

    def test_range_index(self):
        """An index that is only in the metadata can be copied."""
        rows, file = applicants(5).drop(columns="id"), self.directory / "a.parquet"
        rows.index = pd.RangeIndex(100, 87, -3, name="id")
        rows.to_parquet(file, row_group_size=2)
        check_scores(pd.read_parquet(self.ask(file, "--keep=id")), rows.reset_index())

    def test_empty_and_compressed(self):
        """An empty table has the usual schema, and a truncated archive yields no row."""
        rows = applicants(5)
        file, packed = self.directory / "a.parquet", self.directory / "a.csv.gz"
        rows.to_csv(packed, index=False)
        check_scores(pd.read_csv(self.ask(packed, out="a.csv")), rows)
        packed.write_bytes(packed.read_bytes()[:-1])
        self.refuses("truncated or corrupt", packed)
        packed.write_bytes(gzip.compress(b"debt,years\n" + b"," * 2**23))
        self.refuses("the line is too long", packed)
        rows[:0].to_parquet(file)
        empty = pq.read_table(self.ask(file))
        rows.to_parquet(file)
        self.assertEqual(empty, pq.read_table(self.ask(file))[:0])

    def test_corrections(self):
        """Each corrected row is paid for once, even if it reorders the keys of JSON Lines."""
        rows, file = applicants(9), self.directory / "a.jsonl"
        invalid = {0: {"years": "x"}, 7: {"debt": "4o"}}
        out = self.directory / "a.parquet"
        command = ["ask", "risk", f"@{file}", "--max-price=1", f"--out={out}", "--json"]
        sell_linear()
        for refused in [0, 7], [7], []:
            lines = [invalid[r["id"]] if r["id"] in refused else r for r in rows.to_dict("records")]
            file.write_text("\n".join(map(json.dumps, lines)))
            report, n = json.loads(shared_node().run(*command)), len(refused)
            self.assertEqual((report["refused"], report["price"]), (n, f"0.00{9 - n}"))
        check_scores(pd.read_parquet(out).astype({"id": int}), rows)
