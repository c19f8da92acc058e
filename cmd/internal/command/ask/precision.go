package ask

import (
	"maps"
	"slices"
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
	if p.Formula != "" {
		return formulaLine(r)
	}

	scores := "each score is within " + display.Bound(p.Scores)
	text := scores
	if n := len(p.Numbers); n > 0 && n <= numbersShownMax {
		var parts []string
		for _, name := range slices.Sorted(maps.Keys(p.Numbers)) {
			_, unit := words.Quantity(name)
			parts = append(parts,
				display.Plain(strings.TrimSpace(name+" is within "+display.Bound(p.Numbers[name])+" "+unit)))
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

// formulaLine says what the errors in the answer of a Brain with an exact formula cover.
func formulaLine(r *client.Result) string {
	p := r.Precision
	text := "each score is within " + display.Bound(p.Scores) + " of the exact formula"

	// Scores may be scaled, so their bound would seem to contradict the errors in the answer.
	if len(p.Numbers) > 0 && p.Formula != client.FormulaSpotChecked {
		text = "the stated error covers the difference from the exact formula"
	}
	if p.Formula == client.FormulaSampled {
		text += " at the sampled points"
	}

	switch r.Attestation.State {
	case client.AttestationVerified:
		text = "whatever the node did, " + text
	case client.AttestationRerun:
	default:
		text = "if the node was honest, " + text
	}

	switch {
	case p.Label == client.LabelSettled && p.Formula == client.FormulaSampled:
		text += ", where the label is the same"
	case p.Label == client.LabelSettled && p.Sampled:
		text += "; the label is the same at the points that were tried"
	case p.Label == client.LabelSettled:
		text += "; that settles the label"
	case p.LabelNotice() != "":
		text += "\n  warning: " + p.LabelNotice()
	}
	return "  " + text + "\n" + spotCheckLine(p)
}

// spotCheckLine warns that the errors of the numbers are estimates. A sampled bound has a notice
// instead.
func spotCheckLine(p *client.Precision) string {
	if p == nil || !p.Sampled || p.Formula == client.FormulaSampled || len(p.Numbers) == 0 {
		return ""
	}
	return "  the error is estimated from spot checks at the bound of the scores\n"
}
