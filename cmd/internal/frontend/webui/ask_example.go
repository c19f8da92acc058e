package webui

import (
	"maps"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
)

// hasExample reports whether a Brain's author gave values to try it with.
func hasExample(b schema) bool {
	for _, in := range b.About("").Inputs {
		if in.Example != "" {
			return true
		}
	}
	return false
}

// inviting reports whether a Brain makes a good first question: it is free, needs no model to be
// downloaded, and takes one text, for which it has an example.
func inviting(b schema) bool {
	m := b.Manifest()
	if b.Price() != "" || m.IsLanguage() || len(m.Request) != 1 {
		return false
	}
	field := m.Request[0]
	in := b.About("").Inputs[field.Name]
	return field.Type == abi.FieldText && in.Image == nil && in.Example != ""
}

// exampleOf fills in the author's example. Choices that shape the form stay as they are, so that
// each form has its own.
func exampleOf(b schema, lang string, values filled) filled {
	inputs := b.About(lang).Inputs
	out := filled{text: maps.Clone(values.text)}
	for i, f := range b.Manifest().Request {
		name := fieldName(i)
		if _, chosen := out.text[name]; !chosen || f.Type != abi.FieldEnum {
			out.text[name] = inputs[f.Name].Example
		}
		for _, keys := range f.Keys {
			fillKeys(out.text, name, keys, inputs)
		}
	}
	return out
}

func fillKeys(text map[string]string, group string, keys []string, inputs map[string]about.Input) {
	for _, key := range keys {
		text[partName(group, key)] = inputs[key].Example
	}
}
