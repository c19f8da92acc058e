package rows

import (
	"maps"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// whole is the name of a column that has whole requests.
const whole = "request"

// place is where the cells of a column go: a field, a key of a field, an element of an array (see
// [elementPlace]), or, if there is no field, the whole request.
type place struct{ field, key string }

// String returns the name of the place, as it can stand above a column.
func (p place) String() string {
	switch {
	case p.field == "":
		return whole
	case p.key != "":
		return p.key
	}
	return p.field
}

// names finds the place that a column's name means.
type names struct {
	exact, alike map[string]place
	// unclear are names that several places would have if case and marks do not count.
	unclear map[string]bool
	// arrays has the names of the fields that are arrays.
	arrays map[string]bool
}

func newNames(m *abi.Manifest, texts *about.Section) *names {
	n := &names{
		exact: make(map[string]place), alike: make(map[string]place), unclear: make(map[string]bool),
		arrays: make(map[string]bool),
	}
	if _, taken := m.Field(whole); !taken {
		n.add(whole, place{})
	}
	for _, f := range m.Request {
		if f.Type != abi.FieldNumbers {
			n.add(f.Name, place{field: f.Name})
		}
		if f.Type == abi.FieldArray {
			n.arrays[f.Name] = true
		}
	}
	for _, f := range m.Request {
		for _, value := range slices.Sorted(maps.Keys(f.Keys)) {
			for _, key := range f.Keys[value] {
				n.add(key, place{f.Name, key})
				n.add(f.Name+"."+key, place{f.Name, key})
			}
		}
	}
	if texts == nil {
		return n
	}
	own := maps.Clone(n.alike)
	for _, tag := range slices.Sorted(maps.Keys(texts.Languages)) {
		for name, in := range texts.Languages[tag].Inputs {
			to, ok := n.exact[name]
			unit := "(" + in.Unit + ")"
			for _, text := range []string{in.Label, name + unit, in.Label + unit} {
				if _, taken := own[ingest.FoldColumn(text)]; ok && !taken && in.Label != "" {
					n.add(text, to)
				}
			}
		}
	}
	return n
}

func (n *names) add(name string, to place) {
	if _, taken := n.exact[name]; !taken {
		n.exact[name] = to
	}
	key := ingest.FoldColumn(name)
	if other, taken := n.alike[key]; taken && other != to {
		n.unclear[key] = true
	}
	n.alike[key] = to
}

// find returns the place that a name means.
func (n *names) find(name string) (place, bool) {
	name = strings.TrimPrefix(strings.TrimSpace(name), whole+".")
	p, ok := n.findInput(name)
	if _, exact := n.exact[name]; exact || len(n.arrays) == 0 {
		return p, ok
	}

	// Beside an array x and an input x1, X1 means the input and x_1 the element.
	if numbered, is := splitNumber(name); is && (numbered.marked || !ok) {
		if array, known := n.findInput(numbered.stem); known && array.key == "" && n.arrays[array.field] {
			return elementPlace(array.field, numbered.number), true
		}
	}
	return p, ok
}

// findInput is like find, but knows no elements of arrays.
func (n *names) findInput(name string) (place, bool) {
	if p, ok := n.exact[name]; ok {
		return p, true
	}
	key := ingest.FoldColumn(name)
	p, ok := n.alike[key]
	return p, ok && !n.unclear[key]
}

// Label returns the label of a Brain's answers that a text means: case and spaces do not count, and
// people's names for labels do. A Brain without labels takes every text.
func Label(text string, m *abi.Manifest, texts *about.Section) (string, bool) {
	if len(m.Answer.Labels) == 0 {
		return strings.TrimSpace(text), true
	}
	label, ok := match(text, m.Answer.Labels, func(label string) []string {
		return said(texts, func(t about.Text) string { return t.Labels[label] })
	})
	if !ok {
		label, ok, _ = matchNumber(ingest.Cell{Text: text}, '.', m.Answer.Labels)
	}
	return label, ok
}

// said collects what each language says of something.
func said(texts *about.Section, get func(about.Text) string) (out []string) {
	if texts == nil {
		return nil
	}
	for _, text := range texts.Languages {
		if s := get(text); s != "" {
			out = append(out, s)
		}
	}
	return out
}
