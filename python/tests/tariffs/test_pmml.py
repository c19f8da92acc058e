"""Random PMML files and public ones, compared with pypmml, which needs Java.

START is the first seed, and a quarter of TARIFFS the number of each kind. DATA has the public files
in pmml/.
"""

import itertools
import json
import os
import re
import subprocess
import tempfile
import unittest
from pathlib import Path
from xml.sax.saxutils import quoteattr

import numpy as np
import pandas as pd
from pypmml import Model

import brains

START = int(os.environ.get("START") or 0)
SEEDS = range(START, START + int(os.environ.get("TARIFFS") or 200) // 4)
JOBS = ["clerk", "nurse", "self employed", "retired"]
ENDS = {"age": (18, 90), "income": (-500, 9000), "debt": (0.1, 50)}


def tag(element, *children, **attributes):
    """Return an element of XML, without the attributes that are None."""
    texts = [f" {name}={quoteattr(str(v))}" for name, v in attributes.items() if v is not None]
    return f"<{element}{''.join(texts)}>{''.join(children)}</{element}>\n"


class Document:
    """A random file on the fields age, income, debt and job."""

    def __init__(self, seed):
        """Start without derived fields."""
        self.random = np.random.default_rng(seed)
        self.edges = {name: [*ends] for name, ends in ENDS.items()}
        self.derived = []
        self.keeps_invalid_jobs = False
        self.scale = self.pick(1, 250)

    def pick(self, *choices):
        """Return one of some choices."""
        return choices[self.random.integers(len(choices))]

    def edge(self, name):
        """Return a threshold within the usual range of a number."""
        value = round(self.random.uniform(*ENDS[name]), 0 if name == "age" else self.pick(0, 2, 9))
        self.edges[name].append(value)
        return value

    def dictionary(self):
        """Return the DataDictionary and the MiningSchema, with random treatments."""
        fields, schema = [], []
        for name, (low, high) in ENDS.items():
            valid = tag("Interval", closure="closedClosed", leftMargin=low, rightMargin=high)
            kind = "integer" if name == "age" else "double"
            fields.append(tag("DataField", valid, name=name, optype="continuous", dataType=kind))

            treatment = self.pick(None, "asMissing", "asIs")
            limits = sorted([self.edge(name), self.edge(name)])
            outliers = self.pick(None, None, "asExtremeValues", "asMissingValues")
            options = {"invalidValueTreatment": treatment, "outliers": outliers}
            options |= dict(zip(["lowValue", "highValue"], limits, strict=True)) if outliers else {}
            if outliers == "asMissingValues" or treatment == "asMissing" or self.pick(True, False):
                options["missingValueReplacement"] = int(self.edge(name)) + 1
            schema.append(tag("MiningField", name=name, **options))

        listed = [tag("Value", value=job) for job in JOBS] * self.pick(0, 1)
        fields.append(
            tag("DataField", *listed, name="job", optype="categorical", dataType="string")
        )
        treatments = {"invalidValueTreatment": self.pick(None, "asMissing", "asIs")}
        treatments["missingValueReplacement"] = self.pick(None, "nurse")
        schema.append(tag("MiningField", name="job", **treatments))
        self.keeps_invalid_jobs = bool(listed) and treatments["invalidValueTreatment"] == "asIs"

        fields.append(tag("DataField", name="y", optype="continuous", dataType="double"))
        schema.append(tag("MiningField", name="y", usageType="target"))
        return tag("DataDictionary", *fields), tag("MiningSchema", *schema)

    def derive(self, expression):
        """Add a derived field, and return its name."""
        name = f"d{len(self.derived)}"
        self.derived.append(
            tag("DerivedField", expression, name=name, optype="continuous", dataType="double")
        )
        return name

    def feature(self):
        """Return a number, or a derived field."""
        name = self.pick(*ENDS)
        field = tag("FieldRef", field=name)
        edges = [None, *sorted({self.edge(name) for _ in range(3)}), None]
        closure = self.pick("closedOpen", "openClosed")
        bins = [
            tag(
                "DiscretizeBin",
                tag("Interval", closure=closure, leftMargin=low, rightMargin=high),
                binValue=round(self.random.normal(), 3),
            )
            for low, high in itertools.pairwise(edges)
        ]
        points = sorted({*edges[1:-1], *ENDS[name]})
        norms = [tag("LinearNorm", orig=x, norm=round(self.random.normal(), 3)) for x in points]
        rows = [f"<row><k>{job}</k><v>{self.random.normal():.3f}</v></row>" for job in JOBS[:3]]
        edge, scale = tag("Constant", str(edges[1])), tag("Constant", str(float(ENDS[name][1])))
        share = tag("Apply", field, scale, function="/")

        expression = self.pick(
            share,
            tag("Discretize", *bins, field=name, mapMissingTo=self.pick(None, 0.5)),
            tag(
                "NormContinuous", *norms, field=name, outliers=self.pick("asIs", "asExtremeValues")
            ),
            tag("NormDiscrete", field="job", value=self.pick(*JOBS), mapMissingTo=0),
            tag(
                "MapValues",
                tag("FieldColumnPair", field="job", column="k"),
                tag("InlineTable", *rows),
                outputColumn="v",
                defaultValue=0.25,
                mapMissingTo=-1,
            ),
            tag(
                "Apply",
                tag("Apply", field, edge, function=self.pick("min", "max")),
                scale,
                function="/",
            ),
            tag("Apply", tag("FieldRef", field="debt"), function=self.pick("ln", "sqrt", "log10")),
            tag("Apply", share, tag("Constant", "2"), function="pow"),
            tag(
                "Apply",
                tag("Apply", field, edge, function="greaterThan"),
                share,
                tag("Constant", "-0.5"),
                function="if",
            ),
        )
        return self.derive(expression)

    def predicate(self, names, depth=0):
        """Return a condition on some fields."""
        if depth < 2 and self.random.random() < 0.35:
            # pypmml 1.5.8 takes "false xor true" for false, so only Go's tests cover that operator.
            operator = self.pick("and", "and", "or", "surrogate")
            operands = [self.predicate(names, depth + 1) for _ in range(2)]
            compound = tag("CompoundPredicate", *operands, booleanOperator=operator)
            if operator != "surrogate":
                return compound

            # It takes a surrogate whose second operand is true for false, except inside an "and".
            return tag("CompoundPredicate", compound, tag("True"), booleanOperator="and")

        name = self.pick(*names)
        if self.random.random() < 0.15:
            return tag("SimplePredicate", field=name, operator="isMissing")
        if name != "job":
            operators = "lessThan", "lessOrEqual", "greaterThan", "greaterOrEqual", "equal"
            edge = int(self.edge(name)) if name == "age" else self.edge(name)
            return tag("SimplePredicate", field=name, operator=self.pick(*operators), value=edge)

        names = " ".join(f'"{job}"' for job in self.random.permutation(JOBS)[:2])
        operator = self.pick("isIn", "isNotIn")
        return self.pick(
            tag("SimplePredicate", field=name, operator="equal", value=self.pick(*JOBS)),
            tag(
                "SimpleSetPredicate",
                tag("Array", names, type="string"),
                field=name,
                booleanOperator=operator,
            ),
        )

    def scorecard(self):
        """Return the attributes and the content of a Scorecard with reason codes."""
        characteristics = []
        for number in range(self.random.integers(2, 6)):
            names = self.random.permutation([*ENDS, "job"])[: self.pick(1, 1, 2)]
            conditions = [self.predicate(names) for _ in range(self.random.integers(2, 6))]
            attributes = [
                tag(
                    "Attribute",
                    condition,
                    partialScore=self.random.integers(-30, 60),
                    reasonCode=self.pick(None, None, "shared"),
                )
                for condition in [*conditions, tag("True")]
            ]
            options = {"reasonCode": f"R{number}", "baselineScore": self.random.integers(40)}
            characteristics.append(tag("Characteristic", *attributes, name=number, **options))

        outputs = [tag("OutputField", name="result", feature="predictedValue", dataType="double")]
        outputs += [
            tag(
                "OutputField",
                name=f"code{rank}",
                feature="reasonCode",
                rank=rank,
                dataType="string",
            )
            for rank in (1, 2)
        ]
        options = {
            "initialScore": 500,
            "reasonCodeAlgorithm": self.pick("pointsBelow", "pointsAbove"),
        }
        return options, tag("Output", *outputs), tag("Characteristics", *characteristics)

    def regression(self):
        """Return the attributes and the content of a RegressionModel."""

        def weight():
            return round(self.random.normal(0, 0.5), 4)

        terms = [
            tag("NumericPredictor", name=self.feature(), coefficient=weight())
            for _ in range(self.random.integers(2, 6))
        ]
        terms += [
            tag("CategoricalPredictor", name="job", value=job, coefficient=weight())
            for job in JOBS[1:]
        ]
        flag = self.derive(tag("NormDiscrete", field="job", value="clerk", mapMissingTo=0))
        factors = [tag("FieldRef", field=name) for name in (flag, self.feature())]
        terms.append(tag("PredictorTerm", *factors, coefficient=weight()))

        target = tag("Target", field="y", rescaleFactor=self.scale, max=self.pick(None, 2))
        options = {"normalizationMethod": self.pick("none", "exp", "logit", "cloglog")}
        return options, tag("Targets", target), tag("RegressionTable", *terms, intercept=weight())

    def text(self, kind):
        """Return a whole file."""
        dictionary, schema = self.dictionary()
        options, first, last = self.scorecard() if kind == "Scorecard" else self.regression()
        local = tag("LocalTransformations", *self.derived) if self.derived else ""
        model = tag(kind, schema, first, local, last, functionName="regression", **options)
        return tag(
            "PMML",
            tag("Header"),
            dictionary,
            model,
            version="4.4",
            xmlns="http://www.dmg.org/PMML-4_4",
        )

    def rows(self, count):
        """Return rows with edges and the numbers beside them, gaps, and unknown categories."""
        columns = {"job": self.random.choice([*JOBS * 3, "pilot", None], count)}
        for name, (low, high) in ENDS.items():
            edges = np.array(self.edges[name], float)
            beside = (
                [edges - 1, edges + 1] if name == "age" else np.nextafter(edges, [[-1e9], [1e9]])
            )
            usual = self.random.uniform(low, high, 8 * len(edges)).round(0 if name == "age" else 3)
            columns[name] = self.random.choice([*edges, *np.ravel(beside), *usual, np.nan], count)
        return pd.DataFrame(columns)


def reference(path, rows):
    """Return the outputs of pypmml for each row."""
    model = Model.load(str(path))
    records = [{k: v for k, v in row.items() if not pd.isna(v)} for row in rows.to_dict("records")]
    return json.loads(model.predict(json.dumps(records)))


def import_file(path, directory, *flags):
    """Seal a file, and return its module, or else the refusal."""
    command = ["cerberus", "brain", "import", path, "--sealed", "--name=m", f"--out={directory}"]
    done = subprocess.run([*command, *flags], capture_output=True, text=True, check=False)
    return done.stderr if done.returncode else Path(directory, "m.wasm")


def is_number(value):
    """Report whether pypmml has given a result."""
    return isinstance(value, int | float) and np.isfinite(value)


class PMMLTest(unittest.TestCase):
    """Each Brain answers without encryption."""

    def compare(self, module, answers, wanted, slope):
        """Compare each row, and return how many have an answer. slope bounds that of the link."""
        report = brains.read_report(module)
        bound = report["additive"]["error"] + report["sealed"]["rounding"] / 1000
        answered = 0
        for row, (answer, want) in enumerate(zip(answers, wanted, strict=True)):
            if isinstance(answer, str):
                continue
            answered += 1
            for name, value in want.items():
                self.assertTrue(
                    is_number(value), f"row {row} has {answer}, but no result in pypmml"
                )
                delta = bound * slope(value)
                self.assertAlmostEqual(answer[name], value, delta=delta, msg=row)
        return answered

    def check_random(self, kind, seed, directory):
        """Return the number of rows that a random file answers, of those that pypmml answers."""
        document, path = Document(seed), Path(directory, "m.pmml")
        path.write_text(document.text(kind))
        ranges = [
            f"--range={name}={low / 2 - 600},{2 * high}" for name, (low, high) in ENDS.items()
        ]
        ranges[-1] = "--range=debt=0.05,100"
        module = import_file(path, directory, *ranges, "--public-last-steps")
        self.assertIsInstance(module, Path)

        # A Brain does not read the fields that have no effect, so it cannot find them invalid.
        rows, recipe = document.rows(400), Path(directory, "m", "recipe.txt").read_text()
        valid = {"job": "nurse", "age": 40, "income": 1000, "debt": 1}
        rows = rows.assign(
            **{name: v for name, v in valid.items() if not re.search(rf"\b{name}\b", recipe)}
        )

        # In predicates, pypmml 1.5.8 takes an invalid category that is to be kept for missing.
        if document.keeps_invalid_jobs and kind == "Scorecard":
            rows = rows.replace({"job": {"pilot": "nurse"}})
        outputs, answers = reference(path, rows), brains.ask_clear(module, rows)
        results = [own.get("result", own.get("predicted_y")) for own in outputs]
        wanted = [{"y": result} for result in results]
        slope = (lambda _: 1) if kind == "Scorecard" else (lambda v: max(document.scale, abs(v)))
        answered = self.compare(module, answers, wanted, slope)

        if kind == "Scorecard":
            effects = brains.command(
                "answers", module, brains.write_rows(module, rows)
            ).splitlines()
            for line, own in zip(effects, outputs, strict=True):
                found = {code: round(v) for code, v in json.loads(line).get("effects", {}).items()}
                ranked = sorted((v for v in found.values() if v > 0), reverse=True)
                for effect, name in zip(ranked, ["code1", "code2"], strict=False):
                    self.assertEqual(found[own[name]], effect)
        return answered, sum(map(is_number, results))

    def test_random(self):
        """A Brain may refuse a row for which pypmml has a result, but only few."""
        for kind in "Scorecard", "RegressionModel":
            counts = np.zeros(2, int)
            for seed in SEEDS:
                with self.subTest(kind=kind, seed=seed), tempfile.TemporaryDirectory() as directory:
                    counts += self.check_random(kind, seed, directory)
            print(f"\n{len(SEEDS)} of {kind}: {counts[0]} of {counts[1]} results agree")
            self.assertGreater(counts[0], 0.95 * counts[1])

    def check_contrasts(self, path, directory):
        """pypmml 1.5.8 ignores contrast matrices, so the reference is calculated by hand."""
        ranges = "--range=educ=0,30", "--range=educ*salbegin=0,1e6"
        module = import_file(path, directory, "--public-products", *ranges)
        row = pd.DataFrame([{"gender": "f", "educ": 19, "jobcat": 3, "salbegin": 45000}])
        self.assertAlmostEqual(brains.ask_clear(module, row)[0]["Low"], 0.8195647, places=5)

    def test_public_files(self):
        """Each file agrees on random rows, or is refused by the name of a feature."""
        files = sorted(Path(os.environ["DATA"], "pmml").glob("*.xml"))
        refused = []
        for path in files:
            with self.subTest(path.name), tempfile.TemporaryDirectory() as directory:
                rows = rows_for(path)
                rows.to_csv(data := Path(directory, "rows.csv"), index=False)
                module = import_file(path, directory, f"--data={data}", "--public-products")
                if isinstance(module, str):
                    self.assertRegex(module, 'modelType="(CoxRegression|ordinalMultinomial)"')
                    refused.append(path.name)
                    continue

                if "<Matrix" in path.read_text():
                    self.check_contrasts(path, directory)
                    continue

                answers, wanted = brains.ask_clear(module, rows), []
                for answer, own in zip(answers, reference(path, rows), strict=True):
                    shares = {k[12:]: v for k, v in own.items() if k.startswith("probability_")}
                    name = "" if isinstance(answer, str) else list(answer)[-1]
                    wanted.append(shares or {name: next(filter(is_number, own.values()))})
                inverse = 'linkParameter="-1"' in path.read_text()
                slope = (lambda v: 1.1 * v * v) if inverse else (lambda _: 1)
                self.assertGreater(self.compare(module, answers, wanted, slope), 0.9 * len(rows))

        print(f"\n{len(files) - len(refused)} public files agree; {refused} are refused")
        self.assertLess(len(refused), len(files))


def rows_for(path):
    """Return the rows beside a public file, or else random ones with the values that it names."""
    if path.with_suffix(".tsv").exists():
        return pd.read_csv(path.with_suffix(".tsv"), sep="\t").drop(columns="predict")

    text, random, columns = path.read_text(), np.random.default_rng(0), {}
    for name in Model.load(str(path)).inputNames:
        cells = re.findall(rf'<PPCell value="(\w+)" predictorName="{name}"', text)
        field = re.search(rf'(?s)<DataField name="{name}"[^>]*?(/>|>.*?</DataField>)', text)[0]
        predictor = re.search(rf'(?s)<Predictor name="{name}" contrast(.*?)</Predictor>', text)
        values = re.findall(r'<Value value="([^"]+)"', field)
        values += re.findall(rf'field="{name}" operator="equal" value="(\w+)"', text)
        values += re.findall(r'<Category value="(\w+)"', predictor[1]) if predictor else []
        if 'optype="categorical"' in field:
            columns[name] = random.choice(values or cells or ["1"], 300)
            columns[name] = columns[name] if "string" in field else columns[name].astype(float)
        else:
            high = 5000 if name in ("income", "salary", "salbegin") else 8 if name[0] == "x" else 60
            columns[name] = random.uniform(1, high, 300).round(0 if "integer" in field else 2)
    return pd.DataFrame(columns)
