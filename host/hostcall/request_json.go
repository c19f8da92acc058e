package hostcall

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

type valueKind int

const (
	kindAbsent valueKind = iota
	kindText
	kindNumber
	kindNumbers
	kindArray
	kindBoolean
)

// String names the kind for error messages.
func (k valueKind) String() string {
	return [...]string{
		"absent", "a string", "a number", "an object of numbers", "an array", "true or false",
	}[k]
}

// value is one member of a request document.
type value struct {
	kind     valueKind
	text     string
	number   float64
	numbers  map[string]float64
	elements []float64
}

// parser reads the one form that a request can have: an object whose members are strings,
// numbers, Booleans, and objects or arrays of numbers. encoding/json alone would let a later member
// replace an earlier one of the same name.
type parser struct {
	dec      ingest.Tokenizer
	manifest *abi.Manifest
}

func parseObject(m *abi.Manifest, doc string) (map[string]value, error) {
	dec, valid := ingest.NewTokenizer(doc)
	if !valid {
		return nil, syntaxError(doc)
	}
	p := parser{dec, m}
	if t, err := dec.Token(); err != nil || t != json.Delim('{') {
		return nil, requestError("", "is not a JSON object")
	}
	members := map[string]value{}
	for dec.More() {
		name, err := p.name("")
		if err != nil {
			return nil, err
		}
		if _, twice := members[name]; twice {
			return nil, requestError(name, "is given twice")
		}
		if members[name], err = p.member(name); err != nil {
			return nil, err
		}
	}
	return members, nil
}

// syntaxError says where a document is not JSON, and what often is the reason. It quotes nothing.
func syntaxError(doc string) error {
	var syntax *json.SyntaxError
	if !errors.As(json.Unmarshal([]byte(doc), new(json.RawMessage)), &syntax) {
		return requestError("", "is not JSON")
	}
	if strings.TrimSpace(doc) == "" {
		return requestError("", "is empty, not JSON")
	}
	at := max(0, min(int(syntax.Offset), len(doc))-1)
	hint := ""
	switch {
	case strings.ContainsAny(doc[at:min(len(doc), at+3)], quotes[1:]):
		hint = "; names and strings need straight double quotes, as in {\"name\": \"text\"}"
	case strings.HasPrefix(strings.TrimSpace(doc), "{") && !strings.Contains(doc, `"`):
		hint = "; if a shell removed the quotes, save the document to a file and pass @FILE"
	}
	return requestError("", "%v", ingest.At(doc, int64(at), "invalid JSON at this position%s", hint))
}

func (p parser) name(at string) (string, error) {
	t, err := p.dec.Token()
	name, ok := t.(string)
	if err != nil || !ok {
		return "", requestError(at, "is not JSON")
	}
	return name, nil
}

func (p parser) member(name string) (value, error) {
	t, err := p.dec.Token()
	if err != nil {
		return value{}, requestError(name, "is not JSON")
	}
	switch t := t.(type) {
	case string:
		return value{kind: kindText, text: ingest.Normal(t)}, nil
	case json.Number:
		v, err := t.Float64()
		if err != nil {
			return value{}, notFinite(name)
		}
		return value{kind: kindNumber, number: v}, nil
	case bool:
		if t {
			return value{kind: kindBoolean, number: 1}, nil
		}
		return value{kind: kindBoolean}, nil
	case json.Delim:
		if t == '{' {
			return p.object(name)
		}
		return p.array(name)
	}
	return value{}, requestError(name, "is null, which is not a valid field type")
}

// array reads the elements of an array, and its closing bracket.
func (p parser) array(name string) (value, error) {
	if f, _ := p.manifest.Field(name); f.Type != abi.FieldArray {
		return value{}, requestError(name, "is an array, but the schema has no array of that name; its "+
			"fields are %s", fieldNames(p.manifest))
	}

	v := value{kind: kindArray}
	for {
		t, err := p.dec.Token()
		if err != nil {
			return value{}, requestError(name, "is not JSON")
		}
		if t == json.Delim(']') {
			return v, nil
		}

		number, _ := t.(json.Number)
		x, err := number.Float64()
		if err != nil {
			return value{}, elementError(fmt.Sprintf("%s[%d]", name, len(v.elements)), t)
		}
		v.elements = append(v.elements, x)
	}
}

// elementError returns the error for an element of an array that is not a finite number.
func elementError(at string, t json.Token) error {
	_, isNumber := t.(json.Number)
	switch {
	case isNumber:
		return notFinite(at)
	case t == nil:
		return requestError(at, "is null, but every element needs a number")
	case t == json.Delim('['):
		return requestError(at, "is an array, not a number: flatten the outer array")
	}
	return requestError(at, "is not a number")
}

func (p parser) object(name string) (value, error) {
	numbers := map[string]float64{}
	for p.dec.More() {
		key, err := p.name(name)
		if err != nil {
			return value{}, err
		}
		if _, twice := numbers[key]; twice {
			return value{}, requestError(name+"."+key, "is given twice")
		}
		t, err := p.dec.Token()
		n, ok := t.(json.Number)
		if err != nil || !ok {
			return value{}, requestError(name+"."+key, "is not a number")
		}
		if numbers[key], err = n.Float64(); err != nil {
			return value{}, notFinite(name + "." + key)
		}
	}
	if _, err := p.dec.Token(); err != nil { // the closing brace
		return value{}, requestError(name, "is not JSON")
	}
	return value{kind: kindNumbers, numbers: numbers}, nil
}

// notFinite returns the error for a number that is out of range. JSON has no other infinity.
func notFinite(at string) error { return requestError(at, "is not a finite number") }
