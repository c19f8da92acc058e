package about

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/english"
	"github.com/cerberus-host/cerberus/internal/wording"
)

// Request gives access to the inputs of a request. Its methods return false for an input that the
// request leaves out.
type Request interface {
	// Number returns a number field or a Boolean (1 or 0), whose key is "", a key of a numbers field,
	// or an element of an array, whose key is its index.
	Number(field, key string) (float64, bool)
	// Text returns a text or enum field.
	Text(field string) (string, bool)
}

// Notices returns a sentence for each reason to distrust the answer to a request that the Brain
// accepts: a number outside an advisory range, an unknown category, missing inputs, or a text that
// a shipped model cannot read. The sentences quote the request, so they are as private as it is. A
// nil Section has none.
func (s *Section) Notices(m *abi.Manifest, r Request) []string { return s.Noticer(m).Notices(r) }

// A Noticer finds the notices of many requests faster than [Section.Notices]. It is safe for
// concurrent use.
type Noticer struct {
	manifest *abi.Manifest
	// inputs has those of each field, by the public value that selects its keys.
	inputs       []map[string][]noticedInput
	warnsMissing bool
}

type noticedInput struct {
	Input
	name string
	// outside ends the notice for a number outside the range.
	outside string
}

// Noticer returns the Noticer for the requests of a manifest. That of a nil Section is nil, and
// finds no notices.
func (s *Section) Noticer(m *abi.Manifest) *Noticer {
	if s == nil {
		return nil
	}

	n, known := &Noticer{manifest: m}, s.rules()
	for _, text := range s.Languages {
		n.warnsMissing = n.warnsMissing || text.WarnMissing
	}

	for _, f := range m.Request {
		sets := f.Keys
		if f.Type != abi.FieldNumbers {
			sets = map[string][]string{"": {f.Name}}
		}

		inputs := make(map[string][]noticedInput)
		for selected, names := range sets {
			for _, name := range names {
				in := known[name]
				limits := strings.TrimSpace(in.Limits() + " " + in.Unit)
				outside := "outside its usual range of " + limits + ": check the value and its unit"
				inputs[selected] = append(inputs[selected], noticedInput{in, name, outside})
			}
		}
		n.inputs = append(n.inputs, inputs)
	}
	return n
}

// Notices is [Section.Notices].
func (n *Noticer) Notices(r Request) []string {
	if n == nil {
		return nil
	}

	var found findings
	for i := range n.manifest.Request {
		f := &n.manifest.Request[i]
		selected := ""
		if f.Type == abi.FieldNumbers {
			selected, _ = r.Text(f.KeysBy)
		}
		inputs := n.inputs[i][selected]

		switch f.Type {
		case abi.FieldText, abi.FieldEnum:
			found.addText(n.manifest, &inputs[0], r)
		case abi.FieldArray:
			found.addArray(f, &inputs[0], r)
		case abi.FieldNumber, abi.FieldBoolean:
			v, given := r.Number(f.Name, "")
			found.addNumber(&inputs[0], v, given)
		case abi.FieldNumbers:
			found.addNumbers(f, inputs, r)
		}
	}

	if found.missing != nil && n.warnsMissing {
		return append(found.notices, wording.MissingNotice(found.missing))
	}
	return found.notices
}

// findings has the notices about a request's values, and the names of its missing inputs.
type findings struct{ notices, missing []string }

func (d *findings) addText(m *abi.Manifest, in *noticedInput, r Request) {
	switch text, given := r.Text(in.name); {
	case !given:
		d.missing = append(d.missing, in.name)
	case in.unseen(text):
		d.notices = append(d.notices, unseenNotice(in.name, fmt.Sprintf("%.80q", text)))
	case english.Guesses(m, text):
		d.notices = append(d.notices, english.Notice)
	}
}

// addArray adds at most one notice, because all elements tend to be off together.
func (d *findings) addArray(f *abi.Field, in *noticedInput, r Request) {
	if _, given := r.Number(f.Name, "0"); !given {
		d.missing = append(d.missing, f.Name)
	} else if name, v, found := in.firstElement(*f, r.Number, in.excludes); found {
		d.notices = append(d.notices, in.outsideNotice(name, v))
	}
}

// An orderedRequest has the numbers of a field in the order of its keys, with NaN for missing ones.
type orderedRequest interface{ Numbers(field string) []float64 }

func (d *findings) addNumbers(f *abi.Field, inputs []noticedInput, r Request) {
	var numbers []float64
	if ordered, ok := r.(orderedRequest); ok {
		numbers = ordered.Numbers(f.Name)
	}

	for i := range inputs {
		if len(numbers) == len(inputs) {
			d.addNumber(&inputs[i], numbers[i], !math.IsNaN(numbers[i]))
		} else {
			v, given := r.Number(f.Name, inputs[i].name)
			d.addNumber(&inputs[i], v, given)
		}
	}
}

func (d *findings) addNumber(in *noticedInput, v float64, given bool) {
	switch {
	case !given || in.meansMissing(v):
		d.missing = append(d.missing, in.name)
	case len(in.Categories) > 0 && in.unseen(number(v)): // Formatting is slow.
		d.notices = append(d.notices, unseenNotice(in.name, string(appendShort(nil, v))))
	case !in.Contains(v):
		d.notices = append(d.notices, in.outsideNotice(in.name, v))
	}
}

func (in Input) unseen(value string) bool {
	return len(in.Categories) > 0 && !slices.Contains(in.Categories, value)
}

func unseenNotice(name, value string) string {
	return wording.ValueNotice(name, value, "a category that the model was not trained on")
}

func (in *noticedInput) outsideNotice(name string, v float64) string {
	if math.Abs(v) == math.MaxFloat64 { // It stands for infinity in a request.
		return wording.ValueNotice(name, "infinite", in.outside)
	}

	var digits [32]byte
	return wording.ValueNotice(name, string(appendShort(digits[:0], v)), in.outside)
}

// appendShort appends a number as [number] writes it, but an extreme one with an exponent. Hundreds
// of digits would take longer than the padded time of a row allows, which a node can see.
func appendShort(b []byte, v float64) []byte {
	if size := math.Abs(v); size >= 1e21 || size > 0 && size < 1e-9 {
		return strconv.AppendFloat(b, v, 'e', -1, 64)
	}
	return strconv.AppendFloat(b, v, 'f', -1, 64)
}

// Categories returns the values that the model behind an input was trained on, or nil if the
// section does not list them. A nil Section has none.
func (s *Section) Categories(name string) []string {
	if s == nil {
		return nil
	}
	for _, tag := range s.tags() {
		if list := s.Languages[tag].Inputs[name].Categories; len(list) > 0 {
			return list
		}
	}
	return nil
}
