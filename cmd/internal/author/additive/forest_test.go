package additive

import (
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/recipe"
)

// The fields of the random models.
const (
	area = iota
	age
	value
)

// randomLeaf returns a constant, a line, a logarithm or a curve.
func randomLeaf(random *rand.Rand) *Node {
	field, size := age+random.IntN(2), random.NormFloat64()
	switch random.IntN(5) {
	case 0:
		return Line(Part{Field: field, Slope: size / 50})
	case 1:
		return Line(Part{Field: value, Slope: size, Log: true})
	case 2:
		return Line(Part{Field: field, Curve: func(x float64) float64 { return size * math.Sin(x/15) }})
	}
	return &Node{Value: size}
}

// randomTree returns a tree with up to depth branches on a path, and adds its cuts to a list.
func randomTree(random *rand.Rand, depth int, cuts *[]float64) *Node {
	if depth == 0 {
		return randomLeaf(random)
	}

	n := &Node{Field: random.IntN(3), Cuts: []float64{1, 2}}
	if n.Field != area {
		n.Cuts = []float64{20 + math.Round(20*random.Float64()), 50 + 30*random.Float64()}
		*cuts = append(*cuts, n.Cuts...)
	}
	for range 3 {
		n.Children = append(n.Children, randomTree(random, depth-1, cuts))
	}
	return n
}

// scoreIn returns the forest's score for a row of the original model.
func scoreIn(f *Forest, row []float64) []float64 {
	wide := make([]float64, len(f.Fields))
	copy(wide, row)
	return f.Scores(wide)
}

func TestLowerStaysWithinItsError(t *testing.T) {
	t.Parallel()
	for seed := range uint64(12) {
		random := rand.New(rand.NewPCG(seed, 1))
		m := &Model{Intercepts: []float64{3}, Fields: []Field{
			CategoryField("area", []string{"c", "a", "b"}), NumberField("age"), NumberField("value"),
		}}
		m.Fields[age].Optional, m.Fields[value].Optional = false, false
		m.Fields[value].Limit(Interval{Above(0), math.MaxFloat64})

		var cuts []float64
		for depth := range 3 {
			m.Terms = append(m.Terms, Term{Root: randomTree(random, depth, &cuts)})
		}

		draw := func() []float64 {
			return []float64{
				float64(random.IntN(4)), float64(18 + random.IntN(70)), 1 + 99*random.Float64(),
			}
		}
		var rows [][]float64
		for range 100 {
			rows = append(rows, draw())
		}
		if err := m.Narrow(); err != nil {
			t.Fatal(err)
		}
		f, err := m.Lower(rows)
		if err != nil {
			t.Fatal(err)
		}

		for _, cut := range cuts {
			for _, x := range []float64{Below(cut), cut, Above(cut), math.Ceil(cut)} {
				for field := age; field <= value; field++ {
					rows = append(rows, draw())
					rows[len(rows)-1][field] = x
				}
			}
		}
		for range 3000 {
			rows = append(rows, draw())
		}

		worst, answered := 0.0, 0
		for _, row := range rows {
			want, got := m.Scores(row), scoreIn(f, row)
			if (want == nil) != (got == nil) {
				t.Fatalf("seed %d, %v: the forest gives %v, but the model %v", seed, row, got, want)
			}
			if want != nil {
				answered++
				worst = max(worst, math.Abs(got[0]-want[0]))
			}
		}
		if !(worst <= f.Error+1e-12) || worst < f.Error/50 || answered < 2900 {
			t.Errorf("seed %d: %d rows have errors of up to %g, but %g is stated", seed, answered, worst,
				f.Error)
		}
	}
}

// oneTerm returns a model of the number x.
func oneTerm(root *Node) *Model {
	return &Model{
		Intercepts: []float64{0}, Fields: []Field{NumberField("x")},
		Terms: []Term{{Name: "the term", Root: root}},
	}
}

func multiples(count int, per float64) (rows [][]float64) {
	for i := range count {
		rows = append(rows, []float64{float64(i) / per})
	}
	return rows
}

func TestCurveIsExactForFewValues(t *testing.T) {
	t.Parallel()
	for count, exact := range map[int]bool{3500: true, 4200: false} {
		m := oneTerm(Line(Part{Curve: math.Sqrt}))
		m.Fields[0].Limit(Interval{0, float64(count-1) / 100})
		if err := m.Narrow(); err != nil {
			t.Fatal(err)
		}
		f, err := m.Lower(multiples(count, 100))
		if err != nil {
			t.Fatal(err)
		}

		// An exact table must refuse the numbers between its own.
		refuses := scoreIn(f, []float64{0.005}) == nil
		guarded := f.Guard(read(0)).At([]float64{0.005}) == math.Inf(1)
		if f.Error == 0 != exact || refuses != exact || guarded != exact {
			t.Errorf("%d values: error %g, refused %v, guarded %v", count, f.Error, refuses, guarded)
		}
	}
}

