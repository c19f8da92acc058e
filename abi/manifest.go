package abi

import "slices"

// ManifestVersion is the version of the manifest's form; do not renumber.
const ManifestVersion = 1

// Manifest is a module's description of itself. It is stored as canonical JSON in the custom
// section [ManifestSection] of the module, so the module's digest binds it, and it is never the
// result of running code. [ParseManifest] returns checked values only.
type Manifest struct {
	// Manifest is the version of this form: [ManifestVersion].
	Manifest int `json:"manifest"`
	// ABI is the version of the ABI that the module was built for: [Version].
	ABI string `json:"abi"`
	// Name and Version are the author's; Name is also what people type.
	Name    string `json:"name"`
	Version string `json:"version"`
	// Task is the kind of task: [TaskClassify], [TaskRegress] or [TaskText]; a language Brain may
	// also have [TaskChat] or [TaskEmbed].
	Task string `json:"task"`
	// Params names the parameter set that the Brain computes under. With LossBits and without
	// ToleranceBits, its Plans may take one with smaller scales.
	Params string `json:"params"`
	// Request is the schema of the request document.
	Request []Field `json:"request"`
	// Inputs are the encrypted vectors that encode fills.
	Inputs []Input `json:"inputs"`
	// Outputs are the vectors that infer makes and decode reads.
	Outputs []Output `json:"outputs"`
	// Model describes the weights blob; nil for a Brain that has none.
	Model *Model `json:"model,omitempty"`
	// Answer describes what decode may answer.
	Answer Answer `json:"answer"`
	// Chat describes the answers of a Brain with the task [TaskChat]; nil for other tasks.
	Chat *Chat `json:"chat,omitempty"`
	// ToleranceBits is the precision that the author asks for: the error of an output must
	// stay below 2^-ToleranceBits of its bound. Registration holds the Plan's proven noise to
	// it: the largest error that an attestation leaves possible, not only that of an honest
	// node. With 0 a module is built whatever its precision is, which serves measurements.
	// With [Manifest.Bootstraps] nothing is proven, and the client compares each result that it has
	// rerun with the unencrypted one; 0 then means [BootstrapToleranceBits].
	ToleranceBits int `json:"tolerance_bits"`
	// CheckedBy is [CheckRerun] for a Brain whose results are checked by running the Plan again. It is
	// empty for a Brain whose results can be proven.
	CheckedBy string `json:"check,omitempty"`
	// LossBits is what the author lets the compiler's lossy passes cost: on the calibration
	// inputs, no value of an output may change by more than 2^-LossBits of the output's bound.
	// With 0 no such pass runs. It needs [Input.Calibration].
	LossBits int `json:"loss_bits,omitempty"`
	// RotationKeysMax bounds the rotation keys that a client makes for a Plan; with 0 there are
	// as many as make the fewest steps.
	RotationKeysMax int `json:"rotation_keys_max,omitempty"`
	// IntendedUse and LimitsOfUse are for people.
	IntendedUse string `json:"intended_use"`
	LimitsOfUse string `json:"limits_of_use,omitempty"`
	// next is empty in a release. A new field is left out of the JSON where it is not used, and
	// has its level in [Manifest.Level].
	next
}

// CheckRerun is the value of [Manifest.CheckedBy] for a Brain without a proven precision. A proof
// would leave a node room to change its answers, so nodes make none. Clients and validators run the
// Plan themselves and compare the bytes of the outputs.
const CheckRerun = "rerun"

// NeedsRerun reports whether the Brain's results are checked by running the Plan again.
func (m *Manifest) NeedsRerun() bool { return m.CheckedBy == CheckRerun }

// BootstrapToleranceBits is the default of [Manifest.ToleranceBits] with [Manifest.Bootstraps].
const BootstrapToleranceBits = 8

// Bootstraps reports whether the manifest names a parameter set for bootstrapping.
func (m *Manifest) Bootstraps() bool { return m.Params == "ckks-16b" || m.Params == "insecure-10b" }

// The kinds of tasks. Each has its member of [Answer].
const (
	// TaskClassify answers one of the manifest's labels.
	TaskClassify = "classify"
	// TaskRegress answers numbers of which the manifest has the names.
	TaskRegress = "regress"
	// TaskText answers a text.
	TaskText = "text"
	// TaskChat continues a conversation. Its output is the logits of the next token, from which the
	// client samples; decode is not called.
	TaskChat = "chat"
	// TaskEmbed answers its output vector, such as a sentence embedding; decode is not called.
	TaskEmbed = "embed"
)

// FieldType is the type of a request field.
type FieldType string

// The field types.
const (
	// FieldText is a UTF-8 string of at most MaxBytes bytes.
	FieldText FieldType = "text"
	// FieldNumber is one finite number.
	FieldNumber FieldType = "number"
	// FieldEnum is one of Values.
	FieldEnum FieldType = "enum"
	// FieldNumbers is an object from names, out of Keys, to finite numbers; any may miss.
	FieldNumbers FieldType = "numbers"
	// FieldArray is a list of exactly Length finite numbers. A module reads an element like a key of
	// [FieldNumbers], with its index as the key: "0", "1" and so on.
	FieldArray FieldType = "array"
	// FieldBoolean is true or false. A module reads it like a [FieldNumber], as 1 or 0.
	FieldBoolean FieldType = "boolean"
)

