package about

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
)

// fallback is the language for people whose own has no texts.
const fallback = "en"

// Words holds the display texts of a Brain in one language.
type Words struct {
	// Language is the tag of the language, one of Languages; empty for the manifest's own words.
	Language string `json:"language"`
	// Languages are the tags that the module has texts for, sorted.
	Languages []string `json:"languages"`
	// Text has an entry for every input, label and number of the manifest, with at least a label.
	Text
	// Problem says why the module's section was ignored; empty if it was not.
	Problem string `json:"problem,omitempty"`
}

// Words returns the texts in a language, given by its BCP 47 tag. What is not said in it, is said
// in English, or else in the manifest's words. A nil Section has none.
func (s *Section) Words(language string, m *abi.Manifest) Words {
	w := Words{Languages: []string{}, Text: ofManifest(m)}
	if s == nil {
		return w
	}
	known := s.rules()
	for name, in := range w.Inputs {
		in.Range, in.Categories = known[name].Range, known[name].Categories
		in.Reference = known[name].Reference
		w.Inputs[name] = in
	}
	w.Languages = slices.AppendSeq(w.Languages, maps.Keys(s.Languages))
	slices.Sort(w.Languages)
	for _, want := range []string{fallback, language} {
		if tag := choose(w.Languages, want); tag != "" {
			w.Language = tag
			w.say(s.Languages[tag])
		}
	}
	for _, text := range s.Languages {
		w.Calibrated = w.Calibrated || text.Calibrated
		w.WarnMissing = w.WarnMissing || text.WarnMissing
	}
	w.Conversations = s.ReadsConversations(m)
	for name, in := range w.Inputs {
		in.Image = s.Image(name)
		w.Inputs[name] = in
	}
	return w
}

// ReadsConversations reports whether [Text.Conversations] holds. s may be nil.
func (s *Section) ReadsConversations(m *abi.Manifest) bool {
	if s == nil || len(m.Request) != 1 || m.Request[0].Type != abi.FieldText ||
		len(m.Answer.Labels) == 0 {
		return false
	}
	asks := func(t Text) bool { return t.Conversations }
	return slices.ContainsFunc(slices.Collect(maps.Values(s.Languages)), asks)
}

// Named returns a label of an answer as people call it.
func (w *Words) Named(label string) string {
	if name := w.Labels[label]; name != "" {
		return name
	}
	return label
}

// Quantity returns what people call a number of an answer, and its unit, empty if it has none.
func (w *Words) Quantity(name string) (label, unit string) {
	n := w.Numbers[name]
	return cmp.Or(n.Label, name), n.Unit
}

// say puts the texts that there are in the place of others.
func (w *Words) say(t Text) {
	put(&w.Title, t.Title)
	put(&w.Summary, t.Summary)
	put(&w.NotFor, t.NotFor)
	for name, in := range w.Inputs {
		other := t.Inputs[name]
		put(&in.Label, other.Label)
		put(&in.Unit, other.Unit)
		put(&in.Help, other.Help)
		put(&in.Example, other.Example)
		if len(other.Values) > 0 {
			if in.Values == nil {
				in.Values = make(map[string]string)
			}
			maps.Copy(in.Values, other.Values)
		}
		w.Inputs[name] = in
	}
	for name, n := range w.Numbers {
		put(&n.Label, t.Numbers[name].Label)
		put(&n.Unit, t.Numbers[name].Unit)
		w.Numbers[name] = n
	}
	for label := range w.Labels {
		if name := t.Labels[label]; name != "" {
			w.Labels[label] = name
		}
	}
}

func put(to *string, text string) {
	if text != "" {
		*to = text
	}
}

// ofManifest makes texts of what a manifest says.
func ofManifest(m *abi.Manifest) Text {
	t := Text{
		Title: m.Name, Summary: m.IntendedUse, NotFor: m.LimitsOfUse,
		Inputs: make(map[string]Input), Labels: make(map[string]string),
	}
	if len(m.Answer.Numbers) > 0 {
		t.Numbers = make(map[string]Number)
	}
	for _, name := range m.Answer.Numbers {
		t.Numbers[name] = Number{Label: name}
	}
	for name, known := range inputsOf(m) {
		in := Input{Label: name}
		if len(known.values) > 0 {
			in.Values = make(map[string]string, len(known.values))
		}
		for _, v := range known.values {
			in.Values[v] = v
		}
		t.Inputs[name] = in
	}
	for _, label := range m.Answer.Labels {
		t.Labels[label] = label
	}
	return t.clean()
}

// input is what a manifest says of one input.
type input struct {
	// values are those of an enum or a Boolean.
	values []string
	// number tells that it takes a number, which may be a code.
	number bool
	// textBytes is how many bytes a text may have; 0 for all but texts.
	textBytes int
	// length is the number of elements of an array; 0 for all other inputs.
	length int
}

// inputsOf returns what people fill in, by its names in the manifest.
func inputsOf(m *abi.Manifest) map[string]input {
	out := make(map[string]input)
	for _, f := range m.Request {
		in := input{
			values: f.Values, number: f.Type == abi.FieldNumber, textBytes: f.MaxBytes, length: f.Length,
		}
		if f.Type == abi.FieldBoolean {
			in.values = []string{"false", "true"}
		}
		out[f.Name] = in
	}
	for _, f := range m.Request {
		for _, keys := range f.Keys {
			for _, key := range keys {
				out[key] = input{values: out[key].values, number: true}
			}
		}
	}
	return out
}

// choose returns the tag that serves people who want a language: the same, a less exact one, or
// another variety of the language; empty if there is none.
func choose(tags []string, want string) string {
	for at := want; at != ""; at = at[:max(strings.LastIndexByte(at, '-'), 0)] {
		for _, tag := range tags {
			if strings.EqualFold(tag, at) {
				return tag
			}
		}
	}
	language, _, _ := strings.Cut(want, "-")
	for _, tag := range tags {
		if other, _, _ := strings.Cut(tag, "-"); strings.EqualFold(other, language) {
			return tag
		}
	}
	return ""
}

// validTag reports whether a text has the form of a BCP 47 tag: letters, then parts of letters and
// digits.
func validTag(tag string) bool {
	if len(tag) > tagBytesMax {
		return false
	}
	for i, part := range strings.Split(tag, "-") {
		if len(part) < 1 || len(part) > 8 || i == 0 && len(part) < 2 {
			return false
		}
		for _, c := range []byte(part) {
			letter := c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z'
			if !letter && (i == 0 || c < '0' || c > '9') {
				return false
			}
		}
	}
	return true
}
