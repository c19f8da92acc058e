package pmml

import (
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/additive"
)

const (
	// workMax bounds the steps of all evaluations, which take some seconds.
	workMax = 1 << 27
	// passesMax bounds how often the terms are tabulated again for newly found categories.
	passesMax = 8
)

// An expression is a function of some inputs.
type expression struct {
	// inputs are in the order of their fields.
	inputs   []*input
	evaluate func(*evaluation) value
}

func constant(v value) *expression {
	return &expression{evaluate: func(*evaluation) value { return v }}
}

// combine returns an expression that evaluates some others.
func combine(evaluate func(*evaluation) value, operands ...*expression) *expression {
	var inputs []*input
	for _, x := range operands {
		inputs = append(inputs, x.inputs...)
	}
	slices.SortFunc(inputs, func(a, b *input) int { return a.index - b.index })

	return &expression{inputs: slices.Compact(inputs), evaluate: func(e *evaluation) value {
		if !e.proceeds() {
			return missing()
		}
		return evaluate(e)
	}}
}

// memoize returns an expression that evaluates x once in each evaluation.
func memoize(x *expression) *expression {
	var last *evaluation
	var result value
	return &expression{inputs: x.inputs, evaluate: func(e *evaluation) value {
		if last != e {
			result = x.evaluate(e)
			last = e
		}
		return result
	}}
}

// An evaluation computes an expression for all rows in a box, which has an interval of each field.
// It stops if it must divide the box, finds the model undefined, or refuses the file. Its values
// mean nothing from then on.
type evaluation struct {
	*tabulation

	// divided is set if the rows differ in the outcome of a test, which changes above cut in field.
	divided bool
	field   int
	cut     float64
	// undefined is set if the model has no result for the rows.
	undefined bool

	// reason is the code of a scorecard's attribute.
	reason string
}

// A tabulation finds the bands of one term.
type tabulation struct {
	*reader

	term summand
	box  []additive.Interval
	// found is set if an input has a new category.
	found  bool
	leaves int
}

// proceeds counts a step, and reports whether the evaluation is still running.
func (e *evaluation) proceeds() bool {
	e.work++
	if e.work > workMax {
		e.refuse("the model has too many bands or categories; merge some")
	}
	return !e.divided && !e.undefined && e.err == nil
}

// divide stops the evaluation, so that it is repeated for both sides of a cut.
func (e *evaluation) divide(field int, cut float64) value {
	if e.proceeds() {
		e.divided, e.field, e.cut = true, field, cut
	}
	return missing()
}

// undefine stops the evaluation, because the model has no result.
func (e *evaluation) undefine() value {
	e.undefined = e.undefined || e.proceeds()
	return missing()
}

// refuse stops the import.
func (e *evaluation) refuse(format string, args ...any) value {
	if !e.divided && !e.undefined {
		e.term.source.failf("in %s, %s", e.term.name, fmt.Sprintf(format, args...))
	}
	return missing()
}

// defined returns v, and stops the evaluation if v is missing.
func (e *evaluation) defined(v value) value {
	if v.missing {
		return e.undefine()
	}
	return v
}

// read returns the value of an input, before any treatment.
func (e *evaluation) read(in *input) value {
	f, band := &e.model.Fields[in.index], e.box[in.index]
	switch {
	case band.High == additive.Missing:
		return missing()
	case band.Low == additive.Missing:
		return e.divide(in.index, additive.Missing)
	case f.Categories == nil && in.dataType == "float":
		return e.cast(e.variable(in.index), in.dataType)
	case f.Categories == nil:
		return e.variable(in.index)
	case band.Low < band.High:
		return e.divide(in.index, math.Floor((band.Low+band.High)/2))
	case band.Low == additive.Other:
		return value{isText: true, unlisted: in}
	default:
		return text(f.Categories[int(band.Low)-1])
	}
}

// tabulate gives the model its fields, and a term for the summands of each set of inputs.
//
// An expression is evaluated on a box that holds all rows. If one of its tests has different
// outcomes within the box, the box is divided where the outcome changes, and the expression is
// evaluated on both parts. In a box without such a test, the value is a constant plus lines or
// curves, and becomes a leaf. Thresholds are thus found to the last bit, also behind treatments and
// derived fields.
//
// A category that the dictionary omits is found when an unlisted value is compared with it. All
// terms are then tabulated again.
func (r *reader) tabulate() {
	m := r.model
	terms := r.terms()

	for range passesMax {
		m.Fields, m.Terms = make([]additive.Field, len(r.inputs)), nil
		for _, in := range r.inputs {
			m.Fields[in.index] = in.field()
		}

		t := &tabulation{reader: r}
		for _, term := range terms {
			t.term = term
			m.Terms = append(m.Terms, additive.Term{
				Name: term.name, Score: term.score, Baseline: term.baseline, Root: t.tree(),
			})
		}
		if !t.found {
			return
		}
	}
	r.root.failf("the model's categories cannot be determined; list them in the DataDictionary")
}

// terms joins the summands of a regression that have the same score and inputs, so that all levels
// of a factor form one table, and all powers of a number one curve.
func (r *reader) terms() []summand {
	if r.model.Reasons != nil {
		return r.summands
	}

	var keys []string
	groups := make(map[string][]summand)
	for _, s := range r.summands {
		key := fmt.Sprint(s.score, s.inputs)
		if groups[key] == nil {
			keys = append(keys, key)
		}
		groups[key] = append(groups[key], s)
	}

	var terms []summand
	for _, key := range keys {
		group := groups[key]
		term := group[0]
		term.expression = combine(func(e *evaluation) value {
			sum := number(0)
			for i := 0; i < len(group) && e.proceeds(); i++ {
				sum = e.add(sum, group[i].evaluate(e))
			}
			return sum
		}, term.expression)
		terms = append(terms, term)
	}
	return terms
}

// growBox adds an interval for each field that has none yet.
func (t *tabulation) growBox() {
	for len(t.box) < len(t.model.Fields) {
		f := &t.model.Fields[len(t.box)]
		all, _ := f.Within(additive.All())
		if f.Formula != nil {
			all = additive.Numbers()
		}
		t.box = append(t.box, all)
	}
}

// tree returns the term's tree for the rows in the box.
func (t *tabulation) tree() *additive.Node {
	t.growBox()
	e := &evaluation{tabulation: t}

	// An invalid input makes the result invalid even where the term does not need its value.
	for _, in := range t.term.inputs {
		t.fields[in.name].evaluate(e)
	}
	v := e.defined(e.numeric(t.term.evaluate(e)))

	if !e.divided {
		t.leaves++
		if t.leaves > additive.LeavesMax {
			e.refuse("the model has more than %d bands; merge some", additive.LeavesMax)
		}
	}
	switch {
	case t.err != nil || e.undefined:
		return nil
	case !e.divided:
		return v.leaf(e.reason)
	}

	outer := t.box[e.field]
	children := make([]*additive.Node, 2)
	for i, side := range []additive.Interval{
		{Low: outer.Low, High: e.cut}, {Low: additive.Above(e.cut), High: outer.High},
	} {
		t.box[e.field], _ = t.model.Fields[e.field].Within(side)
		children[i] = t.tree()
	}
	t.box[e.field] = outer
	return additive.Branch(e.field, []float64{e.cut}, children)
}
