//go:build !wasip1

package calc

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/formula"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/guest"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
)

// traceWith records a function whose every table has that text.
func traceWith(text string, define func(*Brain)) (f *formula.Formula, err error) {
	source := guest.Source{Locate: true, Table: func(string) string { return text }}
	err = formula.Catch(func() { f = tracer(described(define))(source) })
	return f, err
}

// buildWith plans a function with the table t as the build does, so that its module has only what
// the planner asks it to store. It also returns the response that describes the function.
func buildWith(t *testing.T, text string, define func(*Brain)) (*planned, guest.Entries) {
	t.Helper()

	p, err := Plan(define, guest.Entries{"table:t": text})
	if err != nil {
		t.Fatal(err)
	}
	description := guest.ParseEntries(p.module.Respond(guest.Entries{"table:t": text}))
	if mistake, ok := description["mistake"]; ok {
		t.Fatal(mistake)
	}

	stored := p.module.Stored()
	delete(stored, "table:t")
	maps.Copy(stored, guest.ParseEntries(description["module_tables"]))
	return p, description
}

func wholeField(b *Brain, name string, low, high float64) Value {
	v := b.Number(name, low, high, "")
	b.Whole(name)
	return v
}

// mortality follows Gompertz's law.
func mortality(age int) float64 { return min(1, 3e-5*math.Exp(0.095*float64(age))) }

func lifeTable() string {
	text := "age,qx,source\n"
	for age := 110; age >= 0; age-- {
		text += fmt.Sprintf("%d,%v,census\n", age, mortality(age))
	}
	return text + "111+,1,guess\n"
}

func TestAgeSelectsTheRowsOfALifeAnnuity(t *testing.T) {
	p, _ := buildWith(t, lifeTable(), func(b *Brain) {
		age, life := wholeField(b, "age", 0, 71), b.Table("t")

		alive := b.Constant(1)
		var survival []Value
		var discounts []float64
		for k := range 40 {
			alive = alive.Mul(life.Column("qx").Lookup(age.Add(k)).Neg().Add(1))
			survival, discounts = append(survival, alive), append(discounts, math.Pow(1.03, float64(-k-1)))
		}
		b.Answer("annuity", Encrypt(survival...).Dot(discounts).Decrypt(0.01), "")
	})

	for _, age := range []int{0, 1, 30, 65, 70, 71} {
		want, alive := 0.0, 1.0
		for k := range 40 {
			alive *= (1 - mortality(age+k)) / 1.03
			want += alive
		}

		answer, _, err := p.ask(t, Request{"age": float64(age)}, 0)
		if got := answer.Numbers["annuity"]; err != nil || math.Abs(got-want) > 1e-9 {
			t.Errorf("age %d: got %v, want %v: %v", age, got, want, err)
		}
	}
}

func TestLookupIsExactAndHasTheRangeOfItsRows(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	for range 100 {
		rows, size := make([][2]float64, 2+random.IntN(20)), math.Pow(10, float64(random.IntN(24)-12))
		text := "key,x,y\n"
		for _, i := range random.Perm(len(rows)) {
			rows[i] = [2]float64{size * random.NormFloat64(), random.Float64()}
			text += fmt.Sprintf("%d,%v,%v\n", i-5, rows[i][0], rows[i][1])
		}

		low := random.IntN(len(rows) - 1)
		high := low + 1 + random.IntN(len(rows)-1-low)
		var row Value
		define := func(b *Brain) {
			key := wholeField(b, "key", float64(low), float64(high))
			row = b.Table("t").Lookup(key.Sub(5))
			b.Answer("x", row.At(0), "")
			b.Answer("y", Encrypt(row).At(1).Decrypt(1), "")
		}

		want := []interval.Interval{interval.Point(rows[low][0]), interval.Point(rows[low][1])}
		for key := low; key <= high; key++ {
			answer, err := ExactWith(define, text, Request{"key": key})
			if got := [2]float64{answer.Numbers["x"], answer.Numbers["y"]}; err != nil || got != rows[key] {
				t.Fatalf("got %v, want %v: %v", got, rows[key], err)
			}
			for i := range want {
				want[i] = want[i].Hull(interval.Point(rows[key][i]))
			}
		}

		f, err := traceWith(text, define)
		if err != nil {
			t.Fatal(err)
		}
		if got := f.Ranges()[row.node.ID]; got[0] != want[0] || got[1] != want[1] || f.Sampled() {
			t.Fatalf("the range is %v, want %v", got, want)
		}
	}
}

