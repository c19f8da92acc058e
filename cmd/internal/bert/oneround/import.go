// Package oneround imports a small BERT classifier as a Brain that a node evaluates entirely under
// encryption, with bootstrapping.
//
// [Import] runs the model on sample texts to find the range of every nonlinear function, replaces
// each with a Chebyshev series, and records the circuit as steps for the guest of package bert. It
// then compares the Brain's clear twin with the model on other texts. The circuit of a sealed Brain
// also computes a range flag, because its clients have no twin.
package oneround

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/language/convert"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/atomicfile"
)

const (
	// TokensMax bounds the tokens of a text, including the two that surround it.
	TokensMax = 64
	// Alternative is the advice for a model that cannot answer in one round.
	Alternative = "import it as a language model, without --one-round and --data"
)

// Options configure [Import].
type Options struct {
	// Name is the Brain's name, and Out the directory for NAME.wasm and NAME.model.
	Name, Out string
	// Version is the author's name for this model. If it is empty, it is 1.0.0.
	Version string
	// Summary, Source, Commit and Licence are recorded in the manifest if they are known.
	Summary, Source, Commit, Licence string
	// BaseSource, BaseCommit and BaseLicence describe Base. A sealed Brain records them instead of
	// Source, Commit and Licence, which would identify the secret model.
	BaseSource, BaseCommit, BaseLicence string
	// Data is a table of typical texts. Encoding and Sheet are those of package ingest.
	Data, Encoding, Sheet string
	// Column and Label name the columns of texts and expected labels, unless they have usual names.
	Column, Label string
	// Agree is the fraction of the answered texts that must keep their label.
	Agree float64
	// MaxError bounds the error of a probability in 95 % of them. The default is 0.05.
	MaxError float64
	// Sealed keeps the weights and ranges out of the module. Base is then the directory of the public
	// model whose embeddings the classifier must have; if it is empty, its own are published.
	Sealed bool
	Base   string
	// Progress receives a description of the current step. It must not be nil.
	Progress func(string)
	// Warn, if not nil, receives the warnings about the data before the long work begins. The report
	// repeats them.
	Warn func(string)
}

// Import builds a Brain from the model in dir, and writes its files only if it succeeds. The error
// for an unsuitable model or table wraps [convert.ErrModel].
func Import(ctx context.Context, dir string, o Options) (*Report, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, fmt.Errorf("read the model: %w", err)
	}
	if o.Name = cmp.Or(o.Name, convert.DefaultName(cmp.Or(o.Source, dir))); !abi.ValidName(o.Name) {
		return nil, refusef("invalid --name %.80q: use up to %d letters, digits, _, - and .", o.Name,
			abi.NameBytesMax)
	}
	o.Progress("read the model and the texts")
	m, err := ReadModel(dir)
	if err != nil {
		return nil, err
	}
	const dirMode, fileMode = 0o755, 0o644
	modelMode := os.FileMode(fileMode)
	if o.Sealed {
		modelMode = 0o600
	}
	if err := os.MkdirAll(filepath.Clean(o.Out), dirMode); err != nil {
		return nil, err
	}
	d, r, err := build(ctx, m, o, "ckks-16b", TokensMax)
	if err != nil {
		return nil, err
	}
	base := filepath.Join(o.Out, o.Name)
	r.ModulePath, r.ModelPath = base+".wasm", base+".model"
	if err := atomicfile.Write(r.ModelPath, d.blob, modelMode); err != nil {
		return nil, err
	}
	return r, atomicfile.Write(r.ModulePath, d.module, fileMode)
}

// build makes and judges the Brain for a parameter set and a number of lanes.
func build(
	ctx context.Context, m *Model, o Options, set string, lanes int,
) (*draft, *Report, error) {
	params, err := fhe.ParamsByName(set)
	if err != nil {
		return nil, nil, err
	}
	warnings, err := prepareSealed(m, o)
	if err != nil {
		return nil, nil, err
	}
	warnings = append(warnings, m.source.Warnings...)
	tokens := min(lanes, m.source.Positions)
	texts, err := readData(o, m, tokens)
	if err != nil {
		return nil, nil, refusef("%s: %w", o.Data, err)
	}
	if o.Warn != nil {
		for _, text := range texts.warnings {
			o.Warn(text)
		}
	}
	seen, err := calibrate(ctx, m, texts.calibration, o.Progress)
	if err != nil {
		return nil, nil, err
	}
	t := fitter{lanes: lanes, heads: ceilPower(m.source.Heads), slots: params.Slots()}
	if o.Sealed {
		t.guards = guardCount(len(m.layers))
	}
	a, err := approximate(m, seen, tokens, t)
	if err != nil {
		return nil, nil, err
	}
	o.Progress("compile")
	c, err := newCircuit(m, a, lanes, params.Slots())
	if err != nil {
		return nil, nil, err
	}
	d, err := newDraft(c, o, set, tokens)
	if err != nil {
		return nil, nil, err
	}
	plan, err := squeeze.Preview(d.program, d.weights, squeeze.OptionsFor(d.manifest, nil))
	if err != nil {
		return nil, nil, refusef("%w", err)
	}
	var sealed *Sealed
	if o.Sealed {
		if sealed, err = d.attachFace(plan, o); err != nil {
			return nil, nil, err
		}
	}
	r := newReport(d, texts, a, plan)
	r.Sealed, r.Warnings = sealed, append(r.Warnings, warnings...)
	if r.HeldOut, err = compare(ctx, m, d, texts.heldOut, o.Progress); err != nil {
		return nil, nil, err
	}
	return d, r, r.HeldOut.check(o)
}

// calibrate returns the ranges on the texts. It also runs the first few tokens of some, because
// short texts have the smallest sums.
func calibrate(
	ctx context.Context, m *Model, texts []example, progress func(string),
) (*ranges, error) {
	seen := newRanges(m)
	for i, e := range texts {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		progress(fmt.Sprintf("measure ranges: text %d of %d", i+1, len(texts)))
		m.forward(e.ids, seen)
		if keep := 2 + i%3; i < textsMin && keep < len(e.ids) {
			m.forward(append(slices.Clone(e.ids[:keep]), int32(m.last)), seen)
		}
	}
	return seen, nil
}
