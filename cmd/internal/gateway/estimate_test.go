package gateway_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

// A reviewer records the estimates of a gateway.
type reviewer struct {
	*rig

	mu   sync.Mutex
	seen []string
	// refuse is the price that it declines.
	refuse string
}

var errDeclined = fmt.Errorf("%w: %w: declined", client.ErrRefused, client.ErrPrice)

// confirm records the covered questions, the price and the warnings.
func (r *reviewer) confirm(_ context.Context, e gateway.Estimate) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	text := fmt.Sprintf("%d at %s", e.Covered, e.Price)
	for _, w := range e.Warnings {
		text += " " + w.Code
	}
	if r.seen = append(r.seen, text); e.Price == r.refuse {
		return errDeclined
	}
	return nil
}

// want checks the estimates since the last call.
func (r *reviewer) want(estimates ...string) {
	r.tb.Helper()
	if !slices.Equal(r.seen, estimates) {
		r.tb.Errorf("got the estimates %q, want %q", r.seen, estimates)
	}
	r.seen = nil
}

// sell seals "risk" at 0.001 units with a quota, and returns the seal's slot.
func (r *rig) sell(quota uint64) uint64 {
	r.tb.Helper()
	return r.sellBrain(blindtest.New(r.tb, blindtest.WithBlock(r.tb)), quota)
}

func (r *rig) sellBrain(b *blindtest.Brain, quota uint64) uint64 {
	r.tb.Helper()
	terms := r.terms(quota)
	terms.Price = "0.001"
	status, err := publish.New(r.admin).PublishSealedBrain(r.tb.Context(), b.Module, b.Model, terms)
	r.check(err)
	return uint64(status.Brain)
}

func riskTable(rows int) gateway.Table {
	return gateway.Table{
		Name: "risk", Data: []byte("x\n" + strings.Repeat("0.5\n", rows)),
		Options: client.RowOptions{Together: true},
	}
}

func TestWarningsComeBeforePayment(t *testing.T) {
	r := &reviewer{rig: newRig(t)}
	slot := r.sell(30)
	options := gateway.Options{Budget: "100", Confirm: r.confirm}
	g := r.gateway(options)
	describe := func() *gateway.Description {
		d, err := g.Describe(t.Context(), gateway.DescribeRequest{Name: "risk"})
		r.check(err)
		return d
	}
	if d := describe(); *d.Quota != 30 || d.Author != r.admin.Address().String() {
		t.Errorf("described as %+v", d)
	}

	// A refusal of the estimate sends nothing.
	r.refuse = "0.001"
	if _, err := g.Rows(t.Context(), riskTable(40)); !errors.Is(err, errDeclined) ||
		r.writes.Load() != 0 {
		t.Errorf("%v after %d vouchers", err, r.writes.Load())
	}
	r.want("30 at 0.001 quota")
	r.refuse = "none"
	_, err := g.Rows(t.Context(), riskTable(20))
	r.check(err)
	r.want("20 at 0.001")
	if left := *describe().Quota; left != 10 {
		t.Errorf("%d questions are left, want 10", left)
	}

	// An open Brain learns of a rise. It is announced once.
	r.setPrice(slot, "0.002")
	for _, want := range []string{"2 at 0.002 price_rose", "2 at 0.002"} {
		_, err = g.Rows(t.Context(), riskTable(2))
		r.check(err)
		r.want(want)
	}
	r.wantSpent(g, "0.028")

	// So is a seal's last day.
	_, err = publish.New(r.admin).SetSeal(t.Context(), "risk", publish.SealTerms{Valid: 1})
	r.check(err)
	g, r.refuse = r.gateway(options), "0.002"
	for _, want := range []string{"2 at 0.002 expiry", "2 at 0.002"} {
		_, _ = g.Rows(t.Context(), riskTable(2)) // declined
		r.want(want)
	}
	_, err = publish.New(r.admin).SetSeal(t.Context(), "risk",
		publish.SealTerms{Valid: 100 * time.Hour})
	r.check(err)

	// A later process learns of the rise too, even if the model has a new name.
	copied, err := publish.New(r.admin).CopySeal(t.Context(), "risk", "kept")
	r.check(err)
	r.setPrice(uint64(copied.Brain), "0.4")
	kept := riskTable(3)
	kept.Name = "kept"
	sheet, err := r.gateway(options).Rows(t.Context(), kept)
	// The last two rows are asked concurrently, so either may find the balance too low.
	if r.want("2 at 0.4 price_rose balance"); err == nil ||
		sheet.Price != "0.4" && sheet.Price != "0.8" {
		t.Errorf("a balance for 2 rows paid %s, and %v", sheet.Price, err)
	}
}

