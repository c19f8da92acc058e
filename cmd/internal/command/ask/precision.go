package ask

import (
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
)

// numbersShownMax is how many numbers of an answer have their precision printed. With more, the
// line is about the scores.
const numbersShownMax = 3

// precisionLine says how far an answer can be from the plain result, if that is known.
func precisionLine(words about.Words, r *client.Result) string {
	p := r.Precision
	if p == nil {
		return ""
	}

	scores := "each score is within " + roundUp(p.Scores)
	text := scores
	if n := len(p.Numbers); n > 0 && n <= numbersShownMax {
		var parts []string
		for _, name := range slices.Sorted(maps.Keys(p.Numbers)) {
			_, unit := words.Quantity(name)
			parts = append(parts,
				display.Plain(strings.TrimSpace(name+" is within "+roundUp(p.Numbers[name])+" "+unit)))
		}
		text = strings.Join(parts, " and ")
	}

	const sampled = " of the plain result; in spot checks at that bound, "
	settles := "; that settles the label"
	switch {
	case p.Sampled && text != scores:
		text = scores + sampled + text
		settles = " and the label is the same"
	case p.Sampled && p.Label == client.LabelSettled:
		text = scores + sampled
		settles = "the label is the same"
	default:
		text += " of the plain result"
	}

	verified := r.Attestation.State == client.AttestationVerified
	if verified {
		text = "whatever the node did, " + text
	}

	if note := p.LabelNotice(); note != "" {
		text += "; " + note
	} else if verified && p.Label == client.LabelSettled {
		text += settles
	}
	return "  " + text + "\n"
}

// roundUp formats a bound with two significant digits and no exponent. It never understates it.
func roundUp(bound float64) string {
	if bound == 0 {
		return "0"
	}

	exponent := int(math.Floor(math.Log10(bound))) - 1
	digits := math.Ceil(bound / math.Pow10(exponent))
	text := strconv.FormatFloat(digits*math.Pow10(exponent), 'f', max(0, -exponent), 64)
	if exponent < 0 {
		text = strings.TrimRight(strings.TrimRight(text, "0"), ".")
	}
	return text
}
