package calc

import (
	"slices"
	"strconv"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/formula"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
)

// Answer adds a number to the answer, or a vector if the value has several elements. Clients show
// it with its error, which for a vector is the largest of any element. The value is decrypted or
// computed from the request. The unit may be empty.
func (b *Brain) Answer(name string, v Value, unit string) {
	checkName("the name of the answer", name)
	if unit != "" {
		checkName("the unit", unit)
	}
	checkOnClient(v)

	f := b.formula
	number := formula.Number{Name: name, Unit: unit, Node: v.node, Site: f.Here()}
	if slices.ContainsFunc(f.Numbers, number.Collides) || name == "label" || name == "text" {
		formula.Fail("the name " + strconv.Quote(name) + " is taken; choose another")
	}
	if len(f.Numbers) == numbersMax {
		formula.Fail("an answer has at most " + strconv.Itoa(numbersMax) + " numbers; Join some, and " +
			"answer them as one vector")
	}

	f.Numbers = append(f.Numbers, number)
	checkElements(f.Numbers)
}

func checkElements(numbers []formula.Number) {
	total := 0
	for _, n := range numbers {
		if n.IsVector() {
			total += n.Node.Length
		}
	}

	if total > elementsMax {
		formula.Fail("the vectors of the answer have " + strconv.Itoa(total) + " elements, and may " +
			"have " + strconv.Itoa(elementsMax) + " in all; answer a Slice")
	}
}

// Label gives the answer the label of the band in which a number lies. The arguments alternate
// between labels and the rising limits that separate them, and a limit belongs to the band above
// it:
//
//	b.Label(risk, "low", 10, "intermediate", 20, "high")
//
// An answer has one label. Clients mark it as open if the error could change it.
func (b *Brain) Label(v Value, bands ...any) {
	const example = `; alternate labels and rising limits, as in "low", 10, "high"`
	checkAnswerable(v, 1, "choose one with At, or use LabelSmallest or LabelLargest")
	if len(bands) < 3 || len(bands)%2 == 0 {
		formula.Fail("the bands must begin and end with a label" + example)
	}

	label := &formula.Label{Rule: formula.Bands, Node: v.node}
	for i := 0; i < len(bands); i += 2 {
		name, ok := bands[i].(string)
		if !ok {
			formula.Fail("a label is not a string" + example)
		}
		label.Names = append(label.Names, name)
	}

	for i := 1; i < len(bands); i += 2 {
		limit := formula.Numbers(bands[i])
		if len(limit) != 1 || !interval.Point(limit[0]).Finite() {
			formula.Fail("a limit is not a finite number" + example)
		}
		if i > 1 && limit[0] <= label.Limits[len(label.Limits)-1] {
			formula.Fail("the limit " + interval.Text(limit[0]) + " is not above the one before" + example)
		}
		label.Limits = append(label.Limits, limit[0])
	}
	b.setLabel(label)
}

// LabelSmallest gives the answer the label of the smallest element, and of equal ones the first.
// There is one label for each element, and they need not differ.
func (b *Brain) LabelSmallest(v Value, labels []string) {
	checkAnswerable(v, len(labels), "give one label for each element")
	b.setLabel(&formula.Label{Rule: formula.Smallest, Node: v.node, Names: slices.Clone(labels)})
}

// LabelLargest is like [Brain.LabelSmallest] for the largest element.
func (b *Brain) LabelLargest(v Value, labels []string) {
	checkAnswerable(v, len(labels), "give one label for each element")
	b.setLabel(&formula.Label{Rule: formula.Largest, Node: v.node, Names: slices.Clone(labels)})
}

func (b *Brain) setLabel(label *formula.Label) {
	if b.formula.Label != nil {
		formula.Fail("the answer already has a label; give further results as numbers with b.Answer")
	}

	distinct := make(map[string]bool)
	for _, name := range label.Names {
		checkName("a label", name)
		distinct[name] = true
	}
	if len(distinct) > labelsMax {
		formula.Fail("a Brain has at most " + strconv.Itoa(labelsMax) + " labels; merge some")
	}

	label.Site = b.formula.Here()
	b.formula.Label = label
}

func checkAnswerable(v Value, length int, fix string) {
	checkOnClient(v)
	if v.Len() != length {
		formula.Fail("this value has " + strconv.Itoa(v.Len()) + " elements instead of " +
			strconv.Itoa(length) + "; " + fix)
	}
}

func checkOnClient(v Value) {
	switch {
	case v.use().Place == formula.Encrypted:
		formula.Fail("this value is still encrypted; call Decrypt on it first")
	case v.node.Place == formula.Model:
		formula.Fail("this value is from a secret table; combine it with an encrypted one, and " +
			"decrypt that")
	}
}
