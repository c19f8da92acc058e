package about

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"unicode/utf8"

	"github.com/cerberus-host/cerberus/abi"
)

const (
	// SectionName is the name of the custom section.
	SectionName = abi.AboutSection
	// Version is the version of the section's form; do not renumber. Fields can be added to it,
	// because readers skip those that they do not know.
	Version = 1
	// BytesMax bounds the section and an about.json.
	BytesMax = abi.AboutBytesMax
	// NameBytesMax bounds titles, labels, units and names of values.
	NameBytesMax = 256
	// ProseBytesMax bounds the other texts.
	ProseBytesMax = 4096
	// tagBytesMax bounds the tag of a language.
	tagBytesMax = 35
)

var (
	// ErrSection is returned when a module's section cannot be used: the module can, without it.
	ErrSection = errors.New("the section " + SectionName + " is ignored")
	// ErrSource is returned when an about.json is malformed or does not fit its manifest.
	ErrSource = errors.New("invalid about.json")
)

// Section is the content of the section.
type Section struct {
	// About is the version of this form: [Version].
	About int `json:"about"`
	// Languages has the texts by the BCP 47 tag of their language, such as "de" or "pt-BR".
	Languages map[string]Text `json:"languages"`
	// LongFace is the encoded face of the Plan for a long block, if release 0.6 has built one. That
	// release refuses a module with any other Plan there, so later ones use LongFace2.
	LongFace  string `json:"long_face,omitempty"`
	LongFace2 string `json:"long_face_2,omitempty"`
	// Commitment is the digest against which the author of sealed exact trees certifies scores.
	Commitment string `json:"commitment,omitempty"`
	// Reasons is nil unless a sealed Brain gives reasons. Readers must check [Reasons.Valid].
	Reasons *Reasons `json:"reasons,omitempty"`
	// Analysis is nil unless the Brain is sealed and has its own code.
	Analysis *Analysis `json:"analysis,omitempty"`
	// Garbled is nil unless the author of sealed exact trees allows garbled rows.
	Garbled *Garbled `json:"garbled,omitempty"`
	// ClientOnly lists the answers that depend on no decrypted value. Only package calc records
	// them. The entries are not sanitised: read them with [Section.ClientOnlyFor].
	ClientOnly []ClientOnly `json:"client_only,omitempty"`
	// ErrorLimits has those of a public Brain of package calc. Read them with
	// [Section.ErrorLimitsFor].
	ErrorLimits []ErrorLimits `json:"error_limits,omitempty"`
}

// Garbled is an author's consent to garbled rows, with the sizes that they make public.
type Garbled struct {
	// Version is that of the protocol. Readers ignore an offer of another version.
	Version int `json:"version"`
	Wires   int `json:"wires"`
	Nodes   int `json:"nodes"`
	Steps   int `json:"steps"`
}

// Analysis holds the findings of `cerberus brain build` that clients cannot derive themselves.
type Analysis struct {
	// Overflows reports that inputs within their bounds may take a value out of its range.
	Overflows bool `json:"overflows,omitempty"`
	// Errors bounds, for each output, the noise and the rounding of weights that the faces omit.
	Errors map[string]float64 `json:"errors,omitempty"`
}

// Text holds the texts of one language. All fields are optional.
type Text struct {
	Title   string `json:"title,omitempty"`
	Summary string `json:"summary,omitempty"`
	// NotFor says what the Brain must not be used for.
	NotFor string `json:"not_for,omitempty"`
	// Calibrated says that an answer's "confidence" is a probability: of the answers with 0.9, nine in
	// ten are right. It holds in every language.
	Calibrated bool `json:"calibrated,omitempty"`
	// WarnMissing asks clients to warn of the inputs that a request leaves out. It holds in every
	// language.
	WarnMissing bool `json:"warn_missing,omitempty"`
	// Conversations asks clients to read a chat's file as a table of messages. It holds in every
	// language, and only for a Brain that labels one text.
	Conversations bool `json:"conversations,omitempty"`
	// Inputs describes what a request holds: fields, and the keys of fields that hold several
	// numbers, by the names that the manifest gives them.
	Inputs map[string]Input `json:"inputs,omitempty"`
	// Labels has the names of an answer's labels.
	Labels map[string]string `json:"labels,omitempty"`
	// Numbers describes the numbers of an answer, by the names that the manifest gives them.
	Numbers map[string]Number `json:"numbers,omitempty"`
}

// Number describes a number of an answer.
type Number struct {
	Label string `json:"label,omitempty"`
	Unit  string `json:"unit,omitempty"`
}

