package abi

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"reflect"
	"slices"
)

// scaleBitsMax bounds a declared scale: every prime lies below 2^50.
const scaleBitsMax = 50

// boundMax bounds a declared bound of an element.
const boundMax = 1 << 30

// proseBytesMax bounds the texts that are for people.
const proseBytesMax = 4096

// ParseManifest reads a manifest of at most [ManifestBytesMax] bytes strictly: unknown or
// repeated fields, trailing bytes and values outside their documented ranges are refused
// with an error that wraps [ErrManifest] and names the field. Repeated JSON members are
// found by comparing with the canonical form, so only canonical bytes are accepted from a
// module; ParseManifestSource is for the author's file.
func ParseManifest(b []byte) (*Manifest, error) {
	m, err := ParseManifestSource(b)
	if err != nil {
		return nil, err
	}
	if m.ABI != Version {
		return nil, manifestError("abi", "is %q; this build supports %q: rebuild the module",
			m.ABI, Version)
	}
	if m.Model != nil {
		if m.Model.File != "" {
			return nil, manifestError("model.file", "is allowed only in the source manifest, not in a "+
				"module")
		}
		if m.Model.Digest.IsZero() || m.Model.Bytes <= 0 {
			return nil, manifestError("model.digest", "and model.bytes must pin the blob")
		}
		if slices.ContainsFunc(m.Model.Tensors, Tensor.sourced) {
			return nil, manifestError("model.tensors", "may have from, transpose and centre only in the "+
				"source manifest, not in a module")
		}
		if m.IsSealed() && m.Model.Bytes-m.Model.TensorsEnd() < SealedRandomBytes {
			return nil, manifestError("model.sealed", "requires %d random bytes after the tensors: "+
				"rebuild the module", SealedRandomBytes)
		}
	}
	canonical, err := m.Canonical()
	if err != nil {
		return nil, err
	}
	if !bytes.Equal(canonical, b) {
		return nil, manifestError("manifest", "is not in canonical form: rebuild the module")
	}
	return m, nil
}

// ParseManifestSource reads the manifest.json that an author writes: white space is free,
// and the fields that `cerberus brain build` fills in may be absent.
func ParseManifestSource(b []byte) (*Manifest, error) {
	if len(b) > ManifestBytesMax {
		return nil, manifestError("manifest", "has %d bytes, more than %d", len(b),
			ManifestBytesMax)
	}
	dec := json.NewDecoder(bytes.NewReader(b))
	dec.DisallowUnknownFields()
	m := new(Manifest)
	if err := dec.Decode(m); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrManifest, placed(b, err))
	}
	if _, err := dec.Token(); !errors.Is(err, io.EOF) {
		return nil, manifestError("manifest", "has trailing data")
	}
	if err := m.Check(); err != nil {
		return nil, err
	}
	return m, nil
}

// placed says in which line of a document an error of package json is, where it knows.
func placed(document []byte, err error) error {
	line := func(offset int64) int {
		return 1 + bytes.Count(document[:min(offset, int64(len(document)))], []byte("\n"))
	}
	var syntax *json.SyntaxError
	var mismatch *json.UnmarshalTypeError
	switch {
	case errors.As(err, &syntax):
		return fmt.Errorf("line %d: %w", line(syntax.Offset), err)
	case errors.As(err, &mismatch):
		takes := map[reflect.Kind]string{
			reflect.Int: "an integer", reflect.Int64: "an integer", reflect.String: "a string",
			reflect.Bool: "true or false", reflect.Slice: "a list",
		}[mismatch.Type.Kind()]
		if takes == "" {
			takes = "an object"
		}
		return fmt.Errorf("line %d: %s must be %s, got %s", line(mismatch.Offset),
			mismatch.Field, takes, mismatch.Value)
	}
	return err
}

// Canonical returns the canonical JSON: no white space, fields in the order of the type,
// map keys sorted.
func (m *Manifest) Canonical() ([]byte, error) {
	var buf bytes.Buffer
	enc := json.NewEncoder(&buf)
	enc.SetEscapeHTML(false)
	if err := enc.Encode(m); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrManifest, err)
	}
	return bytes.TrimSuffix(buf.Bytes(), []byte("\n")), nil
}

