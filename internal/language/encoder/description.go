package encoder

import (
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/language/graph"
	"github.com/cerberus-host/cerberus/internal/language/spec"
	"github.com/cerberus-host/cerberus/internal/wasmdata"
)

// The limits of an encoder. They admit a BERT-base, and keep the working memory of each core below
// 33 MiB.
const (
	// DimensionsMax bounds the length of a vector, and the width of attention.
	DimensionsMax = 1024
	// ModelBytesMax bounds the size of the model.
	ModelBytesMax = 256 << 20

	layersMax  = 24
	headsMax   = 16
	innerMax   = 4096
	weightsMax = 96 << 20
	// contextMax bounds a window, whatever context the model has.
	contextMax = 512
)

// ErrEncoder is returned for files that are not an imported sentence encoder within the limits.
var ErrEncoder = errors.New("not a usable sentence encoder")

// Info describes an encoder.
type Info struct {
	// Name is the Brain's name, which its author chose.
	Name string
	// Dimensions is the number of entries in a vector.
	Dimensions int
	// Model pins the parts of the model. It must not be changed.
	Model *abi.Model
}

// Inspect describes the encoder of a module, and checks its limits before the model is at hand. All
// errors wrap [ErrEncoder].
func Inspect(module []byte) (Info, error) {
	d, err := describe(module)
	if err != nil {
		return Info{}, err
	}
	return d.Info(), nil
}

// description is the checked content of a module.
type description struct {
	manifest *abi.Manifest
	graph    *graph.Graph
	template *spec.Part
	table    []byte
}

// Info describes the encoder.
func (d *description) Info() Info {
	m := d.manifest
	return Info{Name: m.Name, Dimensions: m.Outputs[0].Length, Model: m.Model}
}

// frameSlots returns the number of special tokens around a text.
func (d *description) frameSlots() int { return len(d.template.Before) + len(d.template.After) }

func describe(module []byte) (*description, error) {
	d := new(description)
	if err := d.read(module); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrEncoder, err)
	}
	return d, nil
}

func (d *description) read(module []byte) (err error) {
	if d.manifest, err = abi.ModuleManifest(module); err != nil {
		return err
	}
	if d.manifest.Task != abi.TaskEmbed || d.manifest.Params != abi.ParamsMasked {
		return fmt.Errorf("the Brain %s does not embed texts", d.manifest.Name)
	}
	packed, err := wasmdata.Last(module)
	if err != nil {
		return spec.ErrDamaged
	}
	s, table, err := spec.Unpack(packed)
	if err != nil {
		return err
	}
	if err := checkSpec(s); err != nil {
		return err
	}
	if d.graph, err = record(d.manifest, s); err != nil {
		return err
	}
	d.graph.Context = min(d.graph.Context, contextMax)
	d.template, d.table = s.Template.FirstUser, table
	if 2*d.frameSlots() >= min(d.graph.Context, questionSlots) {
		return errors.New("its special tokens take half of its context")
	}
	return errors.Join(
		atMost("bytes in its model", d.manifest.Model.Size(), ModelBytesMax),
		atMost("weights for each token", d.graph.Weights(), weightsMax))
}

func checkSpec(s *spec.Spec) error {
	t := s.Template.FirstUser
	if s.Family != spec.BERT || len(s.Encoder.Labels) > 0 || t == nil || t.Lead+t.Trail != "" {
		return errors.New("it is not a BERT or DistilBERT without a head")
	}
	return errors.Join(
		atMost("layers", int64(s.Layers), layersMax),
		atMost("dimensions", int64(s.Width), DimensionsMax),
		atMost("attention heads", int64(max(s.Heads, s.KeyHeads)), headsMax),
		atMost("dimensions in attention", int64(s.Heads)*int64(s.HeadSize), DimensionsMax),
		atMost("dimensions in a feed-forward block", int64(s.Inner), innerMax))
}

func atMost(unit string, count, limit int64) error {
	if count > limit {
		return fmt.Errorf("it has %d %s, and the limit is %d", count, unit, limit)
	}
	return nil
}
