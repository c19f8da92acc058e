package rows

import (
	"encoding/json"
	"math"
	"strconv"
)

// A value is what a row gives one input. The zero value is a missing one.
type value struct {
	kind valueKind
	// number is that of a number, or 1 or 0 for a Boolean.
	number float64
	// text is that of a text. For a number it is its JSON, if that must be kept.
	text string
	// elements are those of an array. literals is nil, or has the text of each as a number has.
	elements []float64
	literals []string
}

type valueKind uint8

const (
	kindMissing valueKind = iota
	kindNumber
	kindBoolean
	kindText
	kindArray
)

func (v value) given() bool { return v.kind != kindMissing }

// literal returns the value of a number in JSON. One that is too large becomes infinite, which the
// schema refuses.
func literal(text string) value {
	n, err := strconv.ParseFloat(text, 64)
	if err != nil {
		n = math.Inf(1)
	}
	return value{kind: kindNumber, number: n, text: text}
}

// textIf returns a text, or a missing value unless given is set.
func textIf(given bool, text string) value {
	if !given {
		return value{}
	}
	return value{kind: kindText, text: text}
}

// MarshalJSON implements [json.Marshaler].
func (v value) MarshalJSON() ([]byte, error) { return v.appendJSON(nil), nil }

// appendJSON appends the bytes that package json would write. Journals and caches identify a row by
// them, so they must not change.
func (v value) appendJSON(b []byte) []byte {
	switch v.kind {
	case kindNumber:
		return appendNumber(b, v.number, v.text)
	case kindBoolean:
		return strconv.AppendBool(b, v.number == 1)
	case kindText:
		return appendText(b, v.text)
	case kindMissing:
		return append(b, "null"...)
	case kindArray:
	}

	b = append(b, '[')
	for i, element := range v.elements {
		if i > 0 {
			b = append(b, ',')
		}

		var text string
		if v.literals != nil {
			text = v.literals[i]
		}
		b = appendNumber(b, element, text)
	}
	return append(b, ']')
}

func appendText(b []byte, text string) []byte {
	quoted, _ := json.Marshal(text) //nolint:errchkjson // It fails for no string.
	return append(b, quoted...)
}

// appendNumber appends text, or v if that is empty.
func appendNumber(b []byte, v float64, text string) []byte {
	if text != "" {
		return append(b, text...)
	}
	if size := math.Abs(v); size == 0 || size >= 1e-6 && size < 1e21 {
		return strconv.AppendFloat(b, v, 'f', -1, 64)
	}

	// Package json writes e-07 as e-7.
	b = strconv.AppendFloat(b, v, 'e', -1, 64)
	if n := len(b); string(b[n-4:n-1]) == "e-0" {
		b = append(b[:n-2], b[n-1])
	}
	return b
}
