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

// Units returns the amount.
func (q Quantity) Units() (typed.Amount, error) {
	a, err := typed.ParseAmount(string(q))
	if err != nil {
		return 0, fmt.Errorf("parse the amount from the node: %w", err)
	}
	return a, nil
}

// Add adds another one.
func (q *Quantity) Add(other Quantity) error {
	a, err := q.Units()
	if err != nil {
		return err
	}
	b, err := other.Units()
	if err != nil {
		return err
	}
	if a+b < a {
		return fmt.Errorf("the sum of %s and %s units overflows", a, b)
	}
	*q = Quantity((a + b).String())
	return nil
}