// Input describes one input to the person who fills it in.
type Input struct {
	Label string `json:"label,omitempty"`
	Unit  string `json:"unit,omitempty"`
	Help  string `json:"help,omitempty"`
	// Example is a value to try the Brain with, as people write it. A picture's is a small plain PGM.
	Example string `json:"example,omitempty"`
	// Image says that a text field takes a picture; nil for all others.
	Image *Image `json:"image,omitempty"`
	// Values has the names of an enum's values, and of numbers that are codes.
	Values map[string]string `json:"values,omitempty"`
	// Categories lists the values of a text or a number that the model was trained on. Clients warn
	// of any other. It holds in every language.
	Categories []string `json:"categories,omitempty"`
	// Reference is a typical value, with which explanations compare a request's. It holds in every
	// language.
	Reference string `json:"reference,omitempty"`
	// Range is that of a number, or of each element of an array, in Unit. It holds in every language.
	Range
}

// Read returns the section of a module, or a section without languages if the module has none. An
// error wraps [ErrSection].
func Read(module []byte) (*Section, error) {
	content, err := abi.CustomSection(module, SectionName)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrSection, err)
	}
	if content == nil {
		return &Section{About: Version}, nil
	}
	return Parse(content)
}

// Parse reads the content of a section. It skips fields that it does not know, and cleans the
// texts. An error wraps [ErrSection].
func Parse(content []byte) (*Section, error) {
	if len(content) > BytesMax {
		return nil, fmt.Errorf("%w: it has %d bytes, more than %d", ErrSection, len(content), BytesMax)
	}
	if !utf8.Valid(content) {
		return nil, fmt.Errorf("%w: it is not UTF-8", ErrSection)
	}
	s := new(Section)
	if err := json.Unmarshal(content, s); err != nil {
		return nil, fmt.Errorf("%w: %s", ErrSection, abi.Printable(err.Error(), NameBytesMax))
	}
	if s.About != Version {
		return nil, fmt.Errorf("%w: it has version %d, but this binary reads version %d",
			ErrSection, s.About, Version)
	}
	maps.DeleteFunc(s.Languages, func(tag string, _ Text) bool { return !validTag(tag) })
	for tag, text := range s.Languages {
		s.Languages[tag] = text.clean()
	}
	return s, nil
}

// Attach returns a copy of module with the section at its end; a module that has one is refused.
func (s *Section) Attach(module []byte) ([]byte, error) {
	var content bytes.Buffer
	enc := json.NewEncoder(&content)
	enc.SetEscapeHTML(false)
	if err := enc.Encode(s); err != nil {
		return nil, fmt.Errorf("write %s: %w", SectionName, err)
	}
	raw := bytes.TrimSuffix(content.Bytes(), []byte("\n"))
	if _, err := Parse(raw); err != nil {
		return nil, err
	}
	return abi.AppendSection(module, SectionName, raw)
}

func (t Text) clean() Text {
	t.Title = abi.Printable(t.Title, NameBytesMax)
	t.Summary = abi.Printable(t.Summary, ProseBytesMax)
	t.NotFor = abi.Printable(t.NotFor, ProseBytesMax)
	maps.DeleteFunc(t.Inputs, func(name string, _ Input) bool { return !abi.ValidLabel(name) })
	for name, in := range t.Inputs {
		in.Label = abi.Printable(in.Label, NameBytesMax)
		in.Unit = abi.Printable(in.Unit, NameBytesMax)
		in.Help = abi.Printable(in.Help, ProseBytesMax)
		in.Example = abi.Printable(in.Example, ProseBytesMax)
		in.Reference = abi.Printable(in.Reference, ProseBytesMax)
		if in.Image != nil && in.Image.problem() != "" {
			in.Image = nil
		}
		cleanNames(in.Values)
		in.Range = in.clean()
		t.Inputs[name] = in
	}
	cleanNames(t.Labels)
	maps.DeleteFunc(t.Numbers, func(name string, _ Number) bool { return !abi.ValidLabel(name) })
	for name, n := range t.Numbers {
		t.Numbers[name] = Number{
			Label: abi.Printable(n.Label, NameBytesMax), Unit: abi.Printable(n.Unit, NameBytesMax),
		}
	}
	return t
}

// cleanNames cleans what people call things that have a name in a manifest.
func cleanNames(names map[string]string) {
	maps.DeleteFunc(names, func(name, _ string) bool { return !abi.ValidLabel(name) })
	for name, text := range names {
		names[name] = abi.Printable(text, NameBytesMax)
	}
}
