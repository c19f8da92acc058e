package planning

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/stated"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc"
)

// payment is the instalment of a loan, whose one product is on the node.
func payment(maxError float64) func(*calc.Brain) {
	return func(b *calc.Brain) {
		principal := calc.Encrypt(b.Number("principal", 50000, 1000000, "EUR"))
		rate := b.Number("rate", 0.5, 10, "%").Div(1200)
		months := b.Number("years", 5, 35, "").Mul(12)

		factor := rate.Div(rate.Add(1).Pow(months.Neg()).Neg().Add(1))
		b.Answer("payment", principal.Mul(calc.Encrypt(factor)).Decrypt(maxError), "EUR")
	}
}

// form is a weighted sum.
func form(b *calc.Brain) {
	x := calc.Encrypt(b.Array("x", 3, -10, 10, ""), b.Number("bonus", 0, 100, ""))
	b.Answer("y", x.Dot([]float64{1, 2, 50, 7}).Decrypt(0.002), "")
}

// points is a weighted sum of whole numbers, whose limit is far above their error.
func points(b *calc.Brain) {
	x := b.Array("x", 4, 0, 9000, "")
	b.Whole("x")
	b.Answer("y", calc.Encrypt(x).Dot([]int{1, 2, 50, 7}).Decrypt(50), "")
}

func onlyTable(t *testing.T, b *Brain) Table {
	t.Helper()
	tables, err := b.Tables()
	if err != nil || len(tables) != 1 {
		t.Fatalf("got %v, %v", tables, err)
	}
	return tables[0]
}

// asTable returns the trial of a Brain with the error that a client states for its tables, and the
// rows of a task. Like a client, it reads the limits from the module's section.
func asTable(t *testing.T, b *Brain) (*trial, int) {
	t.Helper()
	texts, err := b.Texts(nil)
	if err != nil {
		t.Fatal(err)
	}

	table, m := *b.trials[0], b.Manifest
	compiled := table.compileMany(m)
	layout, err := stated.Within(texts.ErrorLimitsFor(nil), m, nil, compiled)
	if err != nil {
		t.Fatal(err)
	}
	if layout.Alone() {
		return &table, 1
	}

	grids, err := stated.GridsOfCopies(m, m.Outputs, compiled, layout.Copies)
	if err != nil {
		t.Fatal(err)
	}

	o := table.Outputs[0]
	table.encryption = []float64{stated.RoundingGrowth * grids.Proven[o.Name] * o.Unit}
	return &table, layout.Rows()
}

func TestTablesKeepWhatTheBuildSays(t *testing.T) {
	for name, define := range map[string]func(*calc.Brain){
		"payment": payment(0.3), "copied payment": payment(0.35), "form": form, "whole": points,
	} {
		b := planned(t, define)
		table, rows := asTable(t, b)

		accuracy, printed := b.Accuracy[0], onlyTable(t, b)
		if got := table.totalError(0); got > accuracy.MaxError || rows != printed.Rows {
			t.Errorf("%s: %d rows have ± %v, but the build says %v", name, rows, got, printed)
		}
		if rows > 1 && printed.Errors[0].MaxError != roundUp(table.totalError(0)) {
			t.Errorf("%s: a table has ± %v, but the build says %v", name, table.totalError(0), printed)
		}
		if rows == 1024 {
			t.Errorf("%s: a full task keeps the limit, so lower that", name)
		}
		if accuracy.Exact != (name == "whole") || accuracy.Exact && table.roundedError(0) > 0 {
			t.Errorf("%s: a table has ± %v, but the build says %v", name, table.totalError(0), accuracy)
		}
	}
}

func TestNamedLimitAllowsMoreRows(t *testing.T) {
	tight := onlyTable(t, planned(t, payment(0.35)))
	if tight.Rows >= tight.MoreRows || len(tight.Needs) != 1 {
		t.Fatalf("got %+v", tight)
	}

	t.Log(tight)
	need := tight.Needs[0]
	advice := fmt.Sprintf("take %d with a limit of %g at tables_test.go:", tight.MoreRows, need.MaxError)
	if !strings.Contains(tight.String(), advice) {
		t.Errorf("got %v", tight)
	}

	loose := onlyTable(t, planned(t, payment(need.MaxError)))
	if loose.Rows < tight.MoreRows {
		t.Errorf("following %v gives %v", tight, loose)
	}

	if exact := onlyTable(t, planned(t, points)); exact.Needs != nil {
		t.Errorf("no limit ends the exactness of whole numbers, but got %v", exact)
	}
}

func TestOlderChoicesStateNoLimits(t *testing.T) {
	p := nativePlanner(payment(0.35))
	newer, err := p.planBrain(t.Context(), Sources{})
	if err != nil {
		t.Fatal(err)
	}

	file := bytes.Replace(newer.Choices, []byte(`"choices": 2`), []byte(`"choices": 1`), 1)
	older, err := p.planBrain(t.Context(), Sources{Choices: file})
	if err != nil {
		t.Fatal(err)
	}

	if texts, _ := older.Texts(nil); texts.ErrorLimits != nil {
		t.Errorf("the module has changed: %+v", texts.ErrorLimits)
	}
	if table := onlyTable(t, older); !strings.Contains(table.String(), "delete choices.json") {
		t.Errorf("got %v", table)
	}
}

func TestStoredChoicesGiveLimits(t *testing.T) {
	sample, err := os.ReadFile("testdata/choices-v2.json")
	if err != nil {
		t.Fatal(err)
	}

	b, err := logistic(0.05).planBrain(t.Context(), Sources{Choices: sample})
	if err != nil || b.Choices != nil {
		t.Fatalf("got %+v, %v", b, err)
	}

	texts, _ := b.Texts(nil)
	if got := texts.ErrorLimitsFor(nil)["y0"]; got != 0.05/b.trials[0].Outputs[0].Unit {
		t.Errorf("got the limit %v", got)
	}
}

func TestVariantsHaveTheirOwnLimits(t *testing.T) {
	b := planned(t, func(b *calc.Brain) {
		maxError := map[string]float64{"fine": 0.01, "rough": 0.5}[b.Public("kind", "fine", "rough")]
		b.Answer("y", calc.Encrypt(b.Number("x", 0, 1, "")).Square().Decrypt(maxError), "")
	})

	texts, _ := b.Texts(nil)
	limit := func(kind string) float64 {
		return texts.ErrorLimitsFor(abi.Args{{Name: "kind", Value: kind}})["y0"]
	}
	if ratio := limit("rough") / limit("fine"); !(ratio > 49 && ratio < 51) {
		t.Errorf("got %+v", texts.ErrorLimits)
	}
}
