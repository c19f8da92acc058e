package about

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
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
func (s *Section) Notices(m *abi.Manifest, r Request) []string {
	if s == nil {
		return nil
	}
	var notices, missing []string
	known := s.rules()
	for _, f := range m.Request {
		if f.Type == abi.FieldText || f.Type == abi.FieldEnum {
			if text, ok := r.Text(f.Name); !ok {
				missing = append(missing, f.Name)
			} else if known[f.Name].unseen(text) {
				notices = append(notices, unseenNotice(f.Name, fmt.Sprintf("%.80q", text)))
			} else if english.Guesses(m, text) {
				notices = append(notices, english.Notice)
			}
			continue
		}
		if f.Type == abi.FieldArray {
			// One notice stands for the array, because all its elements tend to be off together.
			if _, given := r.Number(f.Name, "0"); !given {
				missing = append(missing, f.Name)
			} else if name, v, found := known[f.Name].firstOutside(f, r.Number); found {
				notices = append(notices, known[f.Name].outsideNotice(name, v))
			}
			continue
		}
		for _, key := range keysOf(f, r) {
			name := cmp.Or(key, f.Name)
			in := known[name]
			switch v, ok := r.Number(f.Name, key); {
			case !ok || in.meansMissing(v):
				missing = append(missing, name)
			case len(in.Categories) > 0 && in.unseen(number(v)): // Formatting is slow.
				notices = append(notices, unseenNotice(name, number(v)))
			case !in.Contains(v):
				notices = append(notices, in.outsideNotice(name, v))
			}
		}
	}
	warns := func(t Text) bool { return t.WarnMissing }
	if missing != nil && slices.ContainsFunc(slices.Collect(maps.Values(s.Languages)), warns) {
		notices = append(notices, wording.MissingNotice(missing))
	}
	return notices
}

// keysOf returns the keys that a request can have in a field of numbers.
func keysOf(f abi.Field, r Request) []string {
	if f.Type == abi.FieldNumber || f.Type == abi.FieldBoolean {
		return []string{""}
	}
	selected, _ := r.Text(f.KeysBy)
	return f.Keys[selected]
}

func (in Input) unseen(value string) bool {
	return len(in.Categories) > 0 && !slices.Contains(in.Categories, value)
}

func unseenNotice(name, value string) string {
	return wording.ValueNotice(name, value, "a category that the model was not trained on")
}

func (in Input) outsideNotice(name string, v float64) string {
	value := number(v)
	if math.Abs(v) == math.MaxFloat64 { // It stands for infinity in a request.
		value = "infinite"
	}

	limits := strings.TrimSpace(in.Limits() + " " + in.Unit)
	return wording.ValueNotice(name, value,
		"outside its usual range of "+limits+": check the value and its unit")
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
