package ask

import (
	"fmt"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
)

// costLine says what a question cost, and when that is paid; empty if it cost nothing.
func costLine(r client.Cost, task string) string {
	switch {
	case r.Lost > 0:
		note := "  " + display.LostReplies(r) + "\n"
		r.Lost = 0
		return costLine(r, task) + note

	case r.Price == "":
		return ""
	case r.Refund != "":
		return fmt.Sprintf("  price %s units, given back because %s\n", display.Plain(r.Price), r.Refund)
	case r.Receipt != nil:
		return fmt.Sprintf("  price %s units, paid by %s: receipt %d\n", display.Plain(r.Price), r.Payer,
			*r.Receipt)
	case task == "": // a seal's vouchers
		return fmt.Sprintf("  price %s units, paid by %s\n", display.Plain(r.Price), r.Payer)
	default:
		return fmt.Sprintf("  price %s units of %s: paid when validators accepted the result, and "+
			"given back otherwise;\n  see `cerberus account receipt %s`\n", display.Plain(r.Price), r.Payer,
			task)
	}
}
