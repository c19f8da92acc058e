package rules

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/bits"
	"slices"
	"strconv"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/additive"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
	"github.com/cerberus-host/cerberus/cmd/internal/author/sealing"
	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// valueMax bounds a number in a rule, so that no sum is infinite.
const valueMax = 1e100

// A Model is a compiled rules file. The sum of its rules, or the logarithm of their product, is
// Offset plus Gain times the score of the forest.
type Model struct {
	sealing.Forest

	Offset, Gain float64
	Product      bool
	Columns      []*column
	Warnings     []string
	// Rounded makes the generated code round the result to an integer; see [Model.ChooseRounding].
	Rounded bool

	// integers reports that all results are integers.
	integers bool
	// high is the largest sum of the rules, or the logarithm of their largest product.
	high float64
}

// A rule is an object in a rules file. Its raw members are rules or numbers.
type rule struct {
	Note    string                     `json:"note"`
	Column  string                     `json:"column"`
	From    map[string]json.RawMessage `json:"from"`
	Table   map[string]json.RawMessage `json:"table"`
	Else    json.RawMessage            `json:"else"`
	Missing json.RawMessage            `json:"missing"`
}

// A node is a tree whose leaves lie between low and high. Trees may share nodes.
type node struct {
	low, high float64
	// factor is the number of a leaf in a product, as the rules file has it. It is 0 for other nodes.
	factor float64
	// words is the length of the tree in a forest's table, or else more than a table can have.
	words   int
	column  int
	set     forest.Set
	no, yes *node
}

func leaf(v float64) *node { return &node{low: v, high: v, words: 2} }

func branch(c *column, set forest.Set, no, yes *node) *node {
	if len(set) == 0 || same(no, yes) {
		return no
	}
	words := min(1+len(set)+no.words+yes.words, abi.VectorLengthMax+1)
	return &node{
		low: min(no.low, yes.low), high: max(no.high, yes.high), words: words,
		column: c.index, set: set, no: no, yes: yes,
	}
}

func same(a, b *node) bool { return a == b || a.set == nil && b.set == nil && a.low == b.low }

// Compile compiles the text of a rules file. open reads the ONNX files that it names.
func Compile(text []byte, open func(name string) (*onnx.Model, error)) (*Model, error) {
	f, err := parse(text)
	if err != nil {
		return nil, err
	}

	trees, err := f.compile(open)
	if err != nil {
		return nil, err
	}
	return f.model(trees)
}

// compile returns the trees of all rules.
func (f *file) compile(open func(name string) (*onnx.Model, error)) ([]*node, error) {
	var trees []*node
	words := leaf(0).words
	for i, raw := range append(f.Sum, f.Product...) {
		more, err := f.trees(raw, open)
		if err != nil {
			return nil, fmt.Errorf("rule %d: %w", i+1, err)
		}
		for _, t := range more {
			if words += t.words; words > abi.VectorLengthMax {
				return nil, fmt.Errorf("rule %d: the rules have more than about %d leaves; use fewer "+
					"entries or trees", i+1, abi.VectorLengthMax/4)
			} else if !(max(-t.low, t.high) <= valueMax) { // also for NaN
				return nil, fmt.Errorf("rule %d: a number exceeds %g", i+1, valueMax)
			}
		}
		trees = append(trees, more...)
	}

	var unused []string
	for _, c := range f.Columns {
		if !c.used {
			unused = append(unused, c.Name)
		}
	}
	if unused != nil {
		f.warnf("no rule reads the columns %s; add their rules, or remove them", ingest.List(unused))
	}
	return trees, nil
}

// model scales the trees so that no score leaves [-1, 1]. Each tree is centred, and a last one of a
// single leaf holds the secret difference between their centres and the public offset.
func (f *file) model(trees []*node) (*Model, error) {
	var middle, half float64
	for _, t := range trees {
		middle, half = middle+float64((t.low+t.high)/2), half+float64((t.high-t.low)/2)
	}
	m := &Model{Product: len(f.Product) > 0, Columns: f.Columns, Warnings: f.warnings}
	m.integers = allIntegers(trees, m.Product)
	m.high = middle + half
	m.Offset = sealing.PublicOffset(middle, half)
	if m.Gain = sealing.PublicGain(half + math.Abs(middle-m.Offset)); half == 0 {
		return nil, errors.New("the rules give every row the same result")
	}
	for _, t := range trees {
		if t.set == nil {
			continue
		}
		tree := m.scale(t, float64((t.low+t.high)/2))
		if m.Trees = append(m.Trees, tree); tree.Height() > forest.HeightMax {
			return nil, fmt.Errorf("a rule for %s needs more than %d comparisons in a row; nest it less",
				f.Columns[t.column].Name, forest.HeightMax)
		}
	}
	m.Trees = append(m.Trees, m.scale(leaf(middle), m.Offset))
	m.AnswerBits, m.Shape.Scores = f.AnswerBits, 1
	for _, c := range f.Columns {
		m.Shape.Columns = append(m.Shape.Columns,
			forest.Column{Bits: bits.Len64(c.Last()), Lanes: forest.LanesMax})
	}
	m.Measure()
	return m, nil
}