func TestLookupAfterDecryptCoversTheNeighbours(t *testing.T) {
	p, _ := buildWith(t, "points,risk\n0,1\n1,5\n2,7\n3,4\n4,100\n", func(b *Brain) {
		points := Encrypt(wholeField(b, "n", 0, 2)).Mul(2).Decrypt(1)
		b.Answer("risk", b.Table("t").Lookup(points), "")
	})

	// The error is as large as the noise, so 2.3 may be up to 2.6, and 1.4 from 0.8 to 2.
	for noise, want := range map[float64][2]float64{0.1: {7, 0}, 0.3: {7, 3}, -0.6: {5, 2}} {
		answer, errs, err := p.ask(t, Request{"n": 1.0}, noise/p.Outputs[0].Unit)
		if got := [2]float64{answer.Numbers["risk"], errs.Numbers["risk"]}; err != nil || got != want {
			t.Errorf("noise %v: got %v, want %v: %v", noise, got, want, err)
		}
	}
}

func TestNumberSelectsASecretRow(t *testing.T) {
	p, description := buildWith(t, lifeTable(), func(b *Brain) {
		q := b.SecretTable("t", 0, 1).Lookup(wholeField(b, "age", 20, 90))
		b.Answer("q", q.Decrypt(0.01), "")
	})

	for _, age := range []int{20, 65, 90} {
		answer, _, err := p.ask(t, Request{"age": float64(age)}, 0)
		if got := answer.Numbers["q"]; err != nil || math.Abs(got-mortality(age)) > 1e-9 {
			t.Errorf("age %d: got %v, want %v: %v", age, got, mortality(age), err)
		}
	}

	public := description["tables"] + description["module_tables"]
	if strings.Contains(public, "census") || strings.Contains(public, "source") {
		t.Errorf("the text of a secret table is public: %s", public)
	}
}