func TestKeyThatIsNotRenewed(t *testing.T) {
	r := &reviewer{rig: newRig(t)}
	r.sellBrain(blindtest.New(t, blindtest.WithLastingKey(t)), 30)
	g := r.gateway(gateway.Options{Budget: "1", Confirm: r.confirm})

	answer, err := g.Ask(t.Context(), gateway.Question{Name: "risk", Request: []byte(`{"x": 0}`)})
	r.check(err)
	table := gateway.Table{Name: "risk", Data: []byte("x\n0\n0\n")}
	sheet, err := g.WithoutLongBlocks().Rows(t.Context(), table)
	r.check(err)
	r.want("1 at 0.001 key_not_renewed", "2 at 0.001")

	description, err := g.Describe(t.Context(), gateway.DescribeRequest{Name: "risk"})
	r.check(err)
	status, err := publish.New(g.Client()).SealStatus(t.Context(), "risk")
	r.check(err)
	matches, err := g.Find(t.Context(), gateway.FindRequest{Limit: 100})
	r.check(err)

	for _, result := range []any{answer, sheet.Rows[1], description, status, matches} {
		text, err := json.Marshal(result)
		r.check(err)
		if !strings.Contains(string(text), `"renews_keys":false`) {
			t.Errorf("%T does not say that the key is kept: %s", result, text)
		}
	}
}

// TestPriceRisesWithinATable raises the price after the first block, which runs alone.
func TestPriceRisesWithinATable(t *testing.T) {
	const rows = 3 * blindtest.BlockRows
	rest := fmt.Sprintf("%d at 0.002 price_rose", rows-blindtest.BlockRows)
	for _, test := range []struct {
		name, budget, limit, refuse string
		// newRecord also replaces the seal, as `cerberus seal set` does.
		newRecord, asked bool
		charged          string
	}{
		{name: "accepted", budget: gateway.Unlimited, asked: true, charged: "0.32"},
		{name: "limit", budget: gateway.Unlimited, limit: "1", newRecord: true, asked: true, charged: "0.32"},
		{name: "declined", budget: gateway.Unlimited, refuse: "0.002", asked: true, charged: "0.064"},
		{name: "low limit", budget: gateway.Unlimited, limit: "0.001", charged: "0.064"},
		{name: "program", budget: "1", newRecord: true, charged: "0.064"},
		{name: "program with a limit", budget: "1", limit: "1", asked: true, charged: "0.32"},
	} {
		t.Run(test.name, func(t *testing.T) {
			r := &reviewer{rig: newRig(t), refuse: test.refuse}
			slot := r.sell(rows)
			options := gateway.Options{Budget: test.budget, Confirm: r.confirm}
			options.Open.Payment.MaxPrice = test.limit
			r.afterSession = sync.OnceFunc(func() {
				var err error
				if test.newRecord {
					_, err = publish.New(r.admin).SetSeal(t.Context(), "risk", publish.SealTerms{Price: "0.002"})
				} else {
					_, err = admin.New(r.admin).Act(t.Context(), &typed.SetPrice{Brain: slot, Price: 2000})
				}
				if err != nil {
					t.Error(err)
				}
			})
			sheet, err := r.gateway(options).Rows(t.Context(), riskTable(rows))
			complete := test.charged == "0.32"
			if complete != (err == nil) || !complete && !errors.Is(err, client.ErrPrice) ||
				sheet.Price != test.charged || r.charged().String() != test.charged {
				t.Errorf("%d rows for %s, charged %s: %v", len(sheet.Rows), sheet.Price, r.charged(), err)
			}
			// The second block may be planned before the first is decoded.
			if len(r.seen) == 2 && r.seen[1] == fmt.Sprintf("%d at 0.002 price_rose", rows) {
				r.seen[1] = rest
			}
			if first := fmt.Sprintf("%d at 0.001", rows); test.asked {
				r.want(first, rest)
			} else {
				r.want(first)
			}
		})
	}
}
