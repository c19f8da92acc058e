package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/author/planning"
	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

const (
	calcExamples  = "../../sdk-wasm/go/calc/examples/"
	formulaBrains = "testdata/formulas/"
)

// A formula is a Brain that is written with package calc, and an independent program for it.
type formula struct {
	name, sources string
	// edit, if not nil, changes a copy of main.go.
	edit   *strings.Replacer
	fields []formulaField
	exact  func(formulaRow) exactAnswer
	// special, if not nil, turns the i-th of some random requests into a hard one, such as a tie.
	special func(r formulaRow, i int)
	// stepsMax limits the FHE steps of each Plan, unless it is 0.
	stepsMax float64
}

// exampleFormulas returns the Brains of the guide.
func exampleFormulas(t *testing.T) []formula {
	t.Helper()
	prototypes := readPrototypes(t, calcExamples+"matcher/prototypes.csv")
	matcher := formula{
		name: "matcher", sources: calcExamples + "matcher", stepsMax: 65,
		fields: []formulaField{arrayField("x", 32, -1, 1)},
		exact:  func(r formulaRow) exactAnswer { return exactNearest(prototypes, r) },
		// A squared distance of 0 can decrypt as a negative number, which has no root.
		special: func(r formulaRow, i int) {
			x, point := r.array("x"), prototypes[i%len(prototypes)].point
			share := float64(i/len(prototypes)) / 1000
			for j := range x {
				x[j] = point[j] + share*(x[j]-point[j])
			}
		},
	}

	sealed := matcher
	sealed.name, sealed.stepsMax = "sealed", 0
	sealed.edit = strings.NewReplacer(`"matcher"`, `"sealed"`,
		`Table("prototypes.csv")`, `SecretTable("prototypes.csv", -1, 1)`,
		"Decrypt(0.002)", "Decrypt(0.03)")

	return []formula{matcher, sealed, {
		name: "framingham", sources: calcExamples + "framingham", exact: exactFramingham, stepsMax: 810,
		fields: []formulaField{
			choiceField("sex", "female", "male"), numberField("age", 30, 74),
			numberField("cholesterol", 100, 405), numberField("hdl", 10, 100),
			numberField("pressure", 90, 200),
			booleanField("treated"), booleanField("smoker"), booleanField("diabetes"),
		},
	}, {
		name: "afford", sources: calcExamples + "afford", exact: exactAfford, stepsMax: 1050,
		fields: []formulaField{
			numberField("income", 2000, 10000), numberField("rent", 0, 2000),
			numberField("loans", 0, 1500), numberField("children", 0, 4),
		},
		special: func(r formulaRow, _ int) { r["rent"] = 600 + 150*r.number("children") },
	}}
}

// publishedFormulas returns Brains for which package calc was not designed.
func publishedFormulas() []formula {
	return []formula{{
		name: "fib4", sources: formulaBrains + "fib4", exact: exactFIB4,
		fields: []formulaField{
			numberField("age", 18, 80), numberField("platelets", 50, 450),
			numberField("ast", 10, 200), numberField("alt", 10, 200),
		},
	}, {
		name: "ckdepi", sources: formulaBrains + "ckdepi", exact: exactCKDEPI,
		fields: []formulaField{
			choiceField("sex", "female", "male"), numberField("age", 18, 100),
			numberField("creatinine", 0.4, 10),
		},
		special: func(r formulaRow, _ int) {
			r["creatinine"] = map[any]float64{"female": 0.7, "male": 0.9}[r["sex"]]
		},
	}, {
		name: "cohorts", sources: formulaBrains + "cohorts", exact: exactCohorts,
		fields: []formulaField{
			choiceField("group", "white_female", "black_female", "white_male", "black_male"),
			numberField("age", 40, 79), numberField("cholesterol", 130, 320),
			numberField("hdl", 20, 100), numberField("pressure", 90, 200),
			booleanField("treated"), booleanField("smoker"), booleanField("diabetes"),
		},
	}, {
		name: "option", sources: formulaBrains + "option", exact: exactOption,
		fields: []formulaField{
			numberField("spot", 80, 120), numberField("strike", 80, 120), numberField("years", 0.25, 2),
			numberField("volatility", 0.15, 0.6), numberField("rate", 0, 0.08),
			numberField("dividend", 0, 0.05),
		},
		special: func(r formulaRow, _ int) { delete(r, "dividend") },
	}, {
		name: "rmssd", sources: formulaBrains + "rmssd", exact: exactRMSSD,
		fields: []formulaField{arrayField("intervals", 16, 600, 1200)},
		// The first rhythm is the most irregular one, the second is steady, and the rest are between.
		special: func(r formulaRow, i int) {
			swing := float64(i - 1)
			if i == 0 {
				swing = 300
			}
			for j := range r.array("intervals") {
				r.array("intervals")[j] = 900 + swing*float64(1-j%2*2)
			}
		},
	}}
}

