package oneround

import (
	"bytes"
	"cmp"
	"compress/gzip"
	_ "embed"
	"encoding/json"
	"fmt"
	"io"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/bert"
	"github.com/cerberus-host/cerberus/internal/language/spec"
	"github.com/cerberus-host/cerberus/internal/nativerun"
	"github.com/cerberus-host/cerberus/internal/wasmdata"
	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
)

// textBytesMax is far beyond a text that fits, because a client refuses a longer request without a
// task. A larger limit would lengthen the padded time of every question.
const textBytesMax = 16 << 10

// packedGuest is internal/bert/guest, compiled and compressed.
//
//go:embed guest.wasm.gz
var packedGuest []byte

func guest() ([]byte, error) {
	r, err := gzip.NewReader(bytes.NewReader(packedGuest))
	if err != nil {
		return nil, fmt.Errorf("unpack the guest: %w", err)
	}
	return io.ReadAll(r)
}

// A draft is a finished Brain in memory.
type draft struct {
	module, blob []byte
	manifest     *abi.Manifest
	classifier   *bert.Classifier
	program      *fhe.Program
	weights      fhe.Model
	// rounding is nil unless the Brain is sealed.
	rounding *rounding
}

func newDraft(c *circuit, o Options, params string, tokensMax int) (*draft, error) {
	packed := c.classifier(tokensMax).Pack()
	if len(packed) > bert.BytesMax {
		return nil, refusef("its tokeniser and embeddings take %d bytes, but a module has room for %d; "+
			"use a smaller vocabulary, or %s", len(packed), bert.BytesMax, Alternative)
	}
	d := &draft{blob: c.blob, manifest: c.manifest(o, params, tokensMax)}
	if c.sealed {
		d.sealModel()
	}
	d.weights = fhe.ReadModel(d.blob)
	code, err := guest()
	if err != nil {
		return nil, err
	}
	if code, err = wasmdata.Put(code, bert.Mark, packed); err != nil {
		return nil, err
	}
	if d.module, err = abi.AttachManifest(code, d.manifest); err != nil {
		return nil, refusef("%w", err)
	}
	if d.classifier, err = bert.Unpack(packed); err != nil {
		return nil, err
	}
	d.program, err = nativerun.Infer(d.classifier, abi.SumDigest(d.module), d.manifest, nil)
	return d, err
}

func (c *circuit) classifier(tokensMax int) *bert.Classifier {
	m, s := c.model, c.model.source
	out := &bert.Classifier{
		Layout: c.Layout, Width: s.Width, Layers: s.Layers, Epsilon: s.Epsilon,
		TokensMax: tokensMax, First: m.first, Last: m.last, Tokeniser: s.Tokeniser.Table(),
		Steps: c.steps, Labels: s.Encoder.Labels, LogitScale: c.logitScale,
	}
	for id := range s.Vocabulary {
		out.Words = bert.AppendEmbedding(out.Words, m.embedding(spec.TokenTable, id))
	}
	for t := range tokensMax {
		out.Positions = append(out.Positions, m.position(t)...)
	}
	addScaled(out.Positions[:s.Width], 1, m.embedding(spec.TokenTable, m.first))
	return out
}

func (c *circuit) manifest(o Options, params string, tokensMax int) *abi.Manifest {
	labels := c.model.source.Encoder.Labels
	use := cmp.Or(o.Summary, "Classifies a text with a BERT, in one round.")
	if o.Sealed {
		use += credit("Embeddings", o.BaseSource, o.BaseCommit, o.BaseLicence)
	} else {
		use += credit("Imported", o.Source, o.Commit, o.Licence)
	}
	return &abi.Manifest{
		Manifest: abi.ManifestVersion, ABI: abi.Version, Name: o.Name,
		Version: cmp.Or(o.Version, "1.0.0"),
		Task:    abi.TaskClassify, Params: params, CheckedBy: abi.CheckRerun,
		Request: []abi.Field{{Name: bert.Field, Type: abi.FieldText, MaxBytes: textBytesMax}},
		Inputs:  c.inputs,
		Outputs: []abi.Output{{Name: bert.Output, Length: len(labels), Bound: outputBound}},
		Model:   &abi.Model{Digest: abi.SumDigest(c.blob), Bytes: int64(len(c.blob)), Tensors: c.tensors},
		Answer:  abi.Answer{Labels: labels}, IntendedUse: use,
		LimitsOfUse: fmt.Sprintf("A text can have %d tokens, and is refused if it is very unlike those "+
			"of the import. Results approximate the original model's.", tokensMax),
	}
}

// credit returns the sentences that name a model on the hub, or "" if it has no source.
func credit(lead, source, commit, licence string) string {
	if source == "" {
		return ""
	}
	return fmt.Sprintf(" %s from %s at commit %s. Licence: %s.", lead, source, commit,
		abi.Printable(cmp.Or(licence, "unknown"), abi.LabelBytesMax))
}

func (d *draft) request(text string) (*hostcall.Request, error) {
	document, err := json.Marshal(map[string]string{bert.Field: text})
	if err != nil {
		return nil, err
	}
	return hostcall.ParseRequest(d.manifest, document)
}

func (d *draft) encode(text string) (map[string][]float64, error) {
	request, err := d.request(text)
	if err != nil {
		return nil, err
	}
	run, err := hostcall.NewEncode(abi.Digest{}, d.manifest, nil, request)
	if err != nil {
		return nil, err
	}
	if err := nativerun.Run(run, d.classifier, brain.RunEncode); err != nil {
		return nil, err
	}
	return run.Inputs()
}

// logits evaluates the Brain in clear. The error wraps [fhe.ErrRange] if a client would refuse the
// text for leaving a range.
func (d *draft) logits(text string) ([]float64, error) {
	inputs, err := d.encode(text)
	if err != nil {
		return nil, err
	}
	results, err := fhe.EvalRequest(d.program, d.weights, inputs, d.manifest.Outputs)
	if d.rounding != nil && results != nil { // only the flag decides
		results, err = d.rounding.apply(results)
	}
	if err != nil {
		return nil, err
	}
	scaled := results[bert.Output]
	return addScaled(make([]float64, len(scaled)), d.classifier.LogitScale, scaled), nil
}
