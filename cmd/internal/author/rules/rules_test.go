package rules

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
	"github.com/cerberus-host/cerberus/internal/forest"
)

const head = `{"rules": 1, "columns": [{"name": "a", "min": -1.5, "max": 1.5, "decimals": 1},
	{"name": "b", "values": ["0", "1", "2"], "optional": true}], `

func noFile(string) (*onnx.Model, error) { return nil, fs.ErrNotExist }

// compare checks a model of head's columns on all rows. A missing b is NaN.
func compare(t *testing.T, m *Model, want func(a, b float64) float64) {
	t.Helper()
	trees, err := m.Shape.ParseTable(forest.Table(m.Trees))
	if err != nil {
		t.Fatal(err)
	}
	for i := range 31 {
		for k, b := range []float64{math.NaN(), 0, 1, 2} {
			score := math.Ldexp(float64(forest.Score(trees, []uint64{uint64(i + 1), uint64(k)}, 0)), -28)
			a, got := float64(i-15)/10, m.Offset+m.Gain*score
			if math.Abs(score) > 1 || !(math.Abs(got-want(a, b)) <= 1e-7*m.Gain) {
				t.Fatalf("a=%v b=%v: got %v from the score %v, want %v", a, b, got, score, want(a, b))
			}
		}
	}
}

// randomRule returns a rule, and a function that interprets it directly.
func randomRule(r *rand.Rand, depth int) (any, func(a, b float64) float64) {
	if depth == 0 || depth < 3 && r.IntN(3) == 0 {
		v := float64(1+r.IntN(9)) / 4
		return v, func(_, _ float64) float64 { return v }
	}
	kind, entries := r.IntN(3), make(map[string]any)
	rule := map[string]any{"column": "aab"[kind:][:1]}
	rule[[]string{"from", "table", "table"}[kind]] = entries
	var other, missing func(a, b float64) float64
	if rule["else"], other = randomRule(r, depth-1); kind == 2 {
		rule["missing"], missing = randomRule(r, depth-1)
	}
	cases := make(map[float64]func(a, b float64) float64)
	for range 1 + r.IntN(5) {
		v := []float64{float64(r.IntN(31)-15) / 10, float64(r.IntN(3))}[kind/2]
		entries[fmt.Sprint(v)], cases[v] = randomRule(r, depth-1)
	}
	return rule, func(a, b float64) float64 {
		x, best, chosen := []float64{a, b}[kind/2], -9.0, other
		if math.IsNaN(x) {
			return missing(a, b)
		}
		for v, f := range cases {
			if v == x || kind == 0 && v < x && v > best {
				best, chosen = v, f
			}
		}
		return chosen(a, b)
	}
}

func TestRandomRules(t *testing.T) {
	for seed := range uint64(100) {
		r := rand.New(rand.NewPCG(seed, 0))
		first, f := randomRule(r, 3)
		second, g := randomRule(r, 3)
		list, err := json.Marshal([]any{first, 700, second})
		if err != nil {
			t.Fatal(err)
		}
		for name, want := range map[string]func(a, b float64) float64{
			"sum":     func(a, b float64) float64 { return f(a, b) + 700 + g(a, b) },
			"product": func(a, b float64) float64 { return math.Log(f(a, b) * 700 * g(a, b)) },
		} {
			m, err := Compile(fmt.Appendf(nil, "%s%q: %s}", head, name, list), noFile)
			if err != nil {
				t.Fatal(err)
			}
			compare(t, m, want)
		}
	}
}

