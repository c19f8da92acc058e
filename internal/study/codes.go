package study

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
)

// missingCodes finds the numbers of a column that may stand for a missing value, such as -99. Only
// the site knows whether they do, so they are read as numbers.
type missingCodes struct {
	// rows counts each number that looks like a code.
	rows map[float64]int
	// low and high bound the other numbers, if hasOthers is set.
	low, high float64
	hasOthers bool
}

// isCode reports whether v is a customary code: 9, -1 to -9, or one like 99, 98, 97, 88, 77 or 99.9
// of any length and sign.
func isCode(v float64) bool {
	size := math.Abs(v)
	if size <= 9 {
		return v == 9 || v < 0 && v == math.Trunc(v)
	}

	for nines := 99.0; nines < 1e10; nines = 10*nines + 9 {
		switch size {
		case nines, nines - 1, nines - 2, nines / 9 * 8, nines / 9 * 7, nines / 10, nines / 100:
			return true
		}
	}
	return false
}

func (m *missingCodes) add(v float64) {
	switch {
	case isCode(v):
		if m.rows == nil {
			m.rows = make(map[float64]int)
		}
		m.rows[v]++
	case m.hasOthers:
		m.low, m.high = min(m.low, v), max(m.high, v)
	default:
		m.low, m.high, m.hasOthers = v, v, true
	}
}

// standsApart reports whether a code is far from the other numbers, or is negative unlike them.
func (m *missingCodes) standsApart(code float64) bool {
	// Negative numbers without a gap, as in a scale from -3 to 3, are no codes.
	isScale := m.rows[-1] > 0 && m.rows[-2] > 0 && m.rows[-3] > 0 && code >= -9
	if code < 0 && m.low >= 0 {
		return !isScale
	}

	margin := max(m.high-m.low, m.high, -m.low) / 2
	return code > m.high+margin || code < m.low-margin
}

// note returns the sentences about the codes that stand apart, or "".
func (m *missingCodes) note(column string) string {
	var found, flags []string
	for _, code := range slices.Sorted(maps.Keys(m.rows)) {
		if m.hasOthers && m.standsApart(code) {
			text := formatNumber(code)
			found = append(found, fmt.Sprintf("%d × %s", m.rows[code], text))
			flags = append(flags, fmt.Sprintf("--value %q", column+":"+text+"="))
		}
	}
	if found == nil {
		return ""
	}

	return fmt.Sprintf("In %s, these count as numbers, but look like codes for a missing value: %s. "+
		"If they are, pass %s to try and join.", column, strings.Join(found, ", "),
		strings.Join(flags, " "))
}
