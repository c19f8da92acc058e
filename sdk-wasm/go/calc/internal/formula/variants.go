package formula

import (
	"slices"
	"strconv"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
)

// variantsMax is the most combinations of public arguments, since each needs an output of its own
// in the manifest.
const variantsMax = 16

// Variant returns a function that supplies the values of the public fields, in the order of their
// declaration, for the combination with that number. The first field varies fastest.
func Variant(number int) func(*Field) string {
	return func(field *Field) string {
		value := field.Values[number%len(field.Values)]
		number /= len(field.Values)
		return value
	}
}

// Variants returns the formula for each combination of public arguments. It fails unless they fit
// one manifest, and every field and every line has an effect in some of them.
func Variants(trace func(public func(*Field) string) *Formula) []*Formula {
	first := trace(Variant(0))

	count := 1
	for _, field := range first.PublicFields() {
		if count *= len(field.Values); count > variantsMax {
			FailAt(field.Site, "the public fields have more than "+strconv.Itoa(variantsMax)+
				" combinations; use b.Category for some")
		}
	}

	variants := []*Formula{first}
	for number := 1; number < count; number++ {
		f := trace(Variant(number))
		f.checkLike(first)
		first.checkLike(f)
		variants = append(variants, f)
	}

	checkUsed(variants)
	return variants
}

// PublicFields returns the public fields, in order.
func (f *Formula) PublicFields() []*Field {
	return slices.DeleteFunc(slices.Clone(f.Fields), func(field *Field) bool { return !field.Public })
}

// checkLike fails if f declares anything that other does not.
func (f *Formula) checkLike(other *Formula) {
	const fix = " differs between the values of a public field; declare it outside the branch"

	if f.Name != other.Name || f.Version != other.Version || f.IntendedUse != other.IntendedUse ||
		f.LimitsOfUse != other.LimitsOfUse {
		FailAt(f.Site, "the description"+fix)
	}

	for i, field := range f.Fields {
		if i >= len(other.Fields) || !field.SameDeclaration(other.Fields[i]) {
			FailAt(field.Site, "the field "+strconv.Quote(field.Name)+fix)
		}
	}

	for _, number := range f.Numbers {
		same := func(n Number) bool {
			return n.Name == number.Name && n.Unit == number.Unit && n.Node.Length == number.Node.Length
		}
		if !slices.ContainsFunc(other.Numbers, same) {
			FailAt(number.Site, "the answer "+strconv.Quote(number.Name)+fix)
		}
	}

	if f.Label != nil && other.Label == nil {
		FailAt(f.Label.Site, "the label"+fix)
	}
}

// checkUsed fails for a field without an effect, and for a line none of whose results has one. Such
// a line is usually a call like x.Min(4), whose author expected it to change x.
func checkUsed(variants []*Formula) {
	var used, unused []*Node
	for _, f := range variants {
		required := f.Select(func(n *Node) bool { return n.Op == Require })
		reached := make([]bool, len(f.Nodes))
		for _, n := range f.Reach(append(f.Answers(), required...), nil) {
			reached[n.ID] = true
		}

		used = append(used, f.Select(func(n *Node) bool { return reached[n.ID] })...)
		unused = append(unused, f.Select(func(n *Node) bool {
			return !reached[n.ID] && n.Op != Literal && n.Op != Input
		})...)
	}

	// The last of them is the one that was dropped, and the others only lead to it.
	if unused != nil {
		lines, usedLines := make(lineCache), make(map[string]bool)
		for _, n := range used {
			usedLines[lines.of(n.Site)] = true
		}

		for _, n := range slices.Backward(unused) {
			if !usedLines[lines.of(n.Site)] {
				FailAt(n.Site, "this result is never used; an operation returns a new value, so assign it "+
					"and use that, or remove the line")
			}
		}
	}

	checkFieldsUsed(variants[0].Fields, used)
	checkTablesUsed(variants[0].Tables, used)
}

// A lineCache has the lines of call stacks. Finding one is slow, and a loop repeats the same stack.
type lineCache map[[framesMax]uintptr]string

func (c lineCache) of(site Site) string {
	var stack [framesMax]uintptr
	copy(stack[:], site)

	if _, known := c[stack]; !known {
		c[stack] = site.String()
	}
	return c[stack]
}

func checkFieldsUsed(fields []*Field, used []*Node) {
	read := make(map[string]bool)
	for _, n := range used {
		if n.Field != nil {
			read[n.Field.Name] = true
		}
	}

	for _, field := range fields {
		if !field.Public && !read[field.Name] {
			FailAt(field.Site, "the answer does not depend on "+strconv.Quote(field.Name)+
				"; use the field, or remove it")
		}
	}
}

// checkTablesUsed fails for a secret table without an effect, which would seal the Brain for
// nothing. A public one may serve only for its names.
func checkTablesUsed(tables []*Table, used []*Node) {
	secrets := make(map[*Node]bool)
	for _, n := range used {
		if n.Secret {
			secrets[n] = true
		}
	}

	isUsed := func(n *Node) bool { return secrets[n] }
	for _, t := range tables {
		if t.Secret && !slices.ContainsFunc(t.Rows, isUsed) {
			FailAt(t.Site, "the answer does not depend on "+t.File+"; use the table, or remove it")
		}
	}
}

// Warnings describes the limits of a label that no request can cross in any variant. Such a limit
// is usually in the wrong unit, like 36 for a share of 0.36. labelRanges has the range of the
// label's value in each variant.
func Warnings(variants []*Formula, labelRanges []interval.Interval) []string {
	var warnings []string
	for _, label := range labelsOf(variants, labelRanges) {
		for _, limit := range label.Limits {
			if limit <= label.reach.Low || limit > label.reach.High {
				warnings = append(warnings, label.Site.String()+": the value is always "+label.reach.String()+
					", so it never crosses the limit "+interval.Text(limit))
			}
		}
	}
	return warnings
}

// A reachedLabel is a line that gives a label, with the range of its value in all variants.
type reachedLabel struct {
	*Label

	reach interval.Interval
}

func labelsOf(variants []*Formula, labelRanges []interval.Interval) []reachedLabel {
	var labels []reachedLabel
	for variant, f := range variants {
		if f.Label == nil || f.Label.Rule != Bands {
			continue
		}

		reach := labelRanges[variant]
		same := func(l reachedLabel) bool { return slices.Equal(l.Limits, f.Label.Limits) }
		if i := slices.IndexFunc(labels, same); i >= 0 {
			labels[i].reach = labels[i].reach.Hull(reach)
		} else {
			labels = append(labels, reachedLabel{f.Label, reach})
		}
	}
	return labels
}