// Check reports the first field that breaks a documented range.
func (m *Manifest) Check() error {
	if m.Manifest != ManifestVersion {
		return manifestError("manifest", "is version %d; this build reads %d", m.Manifest,
			ManifestVersion)
	}
	for _, n := range []struct{ field, value string }{
		{"name", m.Name}, {"version", m.Version}, {"params", m.Params},
	} {
		if !ValidName(n.value) {
			return manifestError(n.field, "%.80q %s", n.value, nameRule)
		}
	}
	if len(m.IntendedUse) == 0 || len(m.IntendedUse) > proseBytesMax ||
		len(m.LimitsOfUse) > proseBytesMax {
		return manifestError("intended_use", "must describe the Brain's purpose in 1 to %d bytes of text",
			proseBytesMax)
	}
	if m.ToleranceBits < 0 || m.ToleranceBits > scaleBitsMax {
		return manifestError("tolerance_bits", "is %d, outside 0 to %d", m.ToleranceBits,
			scaleBitsMax)
	}
	for _, check := range []func() error{
		m.checkRequest, m.checkInputs, m.checkOutputs, m.checkModel, m.checkSqueezing,
		m.checkAnswer, m.checkLanguage, m.checkRerun, m.checkSealed,
	} {
		if err := check(); err != nil {
			return err
		}
	}
	return nil
}

// checkRerun checks the field "check" and the fields that it rules out.
func (m *Manifest) checkRerun() error {
	switch {
	case m.Bootstraps() && !m.NeedsRerun():
		return manifestError("check", "must be %q with the parameter set %s, because bootstrapping "+
			"has no proofs", CheckRerun, m.Params)
	case m.Bootstraps() && m.LossBits != 0:
		return manifestError("loss_bits", "must be 0 with the parameter set %s, which has no lossy "+
			"passes", m.Params)
	case m.CheckedBy == "":
		return nil
	case !m.NeedsRerun():
		return manifestError("check", "is %.80q; it must be %q or absent", m.CheckedBy, CheckRerun)
	case m.IsLanguage():
		return manifestError("check", "is not allowed for a language Brain, which has no Plan")
	case m.ToleranceBits != 0 && !m.Bootstraps():
		return manifestError("tolerance_bits", "must be 0 if check is %q, because no precision is "+
			"proven", CheckRerun)
	}
	return nil
}

func (m *Manifest) checkRequest() error {
	if len(m.Request) == 0 || len(m.Request) > FieldsMax {
		return manifestError("request", "has %d fields, outside 1 to %d", len(m.Request), FieldsMax)
	}
	combinations := 1
	for i, f := range m.Request {
		at := fmt.Sprintf("request[%d]", i)
		if err := f.checkName(at+".name", f.Name); err != nil {
			return err
		}
		if slices.ContainsFunc(m.Request[:i], func(g Field) bool { return g.Name == f.Name }) {
			return manifestError(at+".name", "%q is given twice", f.Name)
		}
		if f.Public && (f.Type != FieldEnum || f.Optional) {
			return manifestError(at+".public", "needs an enum field that is not optional")
		}
		if err := m.checkFieldType(at, f); err != nil {
			return err
		}
		if f.Public {
			combinations *= len(f.Values)
		}
		if combinations > PublicCombinationsMax {
			return manifestError(at+".public", "yields more than %d combinations of public arguments",
				PublicCombinationsMax)
		}
	}
	return nil
}

