package client

import (
	"cmp"
	"context"
	"fmt"
	"math"
	goruntime "runtime"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/host/runtime"
)

// The budget of a table's row has little room, so it is calibrated on all the work that is padded,
// and on the dearest honest rows. Otherwise a table with many missing, refused or unusual values
// would raise the padding, which a node can see.

const (
	// A measurement ends after tableRuns runs, or earlier if they have used tableGas.
	tableRuns, tableGas = 256, 1 << 30
	// farNumber lies outside the usual range of most inputs, and has the most digits.
	farNumber = 123456789012.34567
	// calibrationError is the error of each score for which decoding is calibrated.
	calibrationError = 0x1p-10
)

// calibrateTable is [Brain.calibrate] for the runs that share an instance of p.guest.
func (b *Brain) calibrateTable(ctx context.Context, d *derived, args abi.Args, p *pace) error {
	rows, err := b.dearestRows(args)
	if err != nil {
		return err
	}

	var c calibration
	for _, row := range rows {
		p.Encode.cover(b.measureShared(ctx, p.guest, func(s *share) {
			enc := &encoded{derived: d, args: args}
			b.noteRequest(row.noted, enc)
			err := b.encodeOne(ctx, s, row.encoded, enc)
			c.note(nil, cmp.Or(err, enc.refused))
		}))
	}

	values, e := b.syntheticScores(args)
	p.Decode.cover(b.measureShared(ctx, p.guest, func(s *share) {
		enc := &encoded{derived: d, args: args, parsed: rows[0].encoded, plain: values}
		c.note(nil, s.replies(ctx, []*encoded{enc}, []scores{values}, e)[0].Err)
	}))
	return c.err(ctx)
}

// A dearRow has a request for the guest, and one for the notices. They can differ, because the
// guest may refuse a request with many notices before it has done all its work.
type dearRow struct{ encoded, noted *hostcall.Request }

// dearestRows returns ordinary rows, the first of them first, a row with a notice for every value,
// and one without values.
func (b *Brain) dearestRows(args abi.Args) ([]dearRow, error) {
	inputs := b.texts.Words("", b.manifest).Inputs
	doc, err := syntheticRequest(b.manifest, b.texts, args, numberedWords,
		func(name string) float64 { return numberOutside(inputs[name].Range) })
	if err != nil {
		return nil, fmt.Errorf("generate a synthetic request: %w", err)
	}
	far, err := b.requestForm().schema.Parse(doc)
	if err != nil {
		return nil, fmt.Errorf("%w: generate a synthetic request: %w", ErrRefused, err)
	}

	texts := []func(int) string{numberedWords}
	isText := func(f abi.Field) bool { return f.Type == abi.FieldText }
	if slices.ContainsFunc(b.manifest.Request, isText) {
		texts = append(texts, commonWords)
	}

	var rows []dearRow
	for _, text := range texts {
		ordinary, _, err := b.syntheticRequest(args, text)
		if err != nil {
			return nil, err
		}
		rows = append(rows, dearRow{ordinary, far})
	}

	empty, err := b.withoutOptional(far)
	return append(rows, dearRow{far, far}, dearRow{empty, empty}), err
}

// numberOutside returns a number that gets a notice, unless the range would refuse it.
func numberOutside(r about.Range) float64 {
	v := -farNumber
	if r.Min == nil {
		v = farNumber
	}

	if !r.Accepts(v) {
		return numberWithin(r)
	}
	return v
}

// withoutOptional returns a request without all values that the schema lets it leave out.
func (b *Brain) withoutOptional(req *hostcall.Request) (*hostcall.Request, error) {
	values := make([]hostcall.Value, len(b.manifest.Request))
	for i, f := range b.manifest.Request {
		v := hostcall.Value{Given: !f.Optional, Numbers: req.Numbers(f.Name)}
		v.Text, _ = req.Text(f.Name)
		if f.Type == abi.FieldNumbers {
			v.Numbers = slices.Repeat([]float64{math.NaN()}, len(v.Numbers))
		}
		values[i] = v
	}
	return b.requestForm().schema.Request(values)
}

// syntheticValues returns scores that take no shortcut in decode, as zeros can.
func (b *Brain) syntheticValues(args abi.Args) scores {
	values, n := make(scores), 0.0
	for _, o := range b.manifest.OutputsFor(args) {
		for range o.Length {
			n++
			values[o.Name] = append(values[o.Name], 0.25+0.5/n)
		}
	}

	if in, ok := b.manifest.DecodedInput(); ok {
		values[in.Name] = slices.Repeat([]float64{0.5}, in.Length)
	}
	return values
}

// syntheticScores returns such scores, and the evidence for which finding their precision takes
// longest.
func (b *Brain) syntheticScores(args abi.Args) (scores, evidence) {
	values, bounds := b.syntheticValues(args), make(map[string]float64)
	for _, o := range b.manifest.OutputsFor(args) {
		bounds[o.Name] = calibrationError
	}

	if b.sealed != nil {
		return values, evidence{rounding: bounds, recipe: b.recipe()}
	}
	return values, evidence{bounds: bounds, recipe: b.recipe()}
}

// measureShared returns the budget that each call of row adds to a series in one instance. It takes
// the mean of many calls, so that garbage collection counts.
func (b *Brain) measureShared(
	ctx context.Context, guest *runtime.Module, row func(*share),
) (l budget) {
	goruntime.LockOSThread()
	defer goruntime.UnlockOSThread()

	guest.Series(ctx, func(m *runtime.Module) {
		s := b.unlimitedShare(m)
		s.shared = true
		row(s) // it parses the recipe

		work, before, runs := b.client.conn.Effort(), s.charged, 0
		for ; runs < tableRuns && s.charged-before < tableGas; runs++ {
			row(s)
		}
		gas := s.charged - before
		l.Again = 2*work.Spent(gas)/time.Duration(runs) + tableRoom
		l.GasAgain = gasFactor*gas/uint64(runs) + gasFor(tableRoom)

		// The guest's heap has now grown to its size.
		work, before = b.client.conn.Effort(), s.charged
		for range runs {
			row(s)
		}
		l.Warm = 2 * work.Spent(s.charged-before) / time.Duration(runs)
	})
	return l
}
