package gateway

import (
	"fmt"
	"math"
)

// EffectText formats a number of an explanation with three digits, or all of its integer part.
// The flags are those of package fmt.
func EffectText(v float64, flags string) string {
	if math.Abs(v) >= 100 {
		return fmt.Sprintf("%"+flags+".0f", v)
	}
	return fmt.Sprintf("%"+flags+".3g", v)
}
