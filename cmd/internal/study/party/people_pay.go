package party

import (
	"context"

	"github.com/cerberus-host/cerberus/proofs/typed"
)

// DuePay reports whether [Person.Collect] may find any pay now, and returns the pay that is still
// held.
func (p *Person) DuePay(ctx context.Context) (due bool, held typed.Amount, err error) {
	grants, err := p.Grants(ctx)
	if err != nil {
		return false, 0, err
	}

	for _, g := range grants {
		// A study that the cluster has removed may have paid without this home's knowledge.
		mayHavePaid := g.State == GrantUnknown && g.Earned != g.Pay
		if g.Uncollected != g.Held || mayHavePaid {
			due = true
		}

		amount, _ := typed.ParseAmount(g.Held) // It is the text of an Amount.
		held += amount
	}
	return due, held, nil
}