func TestMistakesWithTables(t *testing.T) {
	const text = "n,x,allele,chromosome\n1,1,A,1\n2,1,C,X\n4,1,T,2\n5,1,G,2\n5.0,1,G,3\n"
	type table = Table

	for want, use := range map[string]func(n Value, t table) Value{
		"no row 3, and the number that selects one can be 1 to 3": func(n Value, t table) Value {
			return t.Column("x").Lookup(n.Mul(2).Add(1))
		},
		"no row 0":  func(n Value, t table) Value { return t.Column("x").Lookup(n) },
		"no row 70": func(n Value, t table) Value { return t.Column("x").Lookup(n.Add(70)).Log() },
		"one row 5": func(n Value, t table) Value { return t.Column("x").Lookup(n.Add(4)) },
		"b.Whole":   func(n Value, t table) Value { return t.Column("x").Lookup(n.Div(2).Add(1)) },
		"only sampled": func(n Value, t table) Value {
			return t.Column("x").Lookup(n.Map(math.Sqrt).Round().Add(1))
		},
		"node cannot select": func(n Value, t table) Value { return t.Lookup(Encrypt(n)) },
		"has 2 elements":     func(n Value, t table) Value { return t.Lookup(Join(n, n)) },
		"use Row":            func(_ Value, t table) Value { return t.Lookup("1") },
		"never set":          func(Value, table) Value { return table{}.Row("1") },
		`no column "n"`:      func(_ Value, t table) Value { return t.Column("n").Row("1") },
		`line 2 has "A" in the column "allele"`: func(_ Value, t table) Value {
			return t.Column("allele").Row("1")
		},
		`line 3 has "X" in the column "chromosome"`: func(_ Value, t table) Value { return t.Row("1") },
	} {
		_, err := traceWith(text, func(b *Brain) {
			n := wholeField(b, "n", 0, 1)
			b.Answer("y", Encrypt(use(n, b.Table("t")).Add(n)).Decrypt(1), "")
		})
		if got := fmt.Sprint(err); !strings.Contains(got, want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestRowsLoseNoColumnOfNumbers(t *testing.T) {
	for text, want := range map[string]string{
		"x,y\n0.5,2\n1,3\n":         "does not begin with a name",
		"name,y\n0.5,2\n1,3\n":      "<nil>",
		"id,y\nchr1:123.A,2\n1,3\n": "<nil>",
		"name,x,y\na,1,\n":          `line 2 has "" in the column "y"`,
		"name,x,\na,1,\n":           "<nil>",
		"name,x,y\na,1,2\nb,3,NA\n": `line 3 has "NA" in the column "y"`,
	} {
		_, err := traceWith(text, func(b *Brain) {
			b.Answer("y", Encrypt(b.Number("x", 0, 1, "")).Mul(b.Table("t").Rows()[0]).Decrypt(1), "")
		})
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

func TestModuleHasOnlyTheNumbersThatClientsNeed(t *testing.T) {
	for name, c := range map[string]struct {
		stored bool
		use    func(x, two Value) Value
	}{
		"on the node":    {false, func(x, two Value) Value { return Encrypt(x).Mul(two).Decrypt(1) }},
		"before Encrypt": {true, func(x, two Value) Value { return Encrypt(x.Mul(two)).Decrypt(1) }},
		"after Decrypt":  {true, func(x, two Value) Value { return Encrypt(x).Decrypt(1).Mul(two) }},
		"as an exponent": {true, func(x, two Value) Value { return Encrypt(x).Pow(two).Decrypt(1) }},
		"in Require": {true, func(x, two Value) Value {
			return Encrypt(x).Mul(two).Require(0, 5).Decrypt(1)
		}},
	} {
		p, description := buildWith(t, "name,note,w\na,first,2\nb,,0.125\n", func(b *Brain) {
			b.Answer("y", c.use(b.Number("x", 0, 3, ""), b.Table("t").Row("a")), "")
		})

		answer, _, err := p.ask(t, Request{"x": 2.0}, 0)
		if err != nil || math.Abs(answer.Numbers["y"]-4) > 1e-6 {
			t.Errorf("%s: got %v, want 4: %v", name, answer, err)
		}
		if stored := description["module_tables"]; strings.Contains(stored, "0.125") != c.stored {
			t.Errorf("%s: the module has %q", name, stored)
		}
		if !strings.Contains(description["report"], `"left_out":["note"]`) {
			t.Errorf("%s: the report is %s", name, description["report"])
		}
	}
}

func TestFingerprintTellsRowsAndColumnsApart(t *testing.T) {
	seen := make(map[uint32]bool)
	cells := [][3]string{{"t", "a", "x"}, {"t", "b", "x"}, {"t", "a", "y"}, {"u", "a", "x"}}
	for _, cell := range cells {
		f, err := traceWith("name,x,y\na,1,2\nb,3,4", func(b *Brain) {
			weight := b.Table(cell[0]).Column(cell[2]).Row(cell[1])
			b.Answer("y", Encrypt(b.Number("x", 0, 1, "")).Mul(weight).Decrypt(1), "")
		})
		if err != nil || seen[f.Fingerprint()] {
			t.Fatalf("%v has the fingerprint of another cell: %v", cell, err)
		}
		seen[f.Fingerprint()] = true
	}
}

func TestScoreOverTenThousandVariants(t *testing.T) {
	const variants = 10_000
	random := rand.New(rand.NewPCG(5, 6))

	text := []byte("variant,chromosome,allele,beta")
	dosages := make([]float64, variants)
	var want float64
	for i := range dosages {
		beta := random.NormFloat64() / 50
		text = fmt.Appendf(text, "\nrs%d,%c,%c,%v", i, "12X"[i%3], "ACGT"[i%4], beta)
		dosages[i] = float64(random.IntN(3))
		want += beta * dosages[i]
	}

	p, _ := buildWith(t, string(text), func(b *Brain) {
		weights := Join(b.Table("t").Column("beta").Rows()...)
		b.Answer("score", Encrypt(b.Array("dosages", variants, 0, 2, "")).Dot(weights).Decrypt(0.01), "")
	})

	answer, errs, err := p.ask(t, Request{"dosages": dosages}, 0)
	got, stated := answer.Numbers["score"], errs.Numbers["score"]
	if err != nil || math.Abs(got-want) > stated || stated > 1e-4 {
		t.Errorf("got %v ± %v, want %v: %v", got, stated, want, err)
	}
}