// Field is one field of the request document.
type Field struct {
	Name string    `json:"name"`
	Type FieldType `json:"type"`
	// Public marks a field that the client copies into the task's public arguments: it
	// leaves the client's machine in clear. Only enum fields can be public.
	Public bool `json:"public,omitempty"`
	// Optional allows the field to be absent. A public field is never optional.
	Optional bool `json:"optional,omitempty"`
	// MaxBytes bounds a text field; 1 to [RequestBytesMax].
	MaxBytes int `json:"max_bytes,omitempty"`
	// Values lists an enum's values.
	Values []string `json:"values,omitempty"`
	// KeysBy names the public enum field whose value selects the entry of Keys; empty
	// means that Keys has one entry, under "".
	KeysBy string `json:"keys_by,omitempty"`
	// Keys lists the names that a numbers field may hold.
	Keys map[string][]string `json:"keys,omitempty"`
	// Length is the number of elements of an array field; 1 to [ArrayLengthMax].
	Length int `json:"length,omitempty"`
}

// Packing specifies how a vector is encoded in the ring.
type Packing string

// The packings.
const (
	// PackSlots puts a vector into the slots of one ciphertext, repeated with the period
	// that is the power of two at or above its length; elements beyond the length are zero.
	PackSlots Packing = "slots"
	// PackCoeffs puts a vector into polynomial coefficients, N to a ciphertext, as many
	// ciphertexts as needed.
	PackCoeffs Packing = "coeffs"
	// PackTokens marks the input of a language Brain. Each element is a slot that holds a token plus
	// one, or 0 if it is dead. The input's length is the context size, and its bound the size of the
	// vocabulary.
	PackTokens Packing = "tokens"
)

// Input is one encrypted vector. Its shape follows from the manifest and the public
// arguments alone, never from guest code.
type Input struct {
	Name    string  `json:"name"`
	Packing Packing `json:"packing"`
	Length  int     `json:"length"`
	// Bound is the largest absolute value that an element may have.
	Bound int `json:"bound"`
	// ScaleBits is the binary logarithm of the scale that it is encoded at; 0 means the
	// parameter set's default.
	ScaleBits int `json:"scale_bits,omitempty"`
	// Calibration names the tensor of the model that holds public example vectors for this input,
	// as rows. Row i of every input belongs to example i.
	Calibration string `json:"calibration,omitempty"`
	// When restricts the input to tasks with these public arguments; empty means all.
	When map[string]string `json:"when,omitempty"`
}

// Output is one result vector.
type Output struct {
	Name   string `json:"name"`
	Length int    `json:"length"`
	// Bound is the largest absolute value that an element may have.
	Bound int               `json:"bound"`
	When  map[string]string `json:"when,omitempty"`
	// ErrorPPM is the author's bound on the difference of an element from that of the trained model
	// or the exact formula, in millionths of Bound. Clients add it to the stated error.
	ErrorPPM int `json:"error_ppm,omitempty"`
}

// Model describes the weights blob.
type Model struct {
	// File is the path of the blob beside the manifest's source. `cerberus brain build`
	// reads it and leaves it out of the module. For tensors with [Tensor.From], it is a safetensors
	// file or a directory of them.
	File string `json:"file,omitempty"`
	// Digest and Bytes pin the blob; `cerberus brain build` fills them in.
	Digest  Digest   `json:"digest"`
	Bytes   int64    `json:"bytes"`
	Tensors []Tensor `json:"tensors"`
	// Parts are the further blobs of a language model that exceeds [ModelBytesMax]. The model is the
	// first blob followed by these, and a tensor may span several.
	Parts []Part `json:"parts,omitempty"`
	// Sealed is nil unless the model is secret.
	Sealed *Sealed `json:"sealed,omitempty"`
}

// NumberType is the storage type of a tensor: a signed little-endian integer, or [Rows8].
type NumberType string

// The number types.
const (
	Int8  NumberType = "i8"
	Int16 NumberType = "i16"
	Int32 NumberType = "i32"
	Int64 NumberType = "i64"
	// Rows8 is a matrix of a language Brain: one signed byte for each number, row by row, followed by
	// the scale of each row as a little-endian float32.
	Rows8 NumberType = "rows8"
)

// Size returns the bytes of one number, 0 for an unknown type.
func (t NumberType) Size() int {
	switch t {
	case Int8, Rows8:
		return 1
	case Int16:
		return 2
	case Int32:
		return 4
	case Int64:
		return 8
	default:
		return 0
	}
}

