package score

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
)

func TestRefusedVoucherIsALoss(t *testing.T) {
	t.Parallel()
	for failover, status := range map[bool]int{true: 400, false: 200} {
		r := newVendor(t)
		options := withPriceLimit("30", "1")
		options.Failover = failover
		r.serve(options)
		<-r.started
		r.want(200, "yes", scorePath, oneRow)

		r.beforeRun.Store(new(sync.OnceFunc(func() { r.setPrice("2") })))
		r.want(status, "costs 2 units", scorePath, oneRow)
		r.want(200, `cerberus_serve_lost_units_total{model="risk"} 1`, "/metrics", "")
	}
}

func TestCheckAcceptsNoPrice(t *testing.T) {
	t.Parallel()
	r := newVendor(t)
	var warned atomic.Bool
	options := withPriceLimit("30", "1")
	options.Confirm = func(_ context.Context, e gateway.Estimate) error {
		for _, w := range e.Warnings {
			warned.CompareAndSwap(false, w.Code == gateway.WarningPriceRose)
		}
		return nil
	}
	r.serve(options)
	<-r.started

	for _, price := range []string{"0.5", "1"} {
		r.setPrice(price)
		r.wantReadiness("ok")
	}
	if warned.Load() {
		t.Error("the end of a discount counts as a rise, although nothing was bought meanwhile")
	}
}
