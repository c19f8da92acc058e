package billing

import (
	"fmt"
	"strings"

	"github.com/cerberus-host/cerberus/proofs/typed"
)

// ReadAmount reads units as people type them, such as "0.10".
func ReadAmount(text string) (typed.Amount, error) {
	short := text
	if strings.Contains(text, ".") {
		short = strings.TrimSuffix(strings.TrimRight(text, "0"), ".")
	}
	a, err := typed.ParseAmount(short)
	if err != nil && strings.Contains(text, ",") {
		return 0, fmt.Errorf("%.40q is not a valid amount: use a decimal point and no thousands "+
			"separators, like 1250.5", text)
	}
	if err != nil {
		return 0, fmt.Errorf("%.40q is not a valid amount: write it like 12.5, with at most six decimals",
			text)
	}
	return a, nil
}

// Quantity is an amount of units as a text, such as "12.5".
type Quantity string

// QuantityOf is an amount that a node sent, which leaves out nothing.
func QuantityOf(text string) Quantity {
	if text == "" {
		return "0"
	}
	return Quantity(text)
}

// String returns the amount as a text.
func (q Quantity) String() string { return string(QuantityOf(string(q))) }

// Units returns the amount.
func (q Quantity) Units() (typed.Amount, error) {
	a, err := typed.ParseAmount(string(q))
	if err != nil {
		return 0, fmt.Errorf("parse the amount from the node: %w", err)
	}
	return a, nil
}

// Add adds another one. Either may be negative.
func (q *Quantity) Add(other Quantity) error {
	a, aNegative, err := q.magnitude()
	if err != nil {
		return err
	}
	b, bNegative, err := other.magnitude()
	switch {
	case err != nil:
		return err
	case aNegative != bNegative && a >= b:
		*q = quantity(a-b, aNegative)
	case aNegative != bNegative:
		*q = quantity(b-a, bNegative)
	case a+b < a:
		return fmt.Errorf("the sum of %s and %s units overflows", *q, other)
	default:
		*q = quantity(a+b, aNegative)
	}
	return nil
}

// magnitude returns the absolute value and the sign. Only the rows of corrections, and sums that
// include them, are negative.
func (q Quantity) magnitude() (a typed.Amount, negative bool, err error) {
	digits, negative := strings.CutPrefix(string(q), "-")
	a, err = Quantity(digits).Units()
	return a, negative, err
}

func quantity(a typed.Amount, negative bool) Quantity {
	if negative && a > 0 {
		return Quantity("-" + a.String())
	}
	return Quantity(a.String())
}
