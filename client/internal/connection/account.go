package connection

import (
	"bytes"
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Account returns the account of an address; the zero address means the client's own. Any other
// account requires the admin role or permission to spend from it.
func (c *Conn) Account(ctx context.Context, who abi.Address) (*cerberusv1.Purse, error) {
	if _, err := c.Connect(ctx, false); err != nil {
		return nil, err
	}
	if who.IsZero() {
		who = c.Address()
	}
	resp, err := c.Accounts.GetAccount(ctx, &cerberusv1.GetAccountRequest{Address: who[:]})
	if err != nil {
		return nil, base.WrapRPC("read account "+who.String(), err)
	}
	if !bytes.Equal(resp.GetPurse().GetAddress(), who[:]) {
		return nil, fmt.Errorf("%w: requested account %s, but the node returned %.20x",
			base.ErrVerification, who,
			resp.GetPurse().GetAddress())
	}
	if n := len(resp.GetPurse().GetPayer()); n != 0 && n != abi.AddressBytes {
		return nil, fmt.Errorf("%w: the payer of account %s has %d bytes", base.ErrVerification, who, n)
	}
	return resp.GetPurse(), nil
}
