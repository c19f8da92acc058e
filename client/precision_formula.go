package client

import (
	"context"
	"errors"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/stated"
)

// A Brain that declares its own error has one stated error against its exact formula. The plain
// result lies between the two: encryption moves the answer away from it, and the formula differs
// from it by the Brain's own error. Both distances are measured from the plain result and added, so
// that the decrypted values play no part, and so that it is known whether a rerun would help.

// The values of [Precision.Formula].
const (
	// FormulaBounded means that the bounds cover all scores within the error.
	FormulaBounded = "bounded"
	// FormulaSampled means that the Brain has a function whose bound rests on samples, which can miss
	// a narrow feature.
	FormulaSampled = "sampled"
	// FormulaSpotChecked means that the client has decoded the scores at some corners of the error.
	FormulaSpotChecked = "spot-checked"
)

// sampledNotice accompanies every answer with [FormulaSampled].
const sampledNotice = "the stated error is no guarantee: this Brain has a function whose bound " +
	"is only sampled"

// errorGasNotice warns of an answer whose Brain was stopped while it computed the error.
const errorGasNotice = "the error of this answer has no known bound: the Brain exceeded its gas " +
	"limit while computing it; if you trust it to need more, raise --guest-time"

// formulaPrecision is [share.precision] for a Brain whose errors are stated against its formula.
func (s *share) formulaPrecision(
	ctx context.Context, enc *encoded, e evidence, values scores, answer Answer,
) *Precision {
	m := s.brain.manifest
	outputs, decoder := m.OutputsFor(enc.args), s.decoder(ctx, enc, e)

	encryption := e.encryption(enc, values)
	whole := e.rounding
	if whole == nil {
		whole = stated.Whole(outputs, encryption)
	}

	// A sealed Brain and some receipts have no plain result, so their error is not split.
	var total, own stated.Spread
	if enc.plain == nil || e.rounding != nil {
		total = decoder.Spread(answer, values, whole)
		own = total
	} else if plain, err := decoder.Run(enc.plain); err != nil {
		total.Err = err
	} else {
		own = decoder.Spread(plain, enc.plain, stated.Own(outputs))
		if e.bounds != nil {
			total = own.Plus(decoder.Spread(plain, enc.plain, encryption))
		}

		// After a rerun the result is known to be honest, so the plain answer can settle a doubt.
		doubt := e.bounds == nil || total.Err != nil || answer.Label != "" && !total.Settled
		if e.rerun && doubt {
			total = own.Plus(stated.Between(plain, answer))
		}
	}

	p := s.brain.newPrecision(e, whole)
	p.Numbers = total.Numbers
	if answer.Label != "" {
		p.Label = labelState(e, own, total)
		p.Borderline = !own.Settled
	}

	switch {
	case errors.Is(total.Err, errGasLimit):
		enc.notices = append(enc.notices, errorGasNotice)
	case total.Err != nil && (p.Label != LabelOpen || m.Answer.Errors != ""):
		// Spot checks also fail where the label changes, which has its own warning.
		enc.notices = append(enc.notices, unboundedNotice)
	}
	if p.Formula == FormulaSampled {
		enc.notices = append(enc.notices, sampledNotice)
	}
	return p
}

// labelState returns [Precision.Label], given the spread of the Brain's own error and that of the
// whole error.
func labelState(e evidence, own, total stated.Spread) string {
	switch {
	case !own.Settled:
		return LabelOpen
	case !total.Settled && e.rerun:
		return LabelDiffers
	case !total.Settled:
		return LabelOpen
	case e.unchecked:
		return ""
	default:
		return LabelSettled
	}
}

// formulaOf returns [Precision.Formula] for a Brain.
func formulaOf(m *abi.Manifest, e evidence) string {
	switch {
	case !stated.AgainstFormula(m):
		return ""
	case m.Answer.Errors == abi.ErrorsSampled:
		return FormulaSampled
	case m.Answer.Errors == "" && e.recipe == nil:
		return FormulaSpotChecked
	default:
		return FormulaBounded
	}
}

// prepareEvidence adds what finding the precision needs to e. That is too slow for the budget of
// decode, and depends only on public data.
func (b *Brain) prepareEvidence(args abi.Args, e evidence) evidence {
	formula := stated.AgainstFormula(b.manifest)
	if e.bounds != nil && !e.rerun || e.rounding != nil || formula {
		e.recipe = b.recipe()
	}

	if formula && e.unchecked && b.manifest.Bootstraps() {
		e.bounds = b.toleranceBounds(args)
	}
	return e
}