func (m *Manifest) checkFieldType(at string, f Field) error {
	if f.Type != FieldText && f.MaxBytes != 0 {
		return manifestError(at+".max_bytes", "is allowed only for text fields")
	}
	if f.Type != FieldEnum && f.Values != nil {
		return manifestError(at+".values", "is allowed only for enum fields")
	}
	if f.Type != FieldNumbers && (f.Keys != nil || f.KeysBy != "") {
		return manifestError(at+".keys", "is allowed only for numbers fields")
	}
	if f.Type != FieldArray && f.Length != 0 {
		return manifestError(at+".length", "is allowed only for array fields")
	}
	switch f.Type {
	case FieldText:
		if f.MaxBytes < 1 || f.MaxBytes > RequestBytesMax {
			return manifestError(at+".max_bytes", "is %d, outside 1 to %d", f.MaxBytes,
				RequestBytesMax)
		}
	case FieldNumber, FieldBoolean:
	case FieldArray:
		if f.Length < 1 || f.Length > ArrayLengthMax {
			return manifestError(at+".length", "is %d, outside 1 to %d", f.Length, ArrayLengthMax)
		}
	case FieldEnum:
		if err := checkLabels(at+".values", f.Values, EnumValuesMax); err != nil || !f.Public {
			return err
		}
		for _, v := range f.Values {
			if err := f.checkName(at+".values", v); err != nil {
				return err
			}
		}
	case FieldNumbers:
		return m.checkSelected(at+".keys", f.KeysBy, f.Keys, FieldKeysMax)
	default:
		return manifestError(at+".type", "%.80q is not one of text, number, enum, numbers, array, "+
			"boolean", f.Type)
	}
	return nil
}

// checkSelected checks a map of name lists whose keys are the values of the public field
// by, or the one key "" when by is empty.
func (m *Manifest) checkSelected(at, by string, sets map[string][]string, most int) error {
	want := []string{""}
	if by != "" {
		f, _ := m.Field(by) // one that is not there is not public
		if !f.Public {
			return manifestError(at, "is selected by %.80q, which is not a public field", by)
		}
		want = f.Values
	}
	if len(sets) != len(want) {
		return manifestError(at, "has %d entries, not one for each of %d values", len(sets),
			len(want))
	}
	for _, v := range want {
		if err := checkLabels(fmt.Sprintf("%s[%q]", at, v), sets[v], most); err != nil {
			return err
		}
	}
	return nil
}

func (m *Manifest) checkInputs() error {
	if len(m.Inputs) > InputsMax {
		return manifestError("inputs", "has %d entries, more than %d", len(m.Inputs), InputsMax)
	}
	for i, in := range m.Inputs {
		at := fmt.Sprintf("inputs[%d]", i)
		if !ValidName(in.Name) {
			return manifestError(at+".name", "%.80q %s", in.Name, nameRule)
		}
		if in.Packing != PackSlots && in.Packing != PackCoeffs && in.Packing != PackTokens {
			return manifestError(at+".packing", "%.80q is not one of slots, coeffs, tokens", in.Packing)
		}
		if in.Length < 1 || in.Length > VectorLengthMax {
			return manifestError(at+".length", "is %d, outside 1 to %d", in.Length, VectorLengthMax)
		}
		if in.Bound < 1 || in.Bound > boundMax {
			return manifestError(at+".bound", "is %d, outside 1 to %d", in.Bound, boundMax)
		}
		if in.ScaleBits < 0 || in.ScaleBits > scaleBitsMax {
			return manifestError(at+".scale_bits", "is %d, outside 0 to %d", in.ScaleBits,
				scaleBitsMax)
		}
		if err := m.checkWhen(at, in.When); err != nil {
			return err
		}
	}
	return m.checkPerCombination("inputs", func(args Args) []string {
		var names []string
		for _, in := range m.InputsFor(args) {
			names = append(names, in.Name)
		}
		return names
	})
}

func (m *Manifest) checkOutputs() error {
	if len(m.Outputs) > OutputsMax {
		return manifestError("outputs", "has %d entries, more than %d", len(m.Outputs), OutputsMax)
	}
	for i, o := range m.Outputs {
		at := fmt.Sprintf("outputs[%d]", i)
		if !ValidName(o.Name) {
			return manifestError(at+".name", "%.80q %s", o.Name, nameRule)
		}
		if o.Length < 1 || o.Length > VectorLengthMax {
			return manifestError(at+".length", "is %d, outside 1 to %d", o.Length, VectorLengthMax)
		}
		if o.Bound < 1 || o.Bound > boundMax {
			return manifestError(at+".bound", "is %d, outside 1 to %d", o.Bound, boundMax)
		}
		if o.ErrorPPM < 0 || o.ErrorPPM > million {
			return manifestError(at+".error_ppm", "is %d, outside 0 to %d", o.ErrorPPM, million)
		}
		if err := m.checkWhen(at, o.When); err != nil {
			return err
		}
	}
	return m.checkPerCombination("outputs", func(args Args) []string {
		var names []string
		for _, o := range m.OutputsFor(args) {
			names = append(names, o.Name)
		}
		return names
	})
}

