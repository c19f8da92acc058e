package calc

import (
	"strconv"
	"strings"
	"unicode/utf8"

	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/formula"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/guest"
)

// These are the limits of a manifest. They are checked here too, so that a mistake has a line.
const (
	plainNameBytesMax = 64
	nameBytesMax      = 256
	proseBytesMax     = 4096
	fieldsMax         = 64
	categoriesMax     = 64
	lengthMax         = 16384
	numbersMax        = 64
	elementsMax       = 16384
	labelsMax         = 1024
)

// A Brain collects what a Brain's function declares: its description, the fields of its requests,
// its tables and its answer. It is valid only while the function runs.
type Brain struct {
	formula *formula.Formula
	source  guest.Source
}

// Serve makes define the Brain of this module. Call it at the end of an init function.
//
// The function runs several times, during the build and on each client. It must declare the same
// every time, except that it may compute differently for each value of a [Brain.Public] field.
func Serve(define func(*Brain)) {
	brain.Serve(guest.Module{Trace: tracer(define), Stored: guest.Stored}.Prepared())
}

// tracer returns a function that records one run of define.
func tracer(define func(*Brain)) func(guest.Source) *formula.Formula {
	site := formula.Caller()

	return func(source guest.Source) *formula.Formula {
		b := &Brain{formula: &formula.Formula{Locate: source.Locate, Site: site}, source: source}
		define(b)
		b.formula.CheckComplete()
		return b.formula
	}
}

// About describes a Brain to its users.
type About struct {
	// Name is what users type to ask the Brain. Name and Version are required, and consist of
	// letters from a to z, digits, spaces, "_", "-" and ".".
	Name, Version string
	// IntendedUse says what the Brain is for. It is required.
	IntendedUse string
	// LimitsOfUse says what it must not be used for.
	LimitsOfUse string
}

// Describe names the Brain. Call it once.
func (b *Brain) Describe(about About) {
	f := b.formula
	if f.Name != "" {
		formula.Fail("the Brain is already described; call Describe once")
	}

	checkPlainName("Name", about.Name)
	checkPlainName("Version", about.Version)
	if about.IntendedUse == "" {
		formula.Fail("IntendedUse is empty; say in a sentence what the Brain is for")
	}
	if max(len(about.IntendedUse), len(about.LimitsOfUse)) > proseBytesMax {
		formula.Fail("IntendedUse and LimitsOfUse may have " + strconv.Itoa(proseBytesMax) +
			" bytes each; shorten them")
	}

	f.Name, f.Version = about.Name, about.Version
	f.IntendedUse, f.LimitsOfUse = about.IntendedUse, about.LimitsOfUse
}

// checkPlainName checks a name that the node sees.
func checkPlainName(what, name string) {
	const allowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789 _-."

	checkName(what, name)
	if len(name) > plainNameBytesMax || strings.Trim(name, allowed) != "" {
		formula.Fail(what + " is " + strconv.Quote(name) + "; use 1 to " +
			strconv.Itoa(plainNameBytesMax) + " letters from a to z, digits, spaces, _, - and .")
	}
}

// checkName checks a name that stays on the client.
func checkName(what, name string) {
	hidden := strings.ContainsFunc(name, func(r rune) bool { return !strconv.IsPrint(r) })
	padded := strings.Trim(name, " ") != name

	if name == "" || len(name) > nameBytesMax || hidden || padded || !utf8.ValidString(name) {
		formula.Fail(what + " is " + strconv.Quote(name) + "; use 1 to " + strconv.Itoa(nameBytesMax) +
			" bytes of printable text, without spaces around it")
	}
}
