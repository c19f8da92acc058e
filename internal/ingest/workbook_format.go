package ingest

import (
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"
)

const (
	secondsPerDay = 24 * 60 * 60
	// serialMax is the day after 31 December 9999, in Excel's count.
	serialMax = 2958466
	// falseLeapDay is 29 February 1900, which Excel counts although it did not exist.
	falseLeapDay = 60
	// paddedMax bounds the digits of a number with leading zeros.
	paddedMax = 32
	// exactMax is the smallest number with more than the 15 digits that spreadsheets keep.
	exactMax = 1e15
)

var (
	// formatLiteral matches the parts of a format code that say nothing about the kind of number:
	// quoted and escaped text, padding, colours, conditions and locales.
	formatLiteral = regexp.MustCompile(`"[^"]*"|[\\_*].|\[[^\]]*\]|general|g/標準|standard`)
	// formatElapsed matches hours, minutes or seconds that do not wrap around.
	formatElapsed = regexp.MustCompile(`\[(h+|m+|s+)\]`)
)

// format is the meaning that a cell's number format gives its number. Rounding, grouping
// and currency signs do not change it.
type format struct {
	date, elapsed, percent bool
	// digits is the width of a number with leading zeros, such as a record number.
	digits int
}

// builtinFormat returns a format that workbooks use without defining it (ECMA-376, 18.8.30). Those
// from 27 on depend on the language.
func builtinFormat(id string) format {
	n, _ := strconv.Atoi(id) // an invalid one is the general format
	return format{
		percent: n == 9 || n == 10 || n == 67 || n == 68, elapsed: n == 46,
		date: n >= 14 && n <= 22 || n >= 27 && n <= 36 || n >= 45 && n <= 47 || n >= 50 && n <= 58 ||
			n >= 71 && n <= 81,
	}
}

// parseFormat classifies a format code by its section for positive numbers.
func parseFormat(code string) format {
	code = strings.ToLower(code)
	bare, _, _ := strings.Cut(formatLiteral.ReplaceAllString(code, ""), ";")
	if digits := paddedWidth(bare); digits > 1 && digits <= paddedMax {
		return format{digits: digits}
	}
	elapsed := formatElapsed.MatchString(code)
	return format{
		date: elapsed || strings.ContainsAny(bare, "ymdhs"), elapsed: elapsed,
		percent: strings.Contains(bare, "%"),
	}
}

// paddedWidth returns the digits that a format for whole numbers always shows, such as 9 for
// 000-00-0000. It returns 0 for other formats.
func paddedWidth(bare string) int {
	first := strings.IndexByte(bare, '0')
	if first < 0 || strings.Trim(bare, "0#-+() ") != "" {
		return 0
	}
	return strings.Count(bare[first:], "0") + strings.Count(bare[first:], "#")
}

// apply makes c the cell of a number in this format.
func (f format) apply(c *Cell, v float64, date1904 bool) {
	switch {
	case f.date && v >= 0 && v < serialMax:
		c.Text, c.Kind = dateText(v, f.elapsed, date1904), CellDate
	case f.digits > 0 && v >= 0 && v < exactMax && v == math.Trunc(v):
		c.Text = fmt.Sprintf("%0*.0f", f.digits, v)
	default:
		c.Text, c.Exact = numberText(v), true
		if f.percent {
			c.Kind = CellPercent
		}
	}
}

// numberText writes a finite number. One that may have lost digits gets an exponent, so that it
// cannot pass for an identifier.
func numberText(v float64) string {
	if a := math.Abs(v); a != 0 && (a < 1e-6 || a >= exactMax) {
		return strconv.FormatFloat(v, 'e', -1, 64)
	}
	return strconv.FormatFloat(v, 'f', -1, 64)
}

// dateText writes a number of days as a date, a time or both, in the order of ISO 8601.
func dateText(days float64, elapsed, date1904 bool) string {
	seconds := int64(math.Round(days * secondsPerDay))
	if elapsed || seconds < secondsPerDay {
		return fmt.Sprintf("%02d:%02d:%02d", seconds/3600, seconds/60%60, seconds%60)
	}
	epoch := time.Date(1899, time.December, 30, 0, 0, 0, 0, time.UTC)
	if date1904 {
		epoch = time.Date(1904, time.January, 1, 0, 0, 0, 0, time.UTC)
	} else if days < falseLeapDay {
		epoch = epoch.AddDate(0, 0, 1)
	}
	t := time.Unix(epoch.Unix()+seconds, 0).UTC()
	if seconds%secondsPerDay == 0 {
		return t.Format(time.DateOnly)
	}
	return t.Format(time.DateTime)
}
