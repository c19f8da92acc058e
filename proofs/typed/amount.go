package typed

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
)

// Unit is how many micro-units a unit has.
const Unit Amount = 1_000_000

// decimals is how many there are after the point at most.
const decimals = 6

// ErrAmount is returned for a text that is no amount.
var ErrAmount = errors.New("invalid amount of units")

// Amount is a number of micro-units. It has exactly one text form, because the text is signed.
type Amount uint64

// String returns the amount in units: no needless zeros, a point only before decimals.
func (a Amount) String() string {
	whole, rest := strconv.FormatUint(uint64(a/Unit), 10), a%Unit
	if rest == 0 {
		return whole
	}
	return whole + "." + strings.TrimRight(fmt.Sprintf("%0*d", decimals, uint64(rest)), "0")
}

// ParseAmount parses exactly the output of [Amount.String]. It returns [ErrAmount] for any other
// input.
func ParseAmount(s string) (Amount, error) {
	whole, rest, _ := strings.Cut(s, ".")
	units, err := strconv.ParseUint(whole, 10, 64)
	if err != nil || len(rest) > decimals || Amount(units) > math.MaxUint64/Unit {
		return 0, fmt.Errorf("%w: %.40q; write it like 12.5, with at most six decimals", ErrAmount, s)
	}
	var micro uint64
	if rest != "" {
		micro, err = strconv.ParseUint(rest+strings.Repeat("0", decimals-len(rest)), 10, 64)
	}
	a := Amount(units)*Unit + Amount(micro)
	if err != nil || a < Amount(micro) || a.String() != s {
		return 0, fmt.Errorf("%w: %.40q; write it like 12.5, without a sign or extra zeros",
			ErrAmount, s)
	}
	return a, nil
}