// roundingFormula has the operations whose errors a Brain that is written by hand does not state.
func roundingFormula() formula {
	return formula{
		name: "rounding", sources: formulaBrains + "rounding", exact: exactRounding,
		fields: []formulaField{arrayField("x", 5, 0, 100)},
		special: func(r formulaRow, i int) {
			if x := r.array("x"); i == 0 {
				copy(x, []float64{0.04, 1, 2, 3, 3.96})
			} else {
				x[1] = x[0]
			}
		},
	}
}

// TestFormulasKeepTheirStatedErrors builds Brains with package calc, and compares their answers
// with those of independent programs: without encryption, and on a node that proves.
func TestFormulasKeepTheirStatedErrors(t *testing.T) {
	slowtest.Only(t)
	home := t.TempDir()
	node := launch(t, []string{"CERBERUS_HOME=" + home}, "dev", "--listen", "127.0.0.1:0",
		"--data-dir", filepath.Join(t.TempDir(), "node"), "--brains", brains(t).dir)
	if err := node.await(); err != nil {
		node.stop(t)
		t.Fatalf("start node: %v\n%s", err, node.log)
	}

	formulas := slices.Concat(exampleFormulas(t), publishedFormulas(), []formula{roundingFormula()})
	for _, f := range formulas {
		t.Run(f.name, func(t *testing.T) {
			trial := &formulaTrial{workshop: workshop{t: t, home: home, node: node.URL}, formula: &f}
			plainRequests, encryptedRequests := f.rows()

			trial.build()

			var plain, encrypted formulaErrors
			if trial.built.Sealed {
				// The public matcher has had the many plain rows, which take minutes.
				plain = trial.answerPlain(encryptedRequests)
				encrypted = trial.answerSealed(encryptedRequests)
			} else {
				plain = trial.answerPlain(plainRequests)
				encrypted = trial.answerProven(encryptedRequests)
			}

			t.Logf("%s; plain: %s; encrypted: %s", trial.describe(), &plain, &encrypted)
		})
	}
}

// A formulaTrial takes one formula from its sources to its answers.
type formulaTrial struct {
	workshop

	formula *formula
	built   *toolchain.Built
	plans   []toolchain.Summary
}

// build starts from a new Brain, as an author does. It omits the recorded choices, so that the
// search for degrees and parameters is tested too.
func (f *formulaTrial) build() {
	dir := filepath.Join(f.t.TempDir(), f.formula.name)
	f.must(toolchain.CreateCalc(dir))

	files, err := os.ReadDir(f.formula.sources)
	f.must(err)
	for _, file := range files {
		if file.Name() == planning.ChoicesFile {
			continue
		}

		text, err := os.ReadFile(filepath.Join(f.formula.sources, file.Name()))
		f.must(err)
		if file.Name() == "main.go" && f.formula.edit != nil {
			text = []byte(f.formula.edit.Replace(string(text)))
		}
		f.must(os.WriteFile(filepath.Join(dir, file.Name()), text, 0o600))
	}

	options := toolchain.BuildOptions{Dir: dir, Out: f.t.TempDir()}
	f.built, err = toolchain.Build(f.t.Context(), options)
	f.must(err)
	if edited := f.formula.edit != nil; f.built.Sealed != edited {
		f.t.Fatalf("the Brain is sealed: %t, want %t", f.built.Sealed, edited)
	}
}

