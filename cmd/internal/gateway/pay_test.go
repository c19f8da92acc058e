package gateway

import (
	"context"
	"math"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// A fakeAccount has one allowance with a price limit. Without a limit, it does not respond.
type fakeAccount struct{ limit atomic.Value }

func (*fakeAccount) Address() abi.Address { return abi.Address{1} }

func (a *fakeAccount) Account(ctx context.Context, _ abi.Address) (*cerberusv1.Purse, error) {
	limit := a.limit.Load().(string)
	if limit == "" {
		<-ctx.Done()
		return nil, ctx.Err()
	}

	spender, payer := a.Address(), abi.Address{2}
	return &cerberusv1.Purse{Allowances: []*cerberusv1.Allowance{
		{Spender: spender[:], Payer: payer[:], Until: math.MaxInt32, MaxPrice: limit},
	}}, nil
}

func TestAllowancesOutlastAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p payers
		account := new(fakeAccount)
		go p.keepFresh(t.Context(), account, abi.Address{})

		for _, step := range []struct{ limit, want string }{{"1", "1"}, {"", "1"}, {"2", "2"}} {
			account.limit.Store(step.limit)
			<-time.After(2 * allowanceLife)

			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			got, err := p.allowances(ctx, account, abi.Address{}, 0)
			cancel()
			if len(got) != 1 || got[0].MaxPrice != step.want {
				t.Errorf("%+v: got %v, %v", step, got, err)
			}
		}
	})
}
