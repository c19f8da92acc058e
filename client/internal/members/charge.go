package members

import (
	"cmp"
	"fmt"

	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/voucher"
)

// Charge describes the cost to the user of the wallet that has paid it.
func (c Cost) Charge(w *voucher.Wallet) base.Cost {
	cost := base.Cost{Receipt: c.Receipt, Lost: c.Lost}
	if c.Amount > 0 {
		payer := cmp.Or(w.Payer, w.Env.Identity.Address())
		cost.Price = c.Amount.String()
		cost.Payer = fmt.Sprintf("0x%x", payer[:])
	}
	return cost
}