func (m *Model) scale(n *node, centre float64) *forest.Tree {
	if n.set == nil {
		v := math.Round(math.Ldexp((n.low-centre)/m.Gain, forest.Frac))
		return &forest.Tree{Values: []int64{int64(v)}}
	}
	return &forest.Tree{
		Column: n.column, Set: n.set, No: m.scale(n.no, centre), Yes: m.scale(n.yes, centre),
	}
}

// tree compiles a rule or a number. It returns nil for nil.
func (f *file) tree(raw json.RawMessage) (*node, error) {
	switch v, err := strconv.ParseFloat(string(raw), 64); {
	case raw == nil:
		return nil, nil //nolint:nilnil // The member is optional.
	case err == nil && len(f.Sum) > 0:
		return leaf(v), nil
	case err == nil && v > 0:
		n := leaf(additive.Log(v))
		n.factor = v
		return n, nil
	case err == nil:
		return nil, fmt.Errorf("the factor %v is not positive", v)
	case raw[0] != '{':
		return nil, fmt.Errorf("%.40s is neither a number nor a rule", raw)
	}
	var r rule
	if err := decode(raw, &r); err != nil {
		return nil, fmt.Errorf("%w; a rule has column, an object from or table, else and missing", err)
	}
	c, err := f.column(r.Column)
	if err != nil {
		return nil, err
	}
	starts, err := f.bands(c, r)
	if err != nil {
		return nil, err
	}
	keys := slices.Sorted(maps.Keys(starts))
	for _, key := range keys {
		if starts[key] == nil {
			name := strconv.FormatFloat(c.value(key), 'f', -1, 64)
			if len(c.Values) > 0 {
				name = c.Values[key-1]
			}
			return nil, fmt.Errorf(`nothing applies to %s %.80s; add it, or "else"`, c.Name, name)
		}
	}
	keys = slices.CompactFunc(keys, func(a, b uint64) bool { return same(starts[a], starts[b]) })
	return bisect(c, keys, starts), nil
}

// bands returns the subtree that applies from each key up to the next, or nil for a gap.
func (f *file) bands(c *column, r rule) (map[uint64]*node, error) {
	entries := r.From
	switch {
	case len(r.From) == 0 == (len(r.Table) == 0):
		return nil, fmt.Errorf(`a rule for %s needs either "from" or "table"`, c.Name)
	case c.Optional != (r.Missing != nil):
		return nil, fmt.Errorf(`a rule has "missing" exactly if its column %s is "optional"`, c.Name)
	case len(r.Table) > 0:
		entries = r.Table
	case len(c.Values) > 0:
		return nil, fmt.Errorf(`the values of %s have no order; use "table"`, c.Name)
	}
	starts := make(map[uint64]*node)
	for _, text := range slices.Sorted(maps.Keys(entries)) {
		key, err := c.key(text)
		if err != nil {
			return nil, err
		} else if starts[key] != nil {
			return nil, fmt.Errorf("%s %.80s is listed twice", c.Name, text)
		}
		if starts[key], err = f.tree(entries[text]); err != nil {
			return nil, fmt.Errorf("%s %.80s: %w", c.Name, text, err)
		}
	}
	other, err := f.tree(r.Else)
	if err != nil {
		return nil, fmt.Errorf("any other %s: %w", c.Name, err)
	}
	for _, key := range slices.Collect(maps.Keys(starts)) {
		if len(r.Table) > 0 && key < c.Last() {
			starts[key+1] = cmp.Or(starts[key+1], other)
		}
	}
	starts[1] = cmp.Or(starts[1], other)
	if other != nil && !slices.Contains(slices.Collect(maps.Values(starts)), other) {
		f.warnf(`no value of %s is left for an "else"; check its bands, or remove it`, c.Name)
	}

	if c.Optional {
		if starts[0], err = f.tree(r.Missing); err != nil {
			return nil, fmt.Errorf("missing %s: %w", c.Name, err)
		}
	}
	return starts, nil
}

// bisect returns a balanced tree of the bands that start at some ascending keys.
func bisect(c *column, keys []uint64, starts map[uint64]*node) *node {
	mid := len(keys) / 2
	if mid == 0 {
		return starts[keys[0]]
	}
	return branch(c, forest.Set{keys[mid] - 1}, bisect(c, keys[:mid], starts),
		bisect(c, keys[mid:], starts))
}
