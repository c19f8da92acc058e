package recipe

import (
	"errors"
	"slices"
	"strconv"
	"strings"
)

const (
	// Version is the version of the format that this package reads and writes.
	Version = 1
	// BytesMax bounds a recipe. Together with the guest it must fit into a module.
	BytesMax = 1<<22 - 1
	// firstLine is that of every recipe of this version.
	firstLine = "cerberus recipe 1"
)

// ErrRecipe is wrapped by all errors about a recipe's text.
var ErrRecipe = errors.New("recipe")

// Recipe has the lines of the three sections. Line has the types of each.
type Recipe struct {
	Encode, Infer, Decode []Line
}

// Line is one line of a recipe: a pointer to one of the types of this package.
type Line interface {
	// words reads the line's fields from words, or writes them.
	words(c *codec)
}

// Section is one of the three parts of a recipe.
type Section string

// The sections, in their order.
const (
	Encode Section = "encode"
	Infer  Section = "infer"
	Decode Section = "decode"
)

// LineError says what is wrong with a line.
type LineError struct {
	// Number is that of the line in the text, from 1 on.
	Number int
	Reason string
}

// Error implements error.
func (e *LineError) Error() string {
	return "recipe, line " + strconv.Itoa(e.Number) + ": " + e.Reason
}

// Unwrap returns [ErrRecipe].
func (e *LineError) Unwrap() error { return ErrRecipe }

// Parse reads a recipe.
func Parse(text string) (*Recipe, error) {
	r := &Recipe{}
	if err := r.parse(text, Encode, Infer, Decode); err != nil {
		return nil, err
	}
	return r, nil
}

// ParseSection reads the lines of one section and skips the others.
func ParseSection(text string, s Section) ([]Line, error) {
	r := &Recipe{}
	if err := r.parse(text, s); err != nil {
		return nil, err
	}
	return *r.section(s), nil
}

func (r *Recipe) section(s Section) *[]Line {
	switch s {
	case Encode:
		return &r.Encode
	case Infer:
		return &r.Infer
	default:
		return &r.Decode
	}
}

func (r *Recipe) parse(text string, wanted ...Section) error {
	if len(text) > BytesMax {
		return &LineError{1, "the recipe has " + strconv.Itoa(len(text)) + " bytes, and at most " +
			strconv.Itoa(BytesMax) + " are allowed"}
	}
	var (
		began bool
		in    Section
		words []string
	)
	number := 0
	for line := range strings.SplitSeq(text, "\n") {
		number++
		line = strings.TrimSpace(line)
		next := Section(line)
		switch {
		case line == "" || line[0] == '#':
			continue
		case !began:
			if line != firstLine {
				return &LineError{number, "a recipe that this program can read begins with " + firstLine}
			}
			began = true
			continue
		case next == Encode && in == "", next == Infer && in == Encode, next == Decode && in == Infer:
			in = next
			continue
		case in == "":
			return &LineError{number, "the line " + string(Encode) + " comes first"}
		case !slices.Contains(wanted, in):
			continue
		}
		var ok bool
		if words, ok = split(line, words[:0]); !ok {
			return &LineError{number, "a word in quotes has no end, or no space behind it"}
		}
		l, reason := parseLine(in, words)
		if reason != "" {
			return &LineError{number, reason}
		}
		to := r.section(in)
		*to = append(*to, l)
	}
	if in != Decode {
		return &LineError{number, "a recipe has the sections encode, infer and decode, in this order"}
	}
	return nil
}

// Text writes the recipe in its one form.
func (r *Recipe) Text() string {
	b := append([]byte(firstLine), '\n')
	for _, s := range []Section{Encode, Infer, Decode} {
		b = append(b, '\n')
		b = append(append(b, s...), '\n')
		for _, l := range *r.section(s) {
			b = append(AppendLine(b, l), '\n')
		}
	}
	return string(b)
}

// AppendLine appends a line's text, without a line end.
func AppendLine(b []byte, l Line) []byte {
	c := codec{writing: true}
	l.words(&c)
	for i, w := range c.list {
		if i > 0 {
			b = append(b, ' ')
		}
		b = appendWord(b, w, c.quoted[i])
	}
	return b
}
