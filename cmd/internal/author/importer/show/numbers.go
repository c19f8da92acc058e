package show

import (
	"fmt"
	"math"
	"strconv"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
)

// Number formats a number without an exponent.
func Number(v float64) string { return strconv.FormatFloat(v, 'f', -1, 64) }

// Literal formats a number as a recipe writes it, with the fewest digits that restore it.
func Literal(v float64) string { return strconv.FormatFloat(v, 'g', -1, 64) }

// Brief formats an error with two significant digits, rounded up.
func Brief(v float64) string {
	v = num.RoundUp(v)
	if v != 0 && (v < 1e-4 || v >= 1e12) {
		return fmt.Sprintf("%.1e", v)
	}
	return Number(v)
}

// Percent formats a share with one decimal. It rounds down, so that only 1 is 100.0 %.
func Percent(share float64) string {
	const slack = 1e-9 // It absorbs the rounding of the product.
	return fmt.Sprintf("%.1f %%", math.Floor(1000*share+slack)/10)
}

// Bytes formats a size in KB, MB, GB or TB.
func Bytes(n int64) string {
	if n < 1e6 {
		return fmt.Sprintf("%d KB", (n+999)/1000)
	}
	if n >= 999.5e9 {
		return fmt.Sprintf("%.3g TB", float64(n)/1e12)
	}
	if n >= 999.5e6 {
		return fmt.Sprintf("%.3g GB", float64(n)/1e9)
	}

	return fmt.Sprintf("%.3g MB", float64(n)/1e6)
}

// Duration formats microseconds with about two significant digits.
func Duration(us int64) string {
	const minute, hour, day = 60e6, 3600e6, 86400e6
	switch t := float64(us); {
	case t >= 4*day:
		return fmt.Sprintf("%.0f days", t/day)
	case t >= 2*hour:
		return fmt.Sprintf("%.2g h", t/hour)
	case t >= 5*minute:
		return fmt.Sprintf("%.0f min", t/minute)
	case t >= 10e6:
		return fmt.Sprintf("%d s", us/1e6)
	}
	return fmt.Sprintf("%.2g s", float64(us)/1e6)
}

// Count returns a count with its noun.
func Count(n int, thing string) string {
	if n != 1 {
		thing += "s"
	}
	return fmt.Sprint(n, " ", thing)
}