// Tensor is a named run of fixed-point numbers in the model: the value of a number is its
// integer times 2^-Frac.
type Tensor struct {
	Name string     `json:"name"`
	Type NumberType `json:"type"`
	// Offset is that of the first byte in the model. Tensors do not overlap.
	Offset int64 `json:"offset"`
	Shape  []int `json:"shape"`
	Frac   int   `json:"frac"`
	// From names the tensors in the safetensors of [Model.File] that `cerberus brain build` stacks
	// and quantises to this one. It then fills in offset, shape and frac. From, Transpose and Centre
	// are allowed only in a source manifest.
	From []string `json:"from,omitempty"`
	// Transpose transposes each tensor of From first.
	Transpose bool `json:"transpose,omitempty"`
	// Centre subtracts the mean row from every row. This shifts all results of a product equally,
	// which does not change a softmax over them and lets the rows be quantised more finely.
	Centre bool `json:"centre,omitempty"`
}

// Count returns the number of elements; the shape was checked.
func (t Tensor) Count() int {
	n := 1
	for _, d := range t.Shape {
		n *= d
	}
	return n
}

// Bytes returns the size of the tensor in the model; shape and type were checked.
func (t Tensor) Bytes() int64 {
	size := int64(t.Count()) * int64(t.Type.Size())
	if t.Type == Rows8 {
		size += 4 * int64(t.Shape[0])
	}
	return size
}

// end is the offset of the first byte behind the tensor.
func (t Tensor) end() int64 { return t.Offset + t.Bytes() }

// Answer describes the answer document. Decode must set everything that it describes.
type Answer struct {
	// Labels are the labels that decode may answer.
	Labels []string `json:"labels,omitempty"`
	// LabelsBy names the public field whose value selects the entry of LabelSets that an
	// answer's label must be in; empty means that any of Labels will do.
	LabelsBy  string              `json:"labels_by,omitempty"`
	LabelSets map[string][]string `json:"label_sets,omitempty"`
	// Numbers are the names of the numbers that decode answers. Without them it may answer any.
	Numbers []string `json:"numbers,omitempty"`
	// Lengths has the number of elements of each of Numbers that is a vector. Decode answers them in
	// their order, each under the vector's name.
	Lengths map[string]int `json:"lengths,omitempty"`
	// MaxBytes bounds the text that decode answers; 0 means that there is none. A Brain that answers
	// a text has no labels.
	MaxBytes int `json:"max_bytes,omitempty"`
	// Errors is [ErrorsBounded] or [ErrorsSampled] if decode can state the error of its own answer.
	// It is empty for a Brain whose decode a client can only try at some points.
	Errors string `json:"errors,omitempty"`
}

// The values of [Answer.Errors].
const (
	// ErrorsBounded means that the errors which the Brain states hold for every request.
	ErrorsBounded = "bounded"
	// ErrorsSampled means that they rest on samples of a function, which can miss a narrow feature.
	ErrorsSampled = "sampled"
)

// InputsFor returns the inputs of a task with these public arguments, in order.
func (m *Manifest) InputsFor(args Args) []Input {
	var out []Input
	for _, in := range m.Inputs {
		if args.Match(in.When) {
			out = append(out, in)
		}
	}
	return out
}

// OutputsFor returns the outputs of a task with these public arguments, in order.
func (m *Manifest) OutputsFor(args Args) []Output {
	var out []Output
	for _, o := range m.Outputs {
		if args.Match(o.When) {
			out = append(out, o)
		}
	}
	return out
}

// LabelsFor returns the labels that an answer to these public arguments may carry.
func (m *Manifest) LabelsFor(args Args) []string {
	if m.Answer.LabelsBy == "" {
		return m.Answer.Labels
	}
	v, _ := args.Get(m.Answer.LabelsBy)
	return m.Answer.LabelSets[v]
}

// Tensor returns the tensor of that name.
func (m *Manifest) Tensor(name string) (Tensor, bool) {
	if m.Model == nil {
		return Tensor{}, false
	}
	for _, t := range m.Model.Tensors {
		if t.Name == name {
			return t, true
		}
	}
	return Tensor{}, false
}

// Field returns the request field of that name.
func (m *Manifest) Field(name string) (Field, bool) {
	for _, f := range m.Request {
		if f.Name == name {
			return f, true
		}
	}
	return Field{}, false
}

// PublicFields returns the public fields in schema order.
func (m *Manifest) PublicFields() []Field {
	var out []Field
	for _, f := range m.Request {
		if f.Public {
			out = append(out, f)
		}
	}
	return out
}

// Combinations returns every combination of public arguments that a task can have, in a
// fixed order (fields in schema order, values in listed order, the last field varies
// fastest); a module without public fields has one, the empty one. There are at most
// [PublicCombinationsMax] of them in a checked manifest.
func (m *Manifest) Combinations() []Args {
	out := []Args{nil}
	for _, f := range m.PublicFields() {
		var next []Args
		for _, base := range out {
			for _, v := range f.Values {
				args, err := NewArgs(append(slices.Clip(base), Arg{f.Name, v}))
				if err != nil {
					continue // a checked manifest has valid, distinct names
				}
				next = append(next, args)
			}
		}
		out = next
	}
	return out
}
