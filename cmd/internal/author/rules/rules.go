// Package rules compiles the bands, look-up tables and trees of a rules file to an exact forest,
// and generates the code through which a Brain uses it. docs/reference/rules.md has the format.
package rules

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

const (
	// BytesMax bounds the size of a file.
	BytesMax = 16 << 20
	// stepsMax bounds a column's ends and its width, in units of its last decimal. A key then has 32
	// bits, and a float is far more precise than stepSlack.
	stepsMax, decimalsMax = 4e9, 9
	// stepSlack is the part of a step by which a number may miss its column's decimals.
	stepSlack = 1e-5
)

// A file is the content of a rules file.
type file struct {
	Rules      int               `json:"rules"`
	AnswerBits int               `json:"answer_bits"`
	Columns    []*column         `json:"columns"`
	Sum        []json.RawMessage `json:"sum"`
	Product    []json.RawMessage `json:"product"`

	warnings []string
	// disordered is set once a band was found out of order.
	disordered bool
}

// warnf adds a warning, unless the file has many.
func (f *file) warnf(format string, args ...any) {
	const warningsMax = 10
	text := fmt.Sprintf(format, args...)
	if len(f.warnings) < warningsMax && !slices.Contains(f.warnings, text) {
		f.warnings = append(f.warnings, text)
	}
}

// A column maps its numbers or Values to the keys from 1 on. The key 0 is a missing value.
type column struct {
	Name     string   `json:"name"`
	Min      float64  `json:"min"`
	Max      float64  `json:"max"`
	Decimals int      `json:"decimals"`
	Values   []string `json:"values"`
	Optional bool     `json:"optional"`

	index int
	keys  map[string]uint64
	// used is set once a rule reads the column.
	used bool
}

func parse(text []byte) (*file, error) {
	tokens := json.NewDecoder(bytes.NewReader(text))
	f := &file{AnswerBits: abi.AnswerBitsMax}
	err := f.checkValue(tokens, "", 2*forest.HeightMax+3)
	at := tokens.InputOffset()
	if _, end := tokens.Token(); err == nil && !errors.Is(end, io.EOF) {
		err = errors.New("unexpected text after the last brace")
	} else if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	if err != nil {
		return nil, ingest.At(string(text), at, "%v", err)
	}
	switch err := decode(text, f); {
	case err != nil:
		return nil, err
	case f.Rules != 1:
		return nil, errors.New(`the file must have "rules": 1, the version of its format`)
	case len(f.Sum) == 0 == (len(f.Product) == 0):
		return nil, errors.New(`list the rules under either "sum" or "product"`)
	case len(f.Columns) == 0 || len(f.Columns) > forest.ColumnsMax || slices.Contains(f.Columns, nil):
		return nil, fmt.Errorf(`"columns" must describe 1 to %d columns`, forest.ColumnsMax)
	}
	for i, c := range f.Columns {
		if f.indexOf(c.Name) != i {
			return nil, fmt.Errorf("column %.80q is listed twice", c.Name)
		} else if err := c.complete(i); err != nil {
			return nil, fmt.Errorf("column %.80q: %w", c.Name, err)
		}
	}
	return f, nil
}

// checkValue skips the value of a member, whose name is in capitals, or "" for an entry of a list
// or a table. It refuses a repeated name, of which package json would keep the last, and warns of
// the first band that is out of order.
func (f *file) checkValue(d *json.Decoder, member string, depth int) error {
	open, err := d.Token()
	if _, nested := open.(json.Delim); !nested {
		return err
	} else if depth == 0 {
		return errors.New("the rules are nested too deeply")
	}

	previous := math.Inf(-1)
	for seen := make(map[string]bool); d.More(); {
		var name, child string
		if open == json.Delim('{') {
			token, err := d.Token()
			if err != nil {
				return err
			}

			// Package json ignores the case of a member, but not that of a table's value.
			name = fmt.Sprint(token)
			if member != "FROM" && member != "TABLE" {
				name = strings.ToUpper(strings.ToLower(name))
				child = name
			}
			if seen[name] {
				return fmt.Errorf("%.80q is listed twice", token)
			}
			seen[name] = true
		}

		if start, err := strconv.ParseFloat(name, 64); err == nil && member == "FROM" {
			if start < previous && !f.disordered {
				f.disordered = true
				f.warnf("the band from %v is listed after that from %v; bands apply in the order of their "+
					"numbers, so check for a typo", start, previous)
			}
			previous = start
		}
		if err := f.checkValue(d, child, depth-1); err != nil {
			return err
		}
	}
	_, err = d.Token()
	return err
}

