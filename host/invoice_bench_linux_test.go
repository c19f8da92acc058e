package host_test

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/order"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	"github.com/cerberus-host/cerberus/proofs/typed"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	// A replica of `cerberus serve` closes a paid and a free session at each member every minute.
	sessionsPerMinute = 2 * 3
	// rowsPerSession makes ten rows a second at three members.
	rowsPerSession = 10 * 60 / 3
	// rowPrice is 0.01 units.
	rowPrice = 10_000
)

// A shop is a node with a priced seal and a buyer, whose clock can be set.
type shop struct {
	node    *hosttest.Node
	buyer   *identity.Key
	cluster typed.Cluster
	// offset is the duration by which the node's clock is ahead.
	offset atomic.Int64
}

func (s *shop) now() time.Time { return time.Now().Add(time.Duration(s.offset.Load())) }

func newShop(b *testing.B, opening time.Time) *shop {
	b.Helper()
	s := &shop{buyer: hosttest.Key(b)}
	s.offset.Store(int64(time.Until(opening)))
	s.node = hosttest.Start(b, s.now, func(o *host.Options) { o.Config.SealsOf = o.Config.Admins })

	store := client.NewMemStore()
	check := func(_ any, err error) {
		b.Helper()
		if err != nil {
			b.Fatal(err)
		}
	}
	check(nil, store.Write("identity.key", s.node.Admin.Key.Marshal()))
	vendor, err := client.New(client.Config{
		Node: s.node.URL, Store: store, Now: s.now, AllowInsecureParams: true,
	})
	check(nil, err)
	defer vendor.Close()

	ctx, brain, buyer := b.Context(), blindtest.New(b), s.buyer.Address()
	check(nil, host.Signed(ctx, s.node.Node, s.node.Admin.Key, host.PaidOnResult()))
	check(admin.New(vendor).IssueUnits(ctx, &cerberusv1.IssueUnitsRequest{
		To:     buyer[:],
		Amount: "10000000",
	}))
	check(publish.New(vendor).PublishSealedBrain(ctx, brain.Module, brain.Model,
		publish.SealTerms{Name: "risk", Brain: 1, Price: "0.01"}))

	status, err := s.node.Admin.Nodes.GetStatus(ctx, &cerberusv1.GetStatusRequest{})
	check(nil, err)
	s.cluster = typed.Cluster(status.GetClusterId())
	return s
}

// redeem books a full session through the log, as a member does.
func (s *shop) redeem(b *testing.B, price uint64) error {
	b.Helper()
	buyer := s.buyer.Address()
	v := &typed.Voucher{
		Payer: buyer, Node: s.node.Address(), Brain: 1, Count: rowsPerSession,
		Subject: order.SealSubject(s.node.Admin.Key.Address(), "risk"),
		Work:    rowsPerSession * order.SealWork, Amount: typed.Amount(rowsPerSession * price),
	}

	expiry := s.now().Add(55 * time.Minute).Truncate(time.Second)
	data := typed.Data{Cluster: s.cluster, From: buyer, What: v, Expires: uint64(expiry.Unix())}
	_, _ = rand.Read(data.Nonce[:])
	signature := s.buyer.Sign(data.Digest())

	request := state.Request{Signer: v.Node, Nonce: data.Nonce[:], ExpiryMS: expiry.UnixMilli()}
	return s.node.Redeem(b.Context(), request, &raftlogv1.Redeem{
		Client: buyer[:], Payer: buyer[:], Brain: 1, SubjectDigest: v.Subject[:], Count: v.Count,
		Work: v.Work, Amount: uint64(v.Amount), Signature: signature[:], Used: v.Count * order.Unit,
	})
}

// sell books the sessions of a period, in steps of half an hour, and returns the paid rows.
func (s *shop) sell(b *testing.B, from, until time.Time) (rows int64) {
	b.Helper()
	const minutes = 30

	for at := from; at.Before(until); at = at.Add(minutes * time.Minute) {
		s.offset.Store(max(s.offset.Load(), int64(time.Until(at))))

		var sessions errgroup.Group
		for i := range uint64(minutes * sessionsPerMinute) {
			sessions.Go(func() error { return s.redeem(b, i%2*rowPrice) })
		}
		if err := sessions.Wait(); err != nil {
			b.Fatal(err)
		}
		rows += minutes * sessionsPerMinute / 2 * rowsPerSession

		if _, err := s.node.SealReceipts(b.Context()); err != nil {
			b.Fatal(err)
		}
	}
	return rows
}

// BenchmarkInvoice books last month's receipts for a buyer with ten calls a second, which takes
// minutes. It then measures the command that prints the invoice, and checks its rows.
func BenchmarkInvoice(b *testing.B) {
	home := b.TempDir()
	program := filepath.Join(home, "cerberus")
	build := exec.CommandContext(b.Context(), "go", "build", "-o", program, "../cmd/cerberus")
	if output, err := build.CombinedOutput(); err != nil {
		b.Fatalf("%v: %s", err, output)
	}

	year, month, _ := time.Now().UTC().Date()
	end := time.Date(year, month, 1, 0, 0, 0, 0, time.UTC)
	begin := end.AddDate(0, -1, 0)

	s := newShop(b, begin)
	rows := s.sell(b, begin, end)
	s.offset.Store(0)

	key := s.node.Admin.Key.Marshal()
	if err := os.WriteFile(filepath.Join(home, "identity.key"), key, 0o600); err != nil {
		b.Fatal(err)
	}

	var peakKB int64
	for b.Loop() {
		export := exec.CommandContext(b.Context(), program, "account", "export", "--by=payer,brain",
			"--json", "--month="+begin.Format("2006-01"), "--node="+s.node.URL, "--home="+home)
		output, err := export.Output()
		if err != nil {
			b.Fatal(err)
		}

		checkInvoice(b, output, s.buyer.Address(), rows)

		// A child inherits its parent's peak, so this bounds both the command and the node.
		usage, _ := export.ProcessState.SysUsage().(*syscall.Rusage)
		peakKB = max(peakKB, usage.Maxrss)
	}
	b.ReportMetric(float64(peakKB)/1e3, "peak-MB")
	b.ReportMetric(float64(rows)/rowsPerSession*2, "receipts")
}

func checkInvoice(b *testing.B, output []byte, buyer abi.Address, rows int64) {
	b.Helper()
	var lines []struct {
		Of    map[string]string `json:"of"`
		Price json.Number       `json:"price"`
		Rows  int64             `json:"rows"`
	}

	err := json.Unmarshal(output, &lines)
	if err != nil || len(lines) != 1 || lines[0].Of["payer"] != buyer.String() ||
		lines[0].Rows != rows || lines[0].Price.String() != fmt.Sprint(rows/100) {
		b.Fatalf("the invoice for %d rows is %s; %v", rows, output, err)
	}
}
