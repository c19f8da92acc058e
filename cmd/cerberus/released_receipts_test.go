package main

import (
	"encoding/hex"
	"encoding/json"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/fixtures"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// TestReleasedReceipts checks that the receipts stored by 43a815d match its export and verify. The
// node's and the client's clocks are set to the day after the archive, so nothing expires.
func TestReleasedReceipts(t *testing.T) {
	dir := t.TempDir()
	if err := fixtures.Unpack("43a815d", dir); err != nil {
		t.Fatal(err)
	}
	c, voter := openReleased(t, dir, clockFrom(2026, new(atomic.Int64)))
	export, err := os.ReadFile(filepath.Join(dir, "json", "account-export.json"))
	if err != nil {
		t.Fatal(err)
	}
	type row struct {
		Receipt uint64 `json:"receipt"`
		Work    uint64 `json:"work"`
		Task    string `json:"task"`
		Price   string `json:"price"`
	}
	var rows []row
	if err := json.Unmarshal(export, &rows); err != nil || len(rows) != 9 {
		t.Fatalf("the export has %d rows, want 9: %v", len(rows), err)
	}
	for _, want := range rows {
		req := &cerberusv1.GetReceiptRequest{
			Which: &cerberusv1.GetReceiptRequest_Number{Number: want.Receipt},
		}
		resp, err := admin.New(c).BookedReceipt(t.Context(), req)
		if err != nil {
			t.Fatal(err)
		}
		r := resp.GetReceipt()
		got := row{r.GetNumber(), r.GetWork(), hex.EncodeToString(r.GetTask()), r.GetAmount()}
		if !r.GetDone() {
			got.Price = "0" // the amount was refunded
		}
		if got != want {
			t.Errorf("got receipt %+v, want %+v", got, want)
		}
		booked, err := admin.New(c).Booked(t.Context(), req)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := booked.Verify([]abi.Address{voter}); err != nil {
			t.Errorf("receipt %d: %v", want.Receipt, err)
		}
	}
}

// TestRepairOfReleasedState opens the state that 43a815d wrote with clocks two years before its log
// time, as if that release had stamped its commands with a wrong clock, and repairs it.
func TestRepairOfReleasedState(t *testing.T) {
	dir := t.TempDir()
	if err := fixtures.Unpack("43a815d", dir); err != nil {
		t.Fatal(err)
	}
	var waited atomic.Int64
	now := clockFrom(2024, &waited)
	c, _ := openReleased(t, dir, now)
	write := func() error {
		return admin.New(c).SetRole(t.Context(), abi.Address{1}, cerberusv1.Role_ROLE_CLIENT, true)
	}
	if write() == nil {
		t.Fatal("a write succeeded although log time is ahead")
	}
	if _, err := admin.New(c).RaiseLevel(t.Context(), 0); err != nil {
		t.Fatal(err)
	}
	if resp, err := admin.New(c).SetTime(t.Context()); err != nil || !resp.GetChanged() {
		t.Fatal(resp, err)
	}
	waited.Store(int64(10 * time.Minute)) // admin commands pause in a cluster with units
	if err := write(); err != nil {
		t.Fatal(err)
	}
	got, err := admin.New(c).Time(t.Context())
	if off := time.UnixMilli(got.GetLogTimeMs()).Sub(now()); err != nil || off.Abs() > time.Hour {
		t.Errorf("log time is off by %s (%v)", off, err)
	}
}

// clockFrom returns a clock that starts on 26 December of a year, and is ahead by a duration.
func clockFrom(year int, ahead *atomic.Int64) func() time.Time {
	at, start := time.Date(year, time.December, 26, 12, 0, 0, 0, time.UTC), time.Now()
	return func() time.Time { return at.Add(time.Since(start) + time.Duration(ahead.Load())) }
}

// openReleased starts the node of an unpacked archive. It returns a client with the archive's home
// directory and the same clock, and the node's address.
func openReleased(t *testing.T, dir string, now func() time.Time) (*client.Client, abi.Address) {
	t.Helper()
	node := hosttest.Start(t, now, func(o *host.Options) {
		o.Config.DataDir = filepath.Join(dir, "node")
	})
	store, err := client.NewDirStore(filepath.Join(dir, "home"))
	if err != nil {
		t.Fatal(err)
	}
	c, err := client.New(client.Config{Node: node.URL, Store: store, Now: now})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c, node.Address()
}
