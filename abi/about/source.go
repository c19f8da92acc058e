package about

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/suggest"
)

// ParseSource parses the about.json that an author writes next to a manifest. Unlike [Parse], it
// rejects everything that readers would skip or change. An error wraps [ErrSource] and names the
// line and the problem.
func ParseSource(file []byte, m *abi.Manifest) (*Section, error) {
	if len(file) > BytesMax {
		return nil, fmt.Errorf("%w: it has %d bytes, more than %d", ErrSource, len(file), BytesMax)
	}
	p := &source{
		file: file, decoder: json.NewDecoder(bytes.NewReader(file)),
		inputs: inputsOf(m), labels: m.Answer.Labels, numbers: m.Answer.Numbers,
		ranges: make(map[string]Range), manifest: m,
	}
	if !utf8.Valid(file) {
		at := bytes.IndexFunc(file, func(r rune) bool { return r == utf8.RuneError })
		return nil, p.errorAt(int64(at), "invalid UTF-8")
	}
	s, err := p.section()
	if err != nil {
		return nil, err
	}
	if _, err := p.decoder.Token(); !errors.Is(err, io.EOF) {
		return nil, p.errorf("unexpected data after the end of the document")
	}
	return s, nil
}

// source reads a file token by token, so that each complaint can name a line.
type source struct {
	manifest *abi.Manifest
	file     []byte
	decoder  *json.Decoder
	inputs   map[string]input
	labels   []string
	numbers  []string
	// ranges are those that were read, by the names of inputs.
	ranges map[string]Range
}

// members reads the values of an object's members. Each gets its path, for errors.
type members map[string]func(path string) error

func (p *source) section() (*Section, error) {
	s := &Section{Languages: make(map[string]Text)}
	err := p.fields("", members{
		"about": func(path string) error {
			token, err := p.token()
			if err == nil && token != float64(Version) {
				err = p.errorf("%s must be %d", path, Version)
			}
			s.About = Version
			return err
		},
		"reasons": func(path string) (err error) {
			s.Reasons, err = p.reasons(path)
			return err
		},
		"languages": func(path string) error {
			return p.object(path, func(tag, path string) (err error) {
				if !validTag(tag) {
					return p.errorf("%.80q is not a language tag, such as de or pt-BR", tag)
				}
				s.Languages[tag], err = p.text(path)
				return err
			})
		},
	})
	switch {
	case err != nil:
		return nil, err
	case s.About == 0:
		return nil, p.errorf("\"about\": %d is missing", Version)
	case len(s.Languages) == 0:
		return nil, p.errorf("languages is empty: add one, such as \"en\": {\"title\": \"…\"}")
	}
	return s, nil
}

func (p *source) text(path string) (Text, error) {
	var t Text
	err := p.fields(path, members{
		"title":         p.string(&t.Title, NameBytesMax),
		"summary":       p.string(&t.Summary, ProseBytesMax),
		"not_for":       p.string(&t.NotFor, ProseBytesMax),
		"calibrated":    p.bool(&t.Calibrated),
		"warn_missing":  p.bool(&t.WarnMissing),
		"conversations": p.bool(&t.Conversations),
		"inputs": func(path string) error {
			t.Inputs = make(map[string]Input)
			return p.object(path, func(name, path string) error {
				known, ok := p.inputs[name]
				if !ok {
					return p.unknown("the manifest has no input", name, slices.Collect(maps.Keys(p.inputs)))
				}
				in, err := p.input(path, known)
				t.Inputs[name] = in
				return cmp.Or(err, p.checkRange(path, name, in.Range))
			})
		},
		"labels": p.names(&t.Labels, func(name string) error {
			if !slices.Contains(p.labels, name) {
				return p.unknown("the manifest has no label", name, p.labels)
			}
			return nil
		}),
		"numbers": func(path string) error {
			t.Numbers = make(map[string]Number)
			return p.object(path, func(name, path string) error {
				if !slices.Contains(p.numbers, name) {
					return p.unknown("the manifest's answer.numbers has no entry", name, p.numbers)
				}
				var n Number
				err := p.fields(path, members{
					"label": p.string(&n.Label, NameBytesMax), "unit": p.string(&n.Unit, NameBytesMax),
				})
				t.Numbers[name] = n
				return err
			})
		},
	})
	return t, err
}