func TestLineNeedsRange(t *testing.T) {
	t.Parallel()
	lower := func(rows [][]float64) (*Forest, error) {
		m := oneTerm(Line(Part{Slope: 1}))
		if err := m.Narrow(); err != nil {
			t.Fatal(err)
		}
		return m.Lower(rows)
	}
	if _, err := lower(nil); !errors.As(err, new(*RangeError)) {
		t.Fatalf("got %v, want a RangeError", err)
	}

	f, err := lower(multiples(101, 1))
	if err != nil {
		t.Fatal(err)
	}
	digit := f.Guard(read(1))
	for x, accepted := range map[float64]bool{0: true, 200: true, 200.5: false, -1: false} {
		if got := digit.At([]float64{x, 0}) != math.Inf(1); got != accepted {
			t.Errorf("%v: accepted = %v", x, got)
		}
	}
}

// The digits of a capped line cover a round range, and numbers beyond the cap are answered.
func TestCapStaysSecret(t *testing.T) {
	t.Parallel()
	const low, high = 17.37, 143.61
	m := oneTerm(Branch(0, []float64{Missing, low, high},
		[]*Node{nil, {Value: low}, {Parts: []Part{{Slope: 1}}}, {Value: high}}))
	if err := m.Narrow(); err != nil {
		t.Fatal(err)
	}
	f, err := m.Lower(nil)
	if err != nil {
		t.Fatal(err)
	}

	var visit func(x *Formula)
	visit = func(x *Formula) {
		if math.Abs(x.Number-low) < 1 || math.Abs(x.Number-high) < 1 {
			t.Errorf("a public formula has the number %v", x.Number)
		}
		for _, operand := range x.Operands {
			visit(operand)
		}
	}
	visit(f.Fields[1].Formula)

	if got := scoreIn(f, []float64{1e9}); got == nil || got[0] != high {
		t.Errorf("got %v, want %v", got, high)
	}
}

func TestNarrow(t *testing.T) {
	t.Parallel()
	one, two := &Node{Value: 1}, &Node{Value: 2}

	m := oneTerm(Branch(0, []float64{17, 24, Below(100)}, []*Node{nil, one, two, nil}))
	if err := m.Narrow(); err != nil || m.Fields[0].Optional ||
		m.Fields[0].Describe(m.Fields[0].Range) != "17 < x < 100" {
		t.Errorf("got %+v, %v", m.Fields[0], err)
	}

	m = oneTerm(Branch(0, []float64{Below(4), 4, Below(7), 7}, []*Node{nil, one, nil, two, nil}))
	if err := m.Narrow(); err != nil || !slices.Equal(m.Fields[0].Codes, []float64{4, 7}) {
		t.Errorf("got %+v, %v", m.Fields[0], err)
	}

	gap := Branch(0, []float64{24, Below(25)}, []*Node{one, nil, two})
	if err := oneTerm(gap).Narrow(); err == nil || !strings.Contains(err.Error(), "24 < x < 25") {
		t.Errorf("got %v, want the gap", err)
	}
	m = oneTerm(gap)
	m.Fields[0].Per = 1
	if err := m.Narrow(); err != nil {
		t.Errorf("whole numbers have no gap, but got %v", err)
	}
}

func TestQuotientRefusesZero(t *testing.T) {
	t.Parallel()
	m := &Model{Fields: []Field{NumberField("a"), NumberField("b")}}
	if _, err := m.Product(recipe.OpDiv, 0, 1); err != nil {
		t.Fatal(err)
	}
	for row, want := range map[[3]float64]bool{{1, 2}: true, {1, 0}: false, {0, 0}: false} {
		if got := m.Complete(row[:]); got != want {
			t.Errorf("%v: accepted = %v", row, got)
		}
	}
}

func TestPortableFunctions(t *testing.T) {
	t.Parallel()
	for x := 1e-9; x < 700; x *= 1.37 {
		for _, pair := range [][2]float64{
			{Log(x), math.Log(x)},
			{Exp(x), math.Exp(x)},
			{Exp(-x), math.Exp(-x)},
			{Pow(x, 1.7), math.Pow(x, 1.7)},
		} {
			if math.Abs(pair[0]-pair[1]) > 1e-12*math.Abs(pair[1]) {
				t.Errorf("%v: got %v, want %v", x, pair[0], pair[1])
			}
		}
	}
}

const exported = `{"additive": 1, "intercept": 1, "link": "log", "target": "mean",
"fields": [{"name": "area", "categories": ["a", "b"]}, {"name": "age"}, {"name": "years"}],
"terms": [
  {"root": {"field": 0, "children": [null, {"value": 0}, {"field": 1, "slope": 0.5, "over": 2}]}},
  {"root": {"field": 1, "x": [0, 2, 4], "y": [0, 1, 0]}}],
"training": [["a", 1, 2, 1], ["b", 3, 1, 2]], "checks": [["b", 1, 1, 7.38905609893065]]}`

func TestVerify(t *testing.T) {
	t.Parallel()
	for text, valid := range map[string]bool{
		exported: true,
		strings.Replace(exported, "7.389", "7.388", 1):           false,
		strings.Replace(exported, `["b", 1, 1`, `["c", 1, 1`, 1): false,
	} {
		m, err := Parse([]byte(text))
		if err != nil {
			t.Fatal(err)
		}
		if err := m.Verify(); (err == nil) != valid {
			t.Errorf("got %v for %s", err, text)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add([]byte(exported))
	f.Fuzz(func(_ *testing.T, text []byte) {
		m, err := Parse(text)
		if err != nil || m.Verify() != nil || m.Narrow() != nil {
			return
		}
		if _, err := m.Lower(nil); err == nil {
			m.Rows(4, func(n int) int { return n / 2 })
		}
	})
}
