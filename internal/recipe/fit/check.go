package fit

import (
	"errors"
	"fmt"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// ErrFit is returned when a recipe does not fit its manifest. The error has a line for each reason.
var ErrFit = errors.New("the recipe does not match the manifest")

const (
	// reasonsMax bounds how many reasons an error names, excerptBytes how much of a line.
	reasonsMax   = 20
	excerptBytes = 60
)

// Check returns an error that wraps [ErrFit] if the recipe does not fit the manifest.
func Check(r *recipe.Recipe, m *abi.Manifest) error {
	_, err := Program(r, m)
	return err
}

// Program checks the recipe and returns what its infer records.
func Program(r *recipe.Recipe, m *abi.Manifest) (*fhe.Program, error) {
	c := &checker{manifest: m}
	if size := len(r.Text()); size > recipe.BytesMax {
		c.wrongf(nil, "it has %d bytes; the limit is %d: use fewer terms or thresholds",
			size, recipe.BytesMax)
	}
	if len(m.PublicFields()) > 0 {
		c.wrongf(nil, "a Brain with a recipe cannot have public fields")
	}
	c.encode(r.Encode)
	program := c.infer(r.Infer)
	c.decode(r.Decode)
	if err := c.err(); err != nil {
		return nil, err
	}
	return program, nil
}

// checker collects what is wrong.
type checker struct {
	manifest *abi.Manifest
	reasons  []string
	more     int
	// cause is the first error of package fhe, which callers may ask for: ErrDepth, say.
	cause error
}

// wrongf notes what is wrong with a line, or with the recipe.
func (c *checker) wrongf(l recipe.Line, format string, args ...any) {
	if len(c.reasons) == reasonsMax {
		c.more++
		return
	}
	reason := fmt.Sprintf(format, args...)
	if l != nil {
		line := string(recipe.AppendLine(nil, l))
		if len(line) > excerptBytes {
			line = strings.ToValidUTF8(line[:excerptBytes], "") + " ..."
		}
		reason = line + "\n    " + reason
	}
	c.reasons = append(c.reasons, reason)
}

func (c *checker) err() error {
	if len(c.reasons) == 0 {
		return nil
	}
	text := strings.Join(c.reasons, "\n  ")
	if c.more > 0 {
		text += fmt.Sprintf("\n  and %d more", c.more)
	}
	return &fitError{text, c.cause}
}

// fitError also is the error of package fhe that it began with.
type fitError struct {
	text  string
	cause error
}

func (e *fitError) Error() string { return ErrFit.Error() + ":\n  " + e.text }

func (e *fitError) Unwrap() []error {
	if e.cause == nil {
		return []error{ErrFit}
	}
	return []error{ErrFit, e.cause}
}