func (m *Manifest) checkWhen(at string, when map[string]string) error {
	for name, value := range when {
		f, _ := m.Field(name)
		if !f.Public || !slices.Contains(f.Values, value) {
			return manifestError(at+".when", "%.80q=%.80q is not a value of a public field", name, value)
		}
	}
	return nil
}

// checkPerCombination asks that every combination of public arguments has at least one
// entry and none twice.
func (m *Manifest) checkPerCombination(at string, names func(Args) []string) error {
	for _, args := range m.Combinations() {
		got := names(args)
		if len(got) == 0 {
			return manifestError(at, "has no entry for public arguments %q", args.String())
		}
		slices.Sort(got)
		if len(slices.Compact(got)) != len(got) {
			return manifestError(at, "has a duplicate name for public arguments %q", args.String())
		}
	}
	return nil
}

func (m *Manifest) checkModel() error {
	if m.Model == nil {
		return nil
	}
	if m.Model.Bytes < 0 || m.Model.Bytes > ModelBytesMax {
		return manifestError("model.bytes", "is %d, outside 0 to %d", m.Model.Bytes, ModelBytesMax)
	}
	if n := len(m.Model.Tensors); n == 0 || n > TensorsMax {
		return manifestError("model.tensors", "has %d entries, outside 1 to %d", n, TensorsMax)
	}
	if err := m.checkParts(); err != nil {
		return err
	}
	limit := int64(ModelBytesMax)
	if m.IsLanguage() {
		limit *= ModelPartsMax
	}
	for i, t := range m.Model.Tensors {
		at := fmt.Sprintf("model.tensors[%d]", i)
		if !ValidName(t.Name) {
			return manifestError(at+".name", "%.80q %s", t.Name, nameRule)
		}
		if slices.ContainsFunc(m.Model.Tensors[:i], func(u Tensor) bool { return u.Name == t.Name }) {
			return manifestError(at+".name", "%q is given twice", t.Name)
		}
		if err := m.checkLanguageTensor(at, t); err != nil {
			return err
		}
		if t.sourced() {
			continue // it has no place yet
		}
		if err := m.Model.checkTensor(at, t, limit); err != nil {
			return err
		}
		for _, u := range m.Model.Tensors[:i] {
			if !u.sourced() && t.Offset < u.end() && u.Offset < t.end() {
				return manifestError(at+".offset", "makes it overlap tensor %q, which occupies bytes %d to %d",
					u.Name, u.Offset, u.end()-1)
			}
		}
	}
	return nil
}

func (m *Model) checkTensor(at string, t Tensor, limit int64) error {
	if t.Type.Size() == 0 {
		return manifestError(at+".type", "%.80q is not one of i8, i16, i32, i64", t.Type)
	}
	if t.Frac < 0 || t.Frac > FracBitsMax {
		return manifestError(at+".frac", "is %d, outside 0 to %d", t.Frac, FracBitsMax)
	}
	if len(t.Shape) < 1 || len(t.Shape) > 4 {
		return manifestError(at+".shape", "has %d dimensions, outside 1 to 4", len(t.Shape))
	}
	count := int64(1)
	for _, d := range t.Shape {
		if d < 1 || count > min(limit, math.MaxInt32)/int64(d) {
			return manifestError(at+".shape", "has a dimension %d outside the limits", d)
		}
		count *= int64(d)
	}
	if t.Offset < 0 || t.Offset > limit || t.end() > limit {
		return manifestError(at+".offset", "puts the tensor outside a model of at most %d bytes", limit)
	}
	if m.Bytes > 0 && t.end() > m.Size() {
		return manifestError(at+".offset", "puts the tensor's end at %d, beyond the model's %d bytes",
			t.end(), m.Size())
	}
	return nil
}

func manifestError(field, format string, args ...any) error {
	return fmt.Errorf("%w: %s %s", ErrManifest, field, fmt.Sprintf(format, args...))
}