func decode(text []byte, into any) error {
	d := json.NewDecoder(bytes.NewReader(text))
	d.DisallowUnknownFields()
	err := d.Decode(into)
	if e, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return fmt.Errorf("unexpected %.40s for %q", e.Value, e.Field)
	}
	return err
}

func (f *file) indexOf(name string) int {
	return slices.IndexFunc(f.Columns, func(c *column) bool { return c.Name == name })
}

// column returns a column that a rule reads.
func (f *file) column(name string) (*column, error) {
	at := f.indexOf(name)
	if at < 0 {
		return nil, fmt.Errorf(`the column %.80q is not listed under "columns"`, name)
	}
	f.Columns[at].used = true
	return f.Columns[at], nil
}

var identifier = regexp.MustCompile(`^[a-z][a-z0-9_]{0,63}$`)

// complete checks a column. One with Values gets their indices as its numbers.
func (c *column) complete(index int) error {
	c.index, c.keys = index, make(map[string]uint64)
	for i, v := range c.Values {
		unprintable := strings.ContainsFunc(v, func(r rune) bool { return !unicode.IsPrint(r) })
		if v == "" || unprintable || c.keys[v] != 0 {
			return fmt.Errorf("the value %.80q is empty, unprintable or listed twice", v)
		}
		c.keys[v] = uint64(i + 1)
	}
	switch numeric := len(c.Values) == 0; {
	case !identifier.MatchString(c.Name):
		return errors.New("a name must start with a-z, and have up to 64 of a-z, 0-9 and _")
	case !numeric && c.Min == 0 && c.Max == 0 && c.Decimals == 0:
		c.Max = float64(len(c.Values) - 1)
	case !numeric || c.Min >= c.Max:
		return errors.New(`give either "values", or "min" and a larger "max"`)
	case c.Decimals < 0 || c.Decimals > decimalsMax:
		return fmt.Errorf(`"decimals" must be from 0 to %d`, decimalsMax)
	case max(c.Max, -c.Min, c.Max-c.Min)*c.Scale() > stepsMax:
		return errors.New("it exceeds 4 billion steps; use fewer decimals or a smaller range")
	case c.value(1) != c.Min || c.value(c.Last()) != c.Max:
		return errors.New(`"min" or "max" has more than "decimals" decimals`)
	}
	return nil
}

// Scale returns the factor that makes integers of the column's numbers.
func (c *column) Scale() float64 { return math.Pow10(c.Decimals) }

// Origin returns the difference between such an integer and its key.
func (c *column) Origin() float64 { return math.Round(c.Min*c.Scale()) - 1 }

// Last returns the largest key.
func (c *column) Last() uint64 { return uint64(math.Round(c.Max*c.Scale()) - c.Origin()) }

// Expected describes the values that the column accepts.
func (c *column) Expected() string {
	ends := strconv.FormatFloat(c.Min, 'f', -1, 64) + " to " + strconv.FormatFloat(c.Max, 'f', -1, 64)
	switch {
	case len(c.Values) > 0:
		return c.Name + " must be one of " + ingest.List(c.Values)
	case c.Decimals == 0:
		return c.Name + " must be a whole number from " + ends
	}
	return fmt.Sprintf("%s must be a multiple of %.*f from %s", c.Name, c.Decimals, 1/c.Scale(), ends)
}

func (c *column) value(key uint64) float64 { return (float64(key) + c.Origin()) / c.Scale() }

// key returns the key of a value in a rule.
func (c *column) key(text string) (uint64, error) {
	key := c.keys[text]
	v, err := strconv.ParseFloat(text, 64)
	if len(c.Values) == 0 && err == nil && v >= c.Min && v <= c.Max {
		if key = uint64(math.Round(v*c.Scale()) - c.Origin()); c.value(key) != v {
			key = 0
		}
	}
	if key == 0 {
		return 0, fmt.Errorf("%s, not %.80q", c.Expected(), text)
	}
	return key, nil
}