func (p *source) input(path string, known input) (Input, error) {
	var in Input
	err := p.fields(path, members{
		"label":   p.string(&in.Label, NameBytesMax),
		"unit":    p.string(&in.Unit, NameBytesMax),
		"help":    p.string(&in.Help, ProseBytesMax),
		"image":   p.image(&in.Image, known),
		"example": p.string(&in.Example, ProseBytesMax),
		"values": p.names(&in.Values, func(value string) error {
			switch {
			case slices.Contains(known.values, value), known.number && isNumber(value):
				return nil
			case known.number:
				return p.errorf("%s must be keyed by numbers such as 0 and 1.5, not %.80q", path, value)
			case len(known.values) == 0:
				return p.errorf("%s: only enum and number inputs can name their values", path)
			}
			return p.unknown("the manifest has no value", value, known.values)
		}),
		"min": p.limit(&in.Min, known), "max": p.limit(&in.Max, known),
		"other_units": p.units(&in.OtherUnits, known),
		"advisory":    p.bool(&in.Advisory),
		"missing":     p.limit(&in.Missing, known),
		"reference":   p.string(&in.Reference, ProseBytesMax),
		"categories":  p.categories(&in.Categories, known),
	})
	if err == nil && known.length > 0 {
		return in, p.checkArray(path, in, known.length)
	}
	return in, cmp.Or(err, p.checkValue(path, "example", in.Example, in, known),
		p.checkValue(path, "reference", in.Reference, in, known))
}

// checkArray refuses what cannot be said of an array. Its example is a whole array, and its
// reference is the number with which each element is compared.
func (p *source) checkArray(path string, in Input, length int) error {
	if in.Missing != nil {
		return p.errorf("%s: an array cannot have missing elements", path)
	}

	if in.Example != "" {
		var elements []*float64
		err := json.Unmarshal([]byte(in.Example), &elements)
		refused := func(v *float64) bool { return v == nil || !in.Contains(*v) }
		if err != nil || len(elements) != length || slices.ContainsFunc(elements, refused) {
			return p.errorf(`%s: the example must be a quoted array such as "[0.5, 1]", with %d numbers `+
				"that the input accepts", path, length)
		}
	}

	return p.checkValue(path, "reference", in.Reference, in, input{number: true})
}

// checkValue refuses an example or a reference that the Brain would refuse.
func (p *source) checkValue(path, role, value string, in Input, known input) error {
	switch {
	case value == "":
		return nil
	case len(known.values) > 0:
		if !slices.Contains(known.values, value) {
			return p.unknown(path+": the manifest has no value", value, known.values)
		}
	case known.number:
		v, err := strconv.ParseFloat(value, 64)
		if err != nil || !isNumber(value) || !in.Contains(v) {
			return p.errorf("%s: the %s %.80q is not a number that the input accepts", path, role, value)
		}
	case len(value) > known.textBytes:
		return p.errorf("%s: only text, number and enum inputs can have an example or a reference, "+
			"and it must fit max_bytes", path)
	}
	return nil
}

// isNumber reports whether a text is a number in the one form that readers look for.
func isNumber(text string) bool {
	n, err := strconv.ParseFloat(text, 64)
	return err == nil && json.Valid([]byte(text)) && strconv.FormatFloat(n, 'f', -1, 64) == text
}

// names returns a reader of an object from names, which check refuses or not, to texts.
func (p *source) names(to *map[string]string, check func(name string) error) func(string) error {
	return func(path string) error {
		*to = make(map[string]string)
		return p.object(path, func(name, path string) error {
			if err := check(name); err != nil {
				return err
			}
			var text string
			err := p.string(&text, NameBytesMax)(path)
			(*to)[name] = text
			return err
		})
	}
}

