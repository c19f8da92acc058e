package inputs

import (
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// onTexts returns the formulas of a node that takes texts, or nil if it has none.
func (t *frontTracer) onTexts(n *onnx.Node, in []*symbols) *symbols {
	free := func(f *Formula) bool { return f.kind == formulaText && f.text == nil }
	for _, s := range in {
		if s == nil || slices.ContainsFunc(s.elements, free) {
			return nil
		}
	}

	switch {
	case n.Op == "OneHotEncoder" || n.Op == "LabelEncoder":
		return t.encode(n, in[0])
	case n.Op == "Equal" && in[0].texts() && in[1].texts():
		return t.each(func(x []*Formula) *Formula {
			column, ok := oneCategory(x)
			if !ok {
				return nil
			}
			return t.tabulate(column, func(category string) float64 {
				return float64(num.Bit(x[0].text(category) == x[1].text(category)))
			})
		}, in...)
	case n.Op == "Where" && !in[0].texts() && in[1].texts() && in[2].texts():
		return t.each(func(x []*Formula) *Formula {
			column, ok := oneCategory(x)
			if !ok {
				return nil
			}
			return t.tabulateText(column, func(category string) string {
				return x[1+num.Bit(x[0].code(category) == 0)].text(category)
			})
		}, in...)
	}

	return nil
}

// oneCategory returns the column on whose category all formulas depend, or -1 if they are constant.
func oneCategory(x []*Formula) (column int, ok bool) {
	column = -1
	for _, f := range x {
		if f.kind == formulaColumn || f.operands != nil ||
			min(f.column, column) >= 0 && f.column != column {
			return 0, false
		}
		column = max(column, f.column)
	}
	return column, true
}

// categoriesOf returns the categories of a column, or one that serves a constant.
func (t *frontTracer) categoriesOf(column int) []string {
	if column < 0 || len(t.columns[column].Values) == 0 {
		return []string{""}
	}
	t.work += len(t.columns[column].Values)
	return t.columns[column].Values
}

// tabulate returns the formula of a function of a column's category.
func (t *frontTracer) tabulate(column int, f func(category string) float64) *Formula {
	categories := t.categoriesOf(column)
	otherwise := f(categories[0])
	codes := make(map[string]float64)
	for _, category := range categories[1:] {
		if v := f(category); !num.Identical(v, otherwise) {
			codes[category] = v
		}
	}
	return t.coded(column, codes, otherwise)
}

// tabulateText is [frontTracer.tabulate] for a function that returns a text.
func (t *frontTracer) tabulateText(column int, f func(category string) string) *Formula {
	texts := make(map[string]string)
	for _, category := range t.categoriesOf(column) {
		texts[category] = f(category)
	}
	return &Formula{kind: formulaText, column: column, text: func(category string) string {
		if column < 0 {
			category = ""
		}
		return texts[category]
	}}
}

// rejects reports whether an encoder fails on a value that it does not know.
func rejects(n *onnx.Node) bool { return n.Int("zeros", 1) == 0 || n.Int("strict", 0) == 1 }

// encode traces a OneHotEncoder or a LabelEncoder. A value that the encoder rejects yields
// infinity, which clients refuse.
func (t *frontTracer) encode(n *onnx.Node, in *symbols) *symbols {
	keys := n.Tensor("keys")
	if keys == nil || (keys.Texts != nil) != in.texts() {
		return nil
	}

	out := &symbols{shape: in.shape}
	if n.Op == "OneHotEncoder" {
		out.shape = append(slices.Clone(in.shape), len(keys.Texts)+len(keys.Values))
	}
	if num.Width(out.shape) > symbolsMax {
		return nil
	}

	for _, x := range in.elements {
		switch {
		case t.exhausted():
			return nil
		case in.texts():
			out.elements = append(out.elements, t.encodeText(n, x)...)
		case n.Op == "LabelEncoder" && n.Tensor("values").Texts != nil:
			return nil
		default:
			out.elements = append(out.elements, t.encodeNumber(n, x)...)
		}
	}

	return out
}

func (t *frontTracer) encodeText(n *onnx.Node, x *Formula) []*Formula {
	keys := n.Tensor("keys").Texts
	index := make(map[string]int, len(keys))
	for i, key := range keys {
		index[key] = i
	}

	t.work += len(keys)
	if n.Op == "OneHotEncoder" {
		return t.oneHot(n, x, index, len(keys))
	}

	values := n.Tensor("values")
	otherwise := n.Tensor("default")
	if values.Texts != nil {
		return []*Formula{t.tabulateText(x.column, func(category string) string {
			if at, known := index[x.text(category)]; known {
				return values.Texts[at]
			}
			return otherwise.Texts[0]
		})}
	}

	return []*Formula{t.tabulate(x.column, func(category string) float64 {
		if at, known := index[x.text(category)]; known {
			return values.Values[at]
		}
		return otherwise.Values[0]
	})}
}

// oneHot returns a formula for each key. It takes one pass over the categories, of which there may
// be thousands.
func (t *frontTracer) oneHot(n *onnx.Node, x *Formula, index map[string]int, keys int) []*Formula {
	codes := make([]map[string]float64, keys)
	for i := range codes {
		codes[i] = make(map[string]float64)
	}

	for _, category := range t.categoriesOf(x.column) {
		if at, known := index[x.text(category)]; known {
			codes[at][category] = 1
		} else if rejects(n) {
			codes[0][category] = math.Inf(1)
		}
	}

	out := make([]*Formula, keys)
	for i := range out {
		out[i] = t.coded(x.column, codes[i], 0)
		if x.column < 0 {
			out[i] = t.Constant(codes[i][""])
		}
	}

	return out
}

func (t *frontTracer) encodeNumber(n *onnx.Node, x *Formula) []*Formula {
	keys := n.Tensor("keys").Values
	if n.Op == "OneHotEncoder" && x.op != recipe.OpTrunc {
		x = t.apply(recipe.OpTrunc, x)
	}

	source := x
	if x.op == recipe.OpTrunc {
		source = x.operands[0]
	}
	if source.kind == formulaColumn {
		t.codes[source.column] = append(t.codes[source.column], keys...)
	}

	invalid := t.Constant(math.Inf(1))
	absent := t.apply(recipe.OpMissing, x)
	if n.Op == "LabelEncoder" {
		otherwise := t.Constant(n.Tensor("default").Values[0])
		if rejects(n) {
			otherwise = invalid
		}

		known := otherwise
		without := otherwise
		for i, key := range keys {
			if value := t.Constant(n.Tensor("values").Values[i]); math.IsNaN(key) {
				without = value
			} else {
				known = t.apply(recipe.OpIf, t.matches(n, x, key), value, known)
			}
		}

		return []*Formula{t.apply(recipe.OpIf, absent, without, known)}
	}

	out := make([]*Formula, len(keys))
	for i, key := range keys {
		out[i] = t.matches(n, x, key)
	}

	if len(out) == 0 {
		return nil
	}

	known := t.chain(recipe.OpMax)(out)
	for i := range out {
		if rejects(n) {
			out[i] = t.apply(recipe.OpIf, known, out[i], invalid)
		} else if source.kind == formulaColumn { // A missing value is one more unknown category.
			out[i] = t.apply(recipe.OpIf, absent, t.Constant(0), out[i])
		}
	}

	return out
}
