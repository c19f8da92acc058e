package audit

import (
	"math/big"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/cmd/internal/gateway/csvask"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// respell returns the known name that a cell spells, because spreadsheets and databases change
// case and notation. It returns "" for a missing value, and the cell itself unless exactly one
// name fits.
func respell(cell string, known []string) string {
	if cell == "" || slices.Contains(known, cell) {
		return cell
	}

	var fitting []string
	for _, name := range known {
		if cell == csvask.Cell(name) {
			return name
		}
		if sameName(strings.TrimSpace(cell), strings.TrimSpace(ingest.Normal(name))) {
			fitting = append(fitting, name)
		}
	}
	switch {
	case len(fitting) == 1:
		return fitting[0]
	case len(fitting) == 0 && ingest.Missing(cell):
		return ""
	}
	return cell
}

// sameName compares a cell with a name, regardless of case and of the notation of numbers and
// Booleans.
func sameName(cell, name string) bool {
	numeral := func(text string) string {
		if v, ok := ingest.Truth(text); ok {
			return strconv.Itoa(int(v))
		}
		return text
	}
	return strings.EqualFold(cell, name) || strings.EqualFold(cell, csvask.Cell(name)) ||
		sameNumber(numeral(cell), numeral(name))
}

// shortNumber matches the numbers that are cheap to compare exactly.
var shortNumber = regexp.MustCompile(`^[-+]?\d{0,80}(\.\d{0,80})?([eE][-+]?\d{1,3})?$`)

// sameNumber reports whether two texts are exactly the same number.
func sameNumber(a, b string) bool {
	x, okX := exactNumber(a)
	y, okY := exactNumber(b)
	return okX && okY && x.Cmp(y) == 0
}

// exactNumber parses a number without rounding it.
func exactNumber(text string) (*big.Rat, bool) {
	if ingest.DecimalOf(text) == ',' {
		text = strings.Replace(text, ",", ".", 1)
	}
	if !shortNumber.MatchString(text) {
		return nil, false
	}
	return new(big.Rat).SetString(text)
}

// roundedAlike reports whether one identifier may be the other after its conversion to a float, as
// 1.23456789012341e+18 is. Such a pair shows neither that two rows are the same nor that they
// differ.
func roundedAlike(a, b string) bool {
	x, errX := strconv.ParseFloat(a, 64)
	y, errY := strconv.ParseFloat(b, 64)
	return errX == nil && errY == nil && x == y && strings.ContainsAny(a+b, "eE")
}
