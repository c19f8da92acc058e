package reasons

import (
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
)

// A Feature is an input whose value differs from its reference, or all occurrences of a word.
type Feature struct {
	// Input is a field, a key of a field with several numbers, or an element such as "x[0]".
	Input, Word string
	// Value and Reference are empty if the input is missing, and for a word.
	Value, Reference string
}

// A Request is a request that is split into features.
type Request struct {
	Features []Feature

	inputs []input
}

// An input's value is the concatenation of its pieces.
type input struct {
	field  abi.Field
	key    string
	words  bool
	pieces []piece
}

// A piece is a text, and the text that replaces it without its feature. A constant has none.
type piece struct {
	with, without string
	feature       int
}

const constant = -1

// word matches a character of the scripts that have no spaces, a run of other letters or digits, or
// a run of punctuation and symbols, which is its only group.
var word = regexp.MustCompile(`[\p{Han}\p{Hiragana}\p{Katakana}]|` +
	`(?:[^\PL\p{Han}\p{Hiragana}\p{Katakana}]|[\pM\pN_]|\b['’]\b)+|([\pP\pS]+)`)

// Split finds the features of a request. Public fields and pictures have none.
func Split(m *abi.Manifest, inputs map[string]about.Input, request about.Request) *Request {
	r := new(Request)
	for _, f := range m.Request {
		text, given := request.Text(f.Name)
		switch in := inputs[f.Name]; {
		case f.Public || in.Image != nil:
			r.add(f, "", text, text)
		case f.Type == abi.FieldText && given && in.Categories == nil && in.Reference == "":
			r.addWords(f, text)
		case f.Type == abi.FieldText || f.Type == abi.FieldEnum:
			r.add(f, "", text, in.Reference)
		case f.Type == abi.FieldBoolean:
			if v, ok := request.Number(f.Name, ""); ok {
				text = strconv.FormatBool(v != 0)
			}
			r.add(f, "", text, in.Reference)
		case f.Type == abi.FieldArray:
			r.addArray(f, request, in.Reference)
		default:
			keys := []string{""}
			if selected, _ := request.Text(f.KeysBy); f.Type == abi.FieldNumbers {
				keys = f.Keys[selected]
			}
			for _, key := range keys {
				value := ""
				if v, ok := request.Number(f.Name, key); ok {
					value = strconv.FormatFloat(v, 'f', -1, 64)
				}
				r.add(f, key, value, inputs[cmp.Or(key, f.Name)].Reference)
			}
		}
	}
	return r
}

func (r *Request) add(f abi.Field, key, value, reference string) {
	p := piece{value, reference, constant}
	if value != reference {
		p.feature = len(r.Features)
		r.Features = append(r.Features, Feature{cmp.Or(key, f.Name), "", value, reference})
	}
	r.inputs = append(r.inputs, input{f, key, false, []piece{p}})
}

// addArray makes a feature of each element that differs from the reference. Without a reference the
// array is one feature, because a request can only leave it out as a whole.
func (r *Request) addArray(f abi.Field, request about.Request, reference string) {
	var elements []string
	for i := range f.Length {
		if v, ok := request.Number(f.Name, strconv.Itoa(i)); ok {
			elements = append(elements, strconv.FormatFloat(v, 'f', -1, 64))
		}
	}

	if elements == nil || reference == "" {
		r.addWhole(f, elements, reference)
		return
	}

	in, separator := input{field: f}, "["
	for i, value := range elements {
		p := piece{value, reference, constant}
		if value != reference {
			p.feature = len(r.Features)
			name := fmt.Sprintf("%s[%d]", f.Name, i)
			r.Features = append(r.Features, Feature{name, "", value, reference})
		}
		in.pieces = append(in.pieces, piece{separator, "", constant}, p)
		separator = ","
	}
	in.pieces = append(in.pieces, piece{"]", "", constant})
	r.inputs = append(r.inputs, in)
}

// addWhole adds an array as one input. Its feature shows only the beginning of a long array.
func (r *Request) addWhole(f abi.Field, elements []string, reference string) {
	const shownMax = 3

	references := slices.Repeat([]string{reference}, f.Length)
	r.add(f, "", arrayOf(elements), arrayOf(references))

	i := r.inputs[len(r.inputs)-1].pieces[0].feature
	if i == constant || f.Length <= shownMax {
		return
	}
	if elements != nil {
		r.Features[i].Value = arrayOf(append(elements[:shownMax], "…"))
	} else {
		r.Features[i].Reference = arrayOf(append(references[:shownMax], "…"))
	}
}

// arrayOf writes elements as a JSON array. It returns "" if they are missing.
func arrayOf(elements []string) string {
	if len(elements) == 0 || elements[0] == "" {
		return ""
	}
	return "[" + strings.Join(elements, ",") + "]"
}

func (r *Request) addWords(f abi.Field, text string) {
	in, seen, end := input{field: f, words: true}, map[string]int{}, 0
	for _, at := range word.FindAllStringSubmatchIndex(text, -1) {
		w := text[at[0]:at[1]]
		i, ok := seen[strings.ToLower(w)]
		if !ok {
			i, seen[strings.ToLower(w)] = len(r.Features), len(r.Features)
			r.Features = append(r.Features, Feature{Input: f.Name, Word: w})
		}
		p := piece{w, "", i}
		if at[2] >= 0 {
			p.without = " " // its neighbours stay apart
		}
		in.pieces = append(in.pieces, piece{text[end:at[0]], "", constant}, p)
		end = at[1]
	}
	in.pieces = append(in.pieces, piece{text[end:], "", constant})
	r.inputs = append(r.inputs, in)
}

// Fix removes feature i, so that every document keeps it.
func (r *Request) Fix(i int) {
	r.Features = slices.Delete(r.Features, i, i+1)
	for _, in := range r.inputs {
		for k, p := range in.pieces {
			if p.feature == i {
				in.pieces[k].feature = constant
			} else if p.feature > i {
				in.pieces[k].feature--
			}
		}
	}
}

// Document returns the request in JSON, with references in place of the features that are not kept.
func (r *Request) Document(kept []bool) ([]byte, error) {
	fields := map[string]any{}
	for _, in := range r.inputs {
		var text strings.Builder
		for _, p := range in.pieces {
			if p.feature == constant || kept[p.feature] {
				text.WriteString(p.with)
			} else {
				text.WriteString(p.without)
			}
		}
		name, value := in.field.Name, text.String()
		if in.field.Type == abi.FieldNumbers && fields[name] == nil {
			fields[name] = map[string]json.Number{}
		}
		switch numbers, several := fields[name].(map[string]json.Number); {
		case value == "" && !in.words:
		case several:
			numbers[in.key] = json.Number(value)
		case in.field.Type == abi.FieldNumber:
			fields[name] = json.Number(value)
		case in.field.Type == abi.FieldArray, in.field.Type == abi.FieldBoolean:
			fields[name] = json.RawMessage(value)
		default:
			fields[name] = value
		}
	}
	return json.Marshal(fields)
}
