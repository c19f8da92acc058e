package gateway

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
)

// schemaDialect identifies the version of JSON Schema.
const schemaDialect = "https://json-schema.org/draft/2020-12/schema"

// Schema is the subset of JSON Schema that describes requests. It describes their canonical form:
// clients also accept looser ones, such as a number in quotes. A text's limit is in bytes, so a
// text outside ASCII can be too long although it passes MaxLength.
//
//nolint:tagliatelle // JSON Schema defines the names
type Schema struct {
	Dialect     string `json:"$schema,omitempty"`
	Type        string `json:"type,omitempty"`
	Title       string `json:"title,omitempty"`
	Description string `json:"description,omitempty"`

	Const     any      `json:"const,omitempty"`
	Enum      []string `json:"enum,omitempty"`
	MaxLength int      `json:"maxLength,omitempty"`
	Minimum   *float64 `json:"minimum,omitempty"`
	Maximum   *float64 `json:"maximum,omitempty"`

	Items    *Schema `json:"items,omitempty"`
	MinItems int     `json:"minItems,omitempty"`
	MaxItems int     `json:"maxItems,omitempty"`

	Properties           map[string]*Schema `json:"properties,omitempty"`
	PropertyNames        *Schema            `json:"propertyNames,omitempty"`
	Required             []string           `json:"required,omitempty"`
	AdditionalProperties *bool              `json:"additionalProperties,omitempty"`

	AnyOf []*Schema `json:"anyOf,omitempty"`
	AllOf []*Schema `json:"allOf,omitempty"`
	If    *Schema   `json:"if,omitempty"`
	Then  *Schema   `json:"then,omitempty"`
}

// requestSchema returns the schema of a Brain's requests.
func requestSchema(m *abi.Manifest, words about.Words) *Schema {
	s := objectSchema()
	s.Dialect = schemaDialect
	for _, f := range m.Request {
		s.Properties[f.Name] = fieldSchema(f, words)
		if !f.Optional {
			s.Required = append(s.Required, f.Name)
		}
		if f.KeysBy == "" {
			continue
		}
		for _, value := range slices.Sorted(maps.Keys(f.Keys)) {
			keys := &Schema{PropertyNames: &Schema{Enum: f.Keys[value]}}
			s.AllOf = append(s.AllOf, &Schema{
				If:   &Schema{Properties: map[string]*Schema{f.KeysBy: {Const: value}}},
				Then: &Schema{Properties: map[string]*Schema{f.Name: keys}},
			})
		}
	}
	return s
}

// objectSchema returns the schema of an object that has only the properties that are added to it.
func objectSchema() *Schema {
	return &Schema{
		Type: "object", Properties: make(map[string]*Schema), AdditionalProperties: new(bool),
	}
}

func fieldSchema(f abi.Field, words about.Words) *Schema {
	in := words.Inputs[f.Name]
	s, note := &Schema{Type: "string"}, ""
	switch f.Type {
	case abi.FieldNumber:
		return numberSchema(f.Name, in)
	case abi.FieldNumbers:
		s, in = objectSchema(), about.Input{Label: in.Label, Help: in.Help}
		for _, keys := range f.Keys {
			for _, key := range keys {
				s.Properties[key] = numberSchema(key, words.Inputs[key])
			}
		}
	case abi.FieldArray:
		element := numberSchema(f.Name, about.Input{Label: f.Name, Unit: in.Unit, Range: in.Range})
		s = &Schema{Type: "array", Items: element, MinItems: f.Length, MaxItems: f.Length}
	case abi.FieldBoolean:
		s.Type = "boolean"
	case abi.FieldEnum:
		s.Enum = f.Values
		if f.Public {
			note = "Sent in clear."
		}
	case abi.FieldText:
		if in.Image != nil {
			// The limit applies to the converted picture.
			note = `A picture: a PNG or JPEG file as a "data:" URL in base64, or a plain PGM file.`
		} else {
			s.MaxLength, note = f.MaxBytes, fmt.Sprintf("At most %d bytes of UTF-8.", f.MaxBytes)
		}
	}
	return s.annotate(f.Name, in, note)
}

// numberSchema limits a number only if clients refuse it outside its range.
func numberSchema(name string, in about.Input) *Schema {
	s := &Schema{Type: "number"}
	if in.Whole {
		s.Type = "integer"
	}

	var notes []string
	if in.Unit != "" {
		notes = append(notes, "In "+in.Unit+".")
	}
	switch limits := in.Limits(); {
	case limits == "":
	case in.Advisory:
		notes = append(notes, "Usually "+limits+".")
	case in.Missing != nil:
		s.AnyOf = []*Schema{{Minimum: in.Min, Maximum: in.Max}, {Const: *in.Missing}}
	default:
		s.Minimum, s.Maximum = in.Min, in.Max
	}
	if in.Missing != nil {
		notes = append(notes, fmt.Sprintf("%v stands for a missing value.", *in.Missing))
	}
	return s.annotate(name, in, notes...)
}

// annotate adds the author's texts about an input and further sentences to s, and returns s.
func (s *Schema) annotate(name string, in about.Input, notes ...string) *Schema {
	if in.Label != name {
		s.Title = in.Label
	}
	var named []string
	for _, value := range slices.Sorted(maps.Keys(in.Values)) {
		if in.Values[value] != value {
			named = append(named, value+" = "+in.Values[value])
		}
	}
	notes = append([]string{in.Help}, notes...)
	switch {
	case named != nil:
		notes = append(notes, "Values: "+strings.Join(named, "; ")+".")
	case in.Categories != nil && in.Help == "":
		known := abi.Printable(strings.Join(in.Categories, ", "), about.ProseBytesMax)
		notes = append(notes, "Known values: "+known+".")
	}
	s.Description = strings.Join(slices.DeleteFunc(notes, func(n string) bool { return n == "" }), " ")
	return s
}