// answerPlain runs the module without encryption, and checks the cost of its Plans.
func (f *formulaTrial) answerPlain(rows []formulaRow) (errs formulaErrors) {
	table := filepath.Join(f.t.TempDir(), "rows.jsonl")
	f.must(os.WriteFile(table, bytes.Join(f.requests(rows), []byte("\n")), 0o600))

	report, err := toolchain.Check(f.t.Context(), toolchain.CheckOptions{
		Module: f.built.ModulePath, Data: table, Label: "none",
		OnPlan: func(plan toolchain.Summary) { f.plans = append(f.plans, plan) },
		OnRow: func(line int, request []byte, s *toolchain.Sample) {
			if s.Answer == nil {
				f.t.Fatalf("%s has no answer: %s", request, s.Problem)
			}
			f.compare(&errs, rows[line-1], *s.Answer, s.Errors, s.LabelOpen)
		},
	})
	f.must(err)
	if errs.rows != len(rows) || len(f.plans) == 0 {
		f.t.Fatalf("%d rows were answered with %d Plans: %v", errs.rows, len(f.plans), report.Reasons)
	}

	for _, plan := range f.plans {
		if limit := f.formula.stepsMax; limit > 0 && plan.Steps > limit {
			f.t.Errorf("the Plan %s has %.0f steps, want at most %.0f", plan.Args, plan.Steps, limit)
		}
	}
	return errs
}

// answerProven registers the Brain, and has one answer of each Plan proven. All rows are then
// checked by a rerun, which is cheaper, and leaves less room than a proof in the stated error.
func (f *formulaTrial) answerProven(rows []formulaRow) (errs formulaErrors) {
	f.run(exitOK, "brain register --activate "+f.built.ModulePath)

	proving, proven := f.open(client.AttestWait), make(map[string]bool)
	for i, request := range f.requests(rows) {
		args, err := proving.PublicArguments(request)
		f.must(err)
		if !proven[args.String()] {
			proven[args.String()] = true
			f.ask(&errs, proving, rows[i], client.AttestationVerified)
		}
	}
	if len(proven) != len(f.built.Programs) {
		f.t.Errorf("%d of %d Plans were proven", len(proven), len(f.built.Programs))
	}

	f.checkTables(proving, f.requests(rows)[0])

	rerunning := f.open(client.AttestRerun)
	for _, row := range rows {
		f.ask(&errs, rerunning, row, client.AttestationRerun)
	}
	return errs
}

// checkTables requires that a client puts as many rows into a task as the build has printed.
func (f *formulaTrial) checkTables(brain *client.Brain, request []byte) {
	args, err := brain.PublicArguments(request)
	f.must(err)
	rows, err := brain.Places(f.t.Context(), request)
	f.must(err)

	printed := slices.ContainsFunc(f.built.Tables, func(t planning.Table) bool {
		return t.Rows == rows && (t.Args == "" || t.Args == args.String())
	})
	if !printed {
		f.t.Errorf("%d rows with %q share a task, but the build says %v", rows, args, f.built.Tables)
	}
}

// answerSealed publishes the Brain as a seal. A table and a single row have different Plans, so it
// asks all rows as a table, and some again on their own.
func (f *formulaTrial) answerSealed(rows []formulaRow) (errs formulaErrors) {
	f.run(exitOK, "seal publish --allow anybody=100 "+f.built.ModulePath)
	brain := f.open(client.AttestDefault)

	f.must(brain.AskStream(f.t.Context(), client.Stream{
		Count: len(rows), Together: true,
		Rows: func(yield func(client.Row, error) bool) {
			for i, request := range f.requests(rows) {
				if !yield(client.Row{Line: i + 1, Request: request}, nil) {
					return
				}
			}
		},
		OnAnswers: func(answers []client.RowAnswer) error {
			for _, a := range answers {
				if a.Err != nil {
					return a.Err
				}
				f.compareResult(&errs, rows[a.Row.Line-1], a.Result, client.AttestationMembers)
			}
			return nil
		},
	}))
	if errs.rows != len(rows) {
		f.t.Errorf("%d of %d rows were answered", errs.rows, len(rows))
	}

	for i := 1; i < len(rows); i += 7 {
		f.ask(&errs, brain, rows[i], client.AttestationMembers)
	}
	return errs
}