// TestEnsembles compares every kind of branch with package onnx, at thresholds that float32 rounds.
func TestEnsembles(t *testing.T) {
	for seed := range uint64(100) {
		r := rand.New(rand.NewPCG(seed, 0))
		f := &onnx.Forest{Targets: 1, Columns: 2, Exact: seed%2 == 0, Absent: []float64{0}[:r.IntN(2)]}
		for _, test := range []string{"<=", "<", ">", ">=", "==", "!=", "in"} {
			f.Trees = append(f.Trees, onnx.Tree{{
				Test: test, Column: r.IntN(2), Edge: float64(float32(r.IntN(41)-20) / 10), Yes: 1, No: 2,
				Members: []float64{-1.5, 1, 2}, MissingYes: r.IntN(2) == 0,
			}, {Adds: []float64{r.Float64()}}, {}})
		}
		n := &onnx.Node{Op: "TreeEnsemble", Inputs: []string{"x"}, Outputs: []string{"y"}, Forest: f}
		model := &onnx.Model{
			Inputs:    []onnx.Value{{Name: "x", Shape: []int{2}}},
			Nodes:     []*onnx.Node{n, {Op: "Add", Inputs: []string{"y", "base"}}},
			Constants: map[string]*onnx.Tensor{"base": {Values: []float64{3}}},
		}
		compile := func(columns string) (*Model, error) {
			return Compile([]byte(head+`"sum": [{"onnx": "m", "columns": [`+columns+`]}]}`),
				func(string) (*onnx.Model, error) { return model, nil })
		}
		m, err := compile(`"b", "a"`)
		if err != nil {
			t.Fatal(err)
		}
		compare(t, m, func(a, b float64) float64 {
			sum := 3.0
			for _, tree := range f.Trees {
				v := []float64{b, a}[tree[0].Column]
				if v == 0 && len(f.Absent) > 0 {
					v = math.NaN()
				} else if !f.Exact {
					v = float64(float32(v))
				}
				if tree[0].Holds(v) {
					sum += tree[1].Adds[0]
				}
			}
			return sum
		})
		_, few := compile(`"a"`)
		n.Inputs[0] = "scaled"
		if _, scaled := compile(`"b", "a"`); few == nil || scaled == nil {
			t.Fatalf("too few columns: %v; a step before the trees: %v", few, scaled)
		}
	}
}

// invalid returns invalid files by a part of their error.
func invalid() map[string]string {
	rule := func(text string) string { return head + `"product": [2, {"column": ` + text + `}]}` }
	column := func(text string) string { return `{"rules": 1, "sum": [1], "columns": [` + text + `]}` }
	const fork = `"a", "table": {"-1": 1, "0": 2, "1": 3}, "else": {"column": `
	return map[string]string{
		`line 2`:                            rule(`"a", "from": {"0": 1, "0": 2}, "else": 3`),
		`a 0.0 is listed twice`:             rule(`"a", "from": {"0": 1, "0.0": 2}, "else": 3`),
		`rule 2: nothing applies to a -1.5`: rule(`"a", "from": {"0": 1}`),
		`nothing applies to b 2`:            rule(`"b", "table": {"0": 1, "1": 2}, "missing": 1`),
		`multiple of 0.1 from -1.5 to 1.5`:  rule(`"a", "from": {"0.05": 1}, "else": 2`),
		`not "1.6"`:                         rule(`"a", "from": {"1.6": 1}, "else": 2`),
		`"missing"`:                         rule(`"b", "table": {"0": 1}, "else": 2`),
		`no order`:                          rule(`"b", "from": {"0": 1}, "missing": 2`),
		`a 0: the factor 0 is not positive`: rule(`"a", "from": {"0": 0}, "else": 2`),
		`null is neither`:                   rule(`"a", "from": {"0": null}, "else": 2`),
		`unknown field "below"`:             rule(`"a", "below": 1`),
		`"c" is not listed`:                 rule(`"c"`),
		`leaves`: rule(strings.Repeat(fork, 40) + `"a", "from": {"-1.5": 5}` +
			strings.Repeat("}", 40)),
		`too deeply`:      strings.Repeat("[", 200),
		`same result`:     head + `"sum": [1]}`,
		`exceeds 1e+100`:  head + `"sum": [1e300]}`,
		`must start with`: column(`{"name": "a;", "max": 1}`),
		`4 billion`:       column(`{"name": "a", "max": 1e8, "decimals": 2}`),
		`more than "dec`:  column(`{"name": "a", "max": 1.5}`),
		`unprintable`:     column(`{"name": "a", "values": ["\n"]}`),
		`describe`:        column(`null`),
	}
}

func TestInvalid(t *testing.T) {
	for want, text := range invalid() {
		if _, err := Compile([]byte(text), noFile); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestBandsOutOfOrder(t *testing.T) {
	m, err := Compile([]byte(head+`"sum": [{"column": "a", "from": {"1": 1, "-1.5": 2}},
		{"column": "b", "table": {"0": 1}, "else": 2, "missing": 3}]}`), noFile)
	if err != nil || len(m.Warnings) != 1 {
		t.Errorf("got %v, %v; want a warning", m, err)
	}
}

func FuzzCompile(f *testing.F) {
	for _, text := range invalid() {
		f.Add([]byte(text))
	}
	f.Add([]byte(head + `"sum": [{"column": "a", "from": {"0": 1}, "else": 2}]}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		m, err := Compile(text, noFile)
		if err != nil {
			return
		}
		_, invalid := m.Shape.ParseTable(forest.Table(m.Trees))
		if _, err := m.Code("rules_gen.go"); err != nil || invalid != nil {
			t.Error(err, invalid)
		}
	})
}
