package member

import (
	"testing"
	"testing/synctest"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
)

func TestBudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBudget(100, 50)
		expectBusy := func(account byte, bytes int64) {
			_, err := b.reserve(t.Context(), abi.Address{account}, abi.Address{}, bytes)
			if reasonOf(err) != api.Busy {
				t.Errorf("%d bytes for account %d: got %v", bytes, account, err)
			}
		}

		first := must(b.reserve(t.Context(), abi.Address{1}, abi.Address{}, 40))
		expectBusy(1, 11)
		second := must(b.reserve(t.Context(), abi.Address{2}, abi.Address{}, 55))
		expectBusy(1, 10)
		second()
		must(b.reserve(t.Context(), abi.Address{1}, abi.Address{}, 10))()
		first()

		oversized := must(b.reserve(t.Context(), abi.Address{1}, abi.Address{}, 1000))
		expectBusy(2, 1)
		oversized()

		if b.reserved.Load() != 0 || b.waiting.Load() != 0 || len(b.accounts)+len(b.total.holders) != 0 {
			t.Errorf("the budget is not empty: %+v", b)
		}
	})
}