// string returns a reader of a text that people can be shown as it is.
func (p *source) string(to *string, bytesMax int) func(path string) error {
	return func(path string) error {
		token, err := p.token()
		if err != nil {
			return err
		}
		text, ok := token.(string)
		switch {
		case !ok:
			return p.errorf("%s must be a quoted string", path)
		case strings.TrimSpace(text) == "":
			return p.errorf("%s is empty: omit it", path)
		case len(text) > bytesMax:
			return p.errorf("%s has %d bytes, more than %d", path, len(text), bytesMax)
		}
		for _, r := range text {
			if s := string(r); abi.Printable(s, len(s)) != s {
				return p.errorf("%s contains the non-printing character %U: remove it, or use a plain space",
					path, r)
			}
		}
		*to = text
		return nil
	}
}

// bool returns a reader of true or false.
func (p *source) bool(to *bool) func(path string) error {
	return func(path string) error {
		token, err := p.token()
		if err != nil {
			return err
		}
		var ok bool
		if *to, ok = token.(bool); !ok {
			return p.errorf("%s must be true or false", path)
		}
		return nil
	}
}

// categories returns a reader of a list of values that an input accepts.
func (p *source) categories(to *[]string, known input) func(path string) error {
	return func(path string) error {
		token, err := p.token()
		if err == nil && token != json.Delim('[') {
			err = p.errorf("%s must be a list in brackets", path)
		}
		for err == nil && p.decoder.More() {
			if token, err = p.token(); err != nil {
				break
			}
			value, ok := token.(string)
			valid := known.number && isNumber(value) || value != "" && len(value) <= known.textBytes
			if !ok || !valid {
				return p.errorf("%s must list quoted values that a text or number input accepts", path)
			}
			*to = append(*to, value)
		}
		if err == nil {
			_, err = p.token() // the closing bracket
		}
		return err
	}
}

// fields reads an object of which all members are known.
func (p *source) fields(path string, known members) error {
	return p.object(path, func(name, path string) error {
		read, ok := known[name]
		if !ok {
			return p.unknown("unknown member", name, slices.Collect(maps.Keys(known)))
		}
		return read(path)
	})
}

// object reads an object. member gets each name, and the path of the value that it is to read.
func (p *source) object(path string, member func(name, path string) error) error {
	token, err := p.token()
	if err != nil {
		return err
	}
	if token != json.Delim('{') {
		return p.errorf("%s must be an object in braces", cmp.Or(path, "the file"))
	}
	seen := make(map[string]bool)
	for p.decoder.More() {
		token, err := p.token()
		if err != nil {
			return err
		}
		name, _ := token.(string) // the decoder lets nothing else pass
		if seen[name] {
			return p.errorf("duplicate member %.80q", name)
		}
		seen[name] = true
		if err := member(name, strings.TrimPrefix(path+"."+name, ".")); err != nil {
			return err
		}
	}
	_, err = p.token() // the closing brace
	return err
}

func (p *source) token() (json.Token, error) {
	token, err := p.decoder.Token()
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return nil, p.errorAt(int64(len(p.file)), "unexpected end of file: a brace or a quote is missing")
	}
	if syntax := (*json.SyntaxError)(nil); errors.As(err, &syntax) {
		return nil, p.errorAt(syntax.Offset, "%s", err.Error())
	}
	if err != nil {
		return nil, p.errorf("%s", err.Error()) // a number that is too large
	}
	return token, nil
}

// unknown refuses a name, and tells the nearest right one.
func (p *source) unknown(problem, name string, known []string) error {
	if len(known) == 0 {
		return p.errorf("%s %.80q", problem, name)
	}
	return p.errorf("%s %.80q; the closest match is %q", problem, name, suggest.Name(name, known))
}

// errorf is an error in the line of the last token.
func (p *source) errorf(format string, args ...any) error {
	return p.errorAt(p.decoder.InputOffset(), format, args...)
}

func (p *source) errorAt(offset int64, format string, args ...any) error {
	before := p.file[:min(offset, int64(len(p.file)))]
	return fmt.Errorf("%w: line %d: %s", ErrSource, 1+bytes.Count(before, []byte("\n")),
		fmt.Sprintf(format, args...))
}
