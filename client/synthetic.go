package client

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/internal/rows"
)

// longRequest returns a synthetic request with the given public arguments that roughly maximizes a
// module's work: texts have their maximum length or hold a picture, and all numbers are present.
// They lie within their ranges, because a module may decline any other before it does its work.
func longRequest(
	m *abi.Manifest, texts *about.Section, args abi.Args, text func(bytes int) string,
) ([]byte, error) {
	inputs := texts.Words("", m).Inputs
	number := func(name string) float64 { return numberWithin(inputs[name].Range) }
	return syntheticRequest(m, texts, args, text, number)
}

// numberWithin returns the number in a range that is closest to 1.
func numberWithin(r about.Range) float64 {
	switch {
	case r.Min != nil && *r.Min > 1:
		return *r.Min
	case r.Max != nil && *r.Max < 1:
		return *r.Max
	}
	return 1
}

// syntheticRequest is [longRequest] with a number for each input's name.
func syntheticRequest(
	m *abi.Manifest, texts *about.Section, args abi.Args, text func(bytes int) string,
	number func(name string) float64,
) ([]byte, error) {
	doc := make(map[string]any, len(m.Request))
	textFields := 0
	for _, f := range m.Request {
		textFields += count(f.Type == abi.FieldText)
	}
	room := abi.RequestBytesMax / 2 / max(1, textFields)
	for _, f := range m.Request {
		switch f.Type {
		case abi.FieldText:
			doc[f.Name] = text(min(f.MaxBytes, room))
			if texts.Image(f.Name) != nil {
				doc[f.Name] = rows.SamplePicture
			}
		case abi.FieldEnum:
			doc[f.Name] = f.Values[0]
			if v, ok := args.Get(f.Name); ok {
				doc[f.Name] = v
			}
		case abi.FieldNumber:
			doc[f.Name] = number(f.Name)
		case abi.FieldArray:
			elements := make([]float64, f.Length)
			for i := range elements {
				elements[i] = number(f.Name)
			}
			doc[f.Name] = elements
		case abi.FieldBoolean:
			doc[f.Name] = true
		case abi.FieldNumbers:
			by, _ := args.Get(f.KeysBy)
			numbers := make(map[string]float64)
			for _, key := range f.Keys[by] {
				numbers[key] = number(key)
			}
			doc[f.Name] = numbers
		}
	}
	raw, err := json.Marshal(doc)
	if err != nil {
		return nil, err
	}
	return rows.Pictures(raw, m, texts)
}

// numberedWords returns a text of the given size whose words are distinct and unknown to any
// module.
func numberedWords(bytes int) string {
	var b strings.Builder
	for i := 0; b.Len() < bytes; i++ {
		b.WriteString("w" + strconv.Itoa(i*7919) + " ")
	}
	return b.String()[:bytes]
}

// common are words that a module is likely to know if it reads English.
const common = "the story is a long and funny one about people who never have enough time, but its " +
	"actors are good and the music is beautiful. It was not what we wanted to see this year: too much " +
	"work, bad weather, little money for the house, and no answer when they called the doctor. "

// commonWords returns a text of the given size that consists of common words.
func commonWords(bytes int) string {
	return strings.Repeat(common, bytes/len(common)+1)[:bytes]
}

// SampleRequest returns a synthetic request that fits the Brain's schema, for checking that a
// cluster answers. The Brain may decline it, or find its numbers out of range.
func (b *Brain) SampleRequest() ([]byte, error) {
	combinations := b.manifest.Combinations()
	if len(combinations) == 0 {
		return nil, fmt.Errorf("%w: Brain %s accepts no public arguments", ErrRefused, b.name)
	}
	inputs := b.texts.Words("", b.manifest).Inputs
	return syntheticRequest(b.manifest, b.texts, combinations[0], func(bytes int) string {
		return commonWords(min(bytes, sampleTextBytes))
	}, func(name string) float64 { return numberWithin(inputs[name].Range) })
}

// sampleTextBytes is the length of the texts in a sample request.
const sampleTextBytes = 40
