package importer

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/draft"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/judge"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/report"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
)

// relaxationsMax bounds how often [Format.advise] loosens the limits.
const relaxationsMax = 5

// sealedAdvice is for a sealed model that misses the limits by far, or is too large to try again.
const sealedAdvice = "a sealed network must hold for all requests within the columns' ranges, so " +
	"use one hidden layer and take the logarithm of skewed columns" + spec.OrPublic

// advise turns a miss of the limits into a refusal whose advice works. Looser limits can lead the
// search to a cheaper Brain that misses them too, so it imports the model with every flag that it
// recommends. With bootstrapping there is no search, so the report shows which limits hold.
// final is the result of [finalReport].
func (f Format) advise(
	ctx context.Context, o spec.Options, missed *judge.LimitError, final *report.Report,
) error {
	progress := o.Progress
	o.Explain = nil
	o.Price = nil
	o.Retry = true
	o.Progress = func(text string) { progress("the limits are missed; trying other flags: " + text) }
	try := missed.Try
	if o.RoundCuts != 0 && final != nil && final.Sealed.Moved > 0 {
		return spec.Problem{
			What: "with rounded thresholds, " + missed.What,
			Try: "raise or omit --round-cuts, bin the columns before training, or accept that with " +
				accepting(o, final).LimitFlags(o),
		}
	}

	if o.Sealed {
		missed.What = "as a sealed Brain, " + missed.What
		if missed.Share < judge.AnotherModel || missed.Slow {
			return spec.Problem{What: missed.What, Try: sealedAdvice}
		}

		finer := o
		finer.AnswerBits = abi.AnswerBitsMax
		if o.AnswerBits < finer.AnswerBits {
			if _, err := f.attempt(ctx, finer); err == nil {
				return spec.Problem{What: missed.What, Try: fmt.Sprint("use --answer-bits ", finer.AnswerBits)}
			}
		}
	}

	if free, flags := unforced(o); flags != "" {
		if _, err := f.attempt(ctx, free); err == nil {
			try = append(try, "omit "+flags)
		}
	}

	looser := o
	next := missed
	for range relaxationsMax {
		if final != nil {
			try = append(try, "accept that with "+accepting(looser, final).LimitFlags(o))
			break
		}
		if next.Agree != nil {
			looser.Agree = min(looser.Agree, *next.Agree)
		}

		looser.MaxError = max(looser.MaxError, next.MaxError)
		d, err := f.attempt(ctx, looser)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err == nil {
			try = append(try, "accept that with "+looser.LimitFlags(o))
			break
		}

		if !errors.As(err, &next) {
			return fmt.Errorf("%s; with looser limits: %w", missed.What, err)
		}

		final = finalReport(d, looser)
	}

	if try == nil {
		try = []string{"provide more rows, or train a smaller model"}
	}
	return spec.Problem{What: missed.What, Try: strings.Join(try, ", or ")}
}

// finalReport returns the report of a draft that has missed the limits, if other limits would lead
// to the same Brain. Otherwise it returns nil, as it does without a draft.
func finalReport(d *draft.Draft, o spec.Options) *report.Report {
	if d == nil || !o.Bootstrap && o.RoundCuts == 0 {
		return nil
	}
	return d.Report
}

// accepting returns the options with limits that both the held-out rows and all rows meet.
func accepting(o spec.Options, r *report.Report) spec.Options {
	numbers := max(r.Same.NumberExcess(), r.All.NumberExcess()) > 1
	for _, a := range []judge.Agreement{r.Same, r.All} {
		// MaxError replaces the limits of all numbers, including those that hold.
		met := a.Refusal(0)
		if numbers {
			o.MaxError = max(o.MaxError, met.MaxError)
		}
		if met.Agree != nil {
			o.Agree = min(o.Agree, *met.Agree)
		}
	}
	return o
}

// unforced returns the options without those that can cost accuracy, and their flags.
func unforced(o spec.Options) (spec.Options, string) {
	var flags []string
	if o.Edges == spec.EdgesData && !o.Sealed {
		o.Edges, flags = "", append(flags, "--edges")
	}
	if o.Degree != 0 {
		o.Degree, flags = 0, append(flags, "--degree")
	}
	if o.Params != "" && !o.Bootstrap {
		o.Params, flags = "", append(flags, "--params")
	}

	return o, strings.Join(flags, " and ")
}
