package display

import (
	"math"
	"strconv"
	"strings"
)

// Bound formats an error with two significant digits and no exponent. It never understates it.
func Bound(bound float64) string {
	if bound == 0 {
		return "0"
	}

	exponent := int(math.Floor(math.Log10(bound))) - 1
	digits := math.Ceil(bound / math.Pow10(exponent))
	text := strconv.FormatFloat(digits*math.Pow10(exponent), 'f', max(0, -exponent), 64)
	if exponent < 0 {
		text = strings.TrimRight(strings.TrimRight(text, "0"), ".")
	}
	return text
}
