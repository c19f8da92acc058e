package main

import (
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/ledger"
)

// TestReclaim takes all numbers 212 days ago, and gives notice to one 31 days ago.
func TestReclaim(t *testing.T) {
	slowtest.Only(t)
	var daysAgo atomic.Int64
	daysAgo.Store(212)
	now := func() time.Time { return time.Now().AddDate(0, 0, -int(daysAgo.Load())) }
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ctx, p := t.Context(), newPatient(t, hosttest.Start(t, now, nil))
	store, err := client.NewDirStore(p.home)
	check(err)
	c, err := client.New(client.Config{Node: p.nodes[0].URL, Store: store, Now: now})
	check(err)
	defer c.Close()
	terms, err := billing.PresetTerms("community")
	check(errors.Join(err, admin.New(c).SetNetwork(ctx, terms)))
	owner := c.Address()
	_, err = admin.New(c).IssueUnits(ctx, &cerberusv1.IssueUnitsRequest{
		To:     owner[:],
		Amount: "102400000",
	})
	check(err)
	for range abi.BrainsMax {
		_, err := admin.New(c).Act(ctx, &typed.MintBrain{
			Route:   "stake",
			MaxCost: typed.Amount(ledger.StakePrice),
		})
		check(err)
	}
	daysAgo.Store(31)
	_, err = admin.New(c).ReclaimBrain(ctx, 17)
	check(err)
	daysAgo.Store(0)
	for _, step := range [][2]string{
		{"brain reclaim 18", "licence 18 has notice until"},
		{"brain reclaim 18", "licence 18 has notice until"},
		{"doctor --no-question", "your Brain 18 is idle"},
		{"brain reclaim 17", "licence 17 has ended"},
		{"brain mint --stake --yes", "Brain 17 is yours"}, // with the returned stake
		{"brain reclaim 17", "has not been idle"},
	} {
		stdout, stderr, _ := p.run(strings.Fields(step[0])...)
		if t.Logf("%s: %s%s", step[0], stdout, stderr); !strings.Contains(stdout+stderr, step[1]) {
			t.Errorf("want %q", step[1])
		}
	}
}
