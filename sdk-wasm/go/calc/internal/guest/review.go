package guest

import (
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/formula"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
)

// A review has the findings about all variants of a function.
type review struct {
	warnings []string
	// clientOnly and ties have JSON objects.
	clientOnly, ties []string
}

// A clientPart is a number or a label that depends on no decrypted value.
type clientPart struct {
	// name is empty for the label.
	name string
	// subject names the part in a warning.
	subject string
	site    formula.Site
}

func reviewVariants(variants []*formula.Formula) *review {
	r := new(review)
	parts := make([][]clientPart, len(variants))
	labelRanges := make([]interval.Interval, len(variants))

	for variant, f := range variants {
		ranges := f.Ranges()
		parts[variant] = clientParts(f, ranges)
		r.addTies(variant, f.Ties(ranges))
		if f.Label != nil {
			labelRanges[variant] = ranges.At(f.Label.Node, 0)
		}
	}

	r.warnings = formula.Warnings(variants, labelRanges)
	r.addClientOnly(variants, parts)
	return r
}

func (r *review) addTies(variant int, ties []formula.Tie) {
	known := make(map[string]bool)
	for _, tie := range ties {
		text := object(
			"warning", quote(tie.Warning),
			"variant", strconv.Itoa(variant),
			"outputs", array(tie.Outputs, strconv.Itoa),
		)
		if !known[text] {
			known[text] = true
			r.ties = append(r.ties, text)
		}
	}
}

func clientParts(f *formula.Formula, ranges formula.Results) []clientPart {
	numbers, label := f.ClientOnly(ranges)

	var parts []clientPart
	for _, number := range numbers {
		parts = append(parts, clientPart{number.Name, subjectOf(number), number.Site})
	}
	if label {
		parts = append(parts, clientPart{subject: "the label", site: f.Label.Site})
	}
	return parts
}

func subjectOf(number formula.Uncovered) string {
	name := strconv.Quote(number.Name)
	switch {
	case number.Element >= 0:
		return "element " + strconv.Itoa(number.Element) + " of the vector " + name
	case number.IsVector():
		return "the vector " + name
	default:
		return "the number " + name
	}
}

// addClientOnly adds one entry for the parts that all variants have, and one for each variant that
// has more.
func (r *review) addClientOnly(variants []*formula.Formula, parts [][]clientPart) {
	inSome := func(part clientPart) bool {
		same := func(other clientPart) bool { return other.name == part.name }
		lacks := func(others []clientPart) bool { return !slices.ContainsFunc(others, same) }
		return slices.ContainsFunc(parts, lacks)
	}
	inAll := func(part clientPart) bool { return !inSome(part) }

	r.addEntry(slices.DeleteFunc(slices.Clone(parts[0]), inSome), nil, nil)
	for variant, f := range variants {
		own := slices.DeleteFunc(slices.Clone(parts[variant]), inAll)
		r.addEntry(own, f.PublicFields(), formula.Variant(variant))
	}
}

// addEntry records parts, and warns of each, for the values that some public fields have.
func (r *review) addEntry(
	parts []clientPart, fields []*formula.Field, valueOf func(*formula.Field) string,
) {
	if len(parts) == 0 {
		return
	}

	var members, pairs []string
	for _, field := range fields {
		value := valueOf(field)
		members = append(members, field.Name, quote(value))
		pairs = append(pairs, field.Name+"="+value)
	}

	var where string
	if len(pairs) > 0 {
		where = " for " + strings.Join(pairs, ",")
	}

	var numbers []string
	for _, part := range parts {
		if part.name != "" {
			numbers = append(numbers, part.name)
		}

		r.warnings = append(r.warnings, part.site.String()+": "+part.subject+" depends on no "+
			"decrypted value"+where+", so the client computes it alone and nothing attests it; to have "+
			"it attested, compute it between Encrypt and Decrypt")
	}

	r.clientOnly = append(r.clientOnly, object(
		"when", object(members...),
		"numbers", array(numbers, quote),
		"label", strconv.FormatBool(len(numbers) < len(parts)),
	))
}