// open returns the Brain as a stranger's client sees it.
func (f *formulaTrial) open(attest client.AttestMode) *client.Brain {
	c, err := client.New(client.Config{
		Node: f.node, Sandbox: newSandbox(f.t), AllowDevelopmentSetup: true,
	})
	f.must(err)
	f.t.Cleanup(c.Close)

	brain, err := c.Open(f.t.Context(), f.built.Name, client.OpenOptions{Attest: attest})
	f.must(err)
	return brain
}

func (f *formulaTrial) requests(rows []formulaRow) [][]byte {
	requests := make([][]byte, len(rows))
	for i, row := range rows {
		var err error
		requests[i], err = json.Marshal(row)
		f.must(err)
	}
	return requests
}

func (f *formulaTrial) ask(errs *formulaErrors, brain *client.Brain, row formulaRow, state string) {
	request, err := json.Marshal(row)
	f.must(err)

	result, err := brain.Ask(f.t.Context(), request)
	if err != nil {
		f.t.Fatalf("%s: %v", request, err)
	}
	f.compareResult(errs, row, result, state)
}

func (f *formulaTrial) compareResult(
	errs *formulaErrors, row formulaRow, r *client.Result, state string,
) {
	if r.Attestation.State != state || r.Precision == nil {
		f.t.Fatalf("%v: got %v with the precision %v, want %s", row, r.Attestation, r.Precision, state)
	}

	open := r.Answer.Label != "" && r.Precision.Label != client.LabelSettled
	f.compare(errs, row, r.Answer, r.Precision.Numbers, open)
}

// compare requires that each number is within its stated error, and that a settled label is right.
func (f *formulaTrial) compare(
	errs *formulaErrors, row formulaRow, got client.Answer, stated map[string]float64, open bool,
) {
	want := f.formula.exact(row)
	if !open && got.Label != want.label {
		f.t.Fatalf("%v: the settled label is %q, want %q", row, got.Label, want.label)
	}

	errs.rows++
	if open {
		errs.open++
	}

	for name, exact := range want.numbers {
		value, answered := got.Get(name)
		bound, known := stated[name]
		distance := math.Abs(value - exact)
		if within := distance <= bound; !answered || !known || !within {
			f.t.Fatalf("%v: got %v with the errors %v, want %s %v", row, got, stated, name, exact)
		}
		errs.add(name, bound, distance)
	}
}

// describe returns what the build has chosen and reached.
func (f *formulaTrial) describe() string {
	var parts []string
	for _, a := range f.built.Accuracy {
		parts = append(parts, fmt.Sprintf("%s, degrees %v, %.2g of %g allowed",
			a.Params, a.Degrees, a.Error, a.MaxError))
	}
	for _, plan := range f.plans {
		parts = append(parts, fmt.Sprintf("%.0f steps squeezed to %.0f", plan.Baseline, plan.Steps))
	}
	return strings.Join(parts, "; ")
}

// formulaErrors summarises the answers to some rows.
type formulaErrors struct {
	rows, open int
	largest    map[string]largestErrors
}

// largestErrors are those of one number. The share is that of the real error in the stated one.
type largestErrors struct{ stated, real, share float64 }

func (e *formulaErrors) add(name string, stated, distance float64) {
	if e.largest == nil {
		e.largest = make(map[string]largestErrors)
	}

	l := e.largest[name]
	e.largest[name] = largestErrors{
		max(l.stated, stated), max(l.real, distance), max(l.share, distance/stated),
	}
}

func (e *formulaErrors) String() string {
	var parts []string
	for name, l := range e.largest {
		parts = append(parts, fmt.Sprintf("%s stated %.2g, real %.2g, at most %.0f%% of stated",
			name, l.stated, l.real, 100*l.share))
	}

	slices.Sort(parts)
	return fmt.Sprintf("%s, %d of %d labels open", strings.Join(parts, ", "), e.open, e.rows)
}
