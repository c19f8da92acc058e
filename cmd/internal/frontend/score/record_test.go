package score

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/replies"
	"github.com/cerberus-host/cerberus/cmd/internal/replies/redistest"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/quotes"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	"github.com/cerberus-host/cerberus/internal/seal/certificate/certificatetest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const zeroRow = `{"rows":[{"x":0}]}`

func newCommittedVendor(t *testing.T) *rig {
	t.Helper()
	return newVendor(t, blindtest.WithGarbled(t, 2), certificatetest.WithCommitment(t))
}

// serveRecorded starts a server with failover that records into a directory.
func (r *rig) serveRecorded(dir string, changes ...func(*Config)) {
	options := gateway.Options{
		Budget: "999", Failover: true, Open: client.OpenOptions{Garbled: client.GarbledAlways},
	}
	record := func(c *Config) { c.Record = must(quotes.NewRecorder(dir, c.Now)) }
	r.serve(options, append([]func(*Config){record}, changes...)...)
	<-r.started
}

// verified returns the quote with a name, which must verify.
func (r *rig) verified(name string) *client.Quote {
	r.t.Helper()
	file := filepath.Join(r.config.Record.Dir, name)
	q, err := quotes.Read(file)
	if err != nil {
		r.t.Fatalf("the quote %q: %v", name, err)
	}

	m := must(quotes.OpenModel(r.t.Context(), r.buyer, file, q))
	if _, err := m.VerifyQuote(r.t.Context(), q); err != nil {
		r.t.Errorf("the quote %q: %v", name, err)
	}
	return q
}

func (r *rig) wantQuotes(want int) {
	r.t.Helper()
	if files := must(filepath.Glob(r.config.Record.Dir + "/*/*")); len(files) != want {
		r.t.Errorf("the record has %d files, want %d", len(files), want)
	}
}

func TestRecordKeepsEveryPaidRow(t *testing.T) {
	t.Parallel()
	r := newCommittedVendor(t)
	r.serveRecorded(t.TempDir())

	got := r.call(t.Context(), `{"rows":[{"x":"invalid"},{"x":0,"loan_id":"L-1","name":"Ada"},
		{"x":77,"loan_id":"L-2"},{"x":0,"id":"`+strings.Repeat("7", recordedRowBytesMax)+`"}]}`, "")
	if got[0].GetQuote() != "" || !strings.Contains(got[3].GetError().GetMessage(), "--record") {
		t.Errorf("got %v and %v for invalid rows", got[0], got[3])
	}

	q := r.verified(got[1].GetQuote())
	if q.Result.Scores["score"] != got[1].GetScores()["score"] || q.Index != 1 ||
		fmt.Sprint(q.Identifiers) != "map[loan_id:L-1]" || len(got[1].GetQuote()) != quotes.NameBytes {
		t.Errorf("got %+v and %+v for %v", q.Context, q.Result, got[1])
	}
	if q := r.verified(got[2].GetQuote()); q.Result.Status != "refused" || q.Index != 2 {
		t.Errorf("got %+v and %+v for a refused row", q.Context, q.Result)
	}

	file := filepath.Join(r.config.Record.Dir, got[1].GetQuote())
	mode := must(os.Stat(file)).Mode() | must(os.Stat(filepath.Dir(file))).Mode()
	if runtime.GOOS != "windows" && mode&0o077 != 0 {
		t.Errorf("others can read a quote: %v", mode)
	}

	r.beforeRun.Store(new(func() {}))
	r.damaging.Store(true)
	var reply struct {
		Quotes []string `json:"quotes"`
	}
	body := r.want(400, "damaged", "/invocations", `{"inputs":{"x":0}}`)
	must(0, json.Unmarshal([]byte(body), &reply))
	if len(reply.Quotes) != 1 || r.verified(reply.Quotes[0]).Result.Status != "damaged" {
		t.Errorf("got %s for a damaged row", body)
	}
	r.wantQuotes(3)
}

func TestRecordKeepsLargeAndConcurrentCalls(t *testing.T) {
	t.Parallel()
	r := newCommittedVendor(t)
	r.allow(999)
	buyer := r.buyer.Address()
	must(admin.New(r.author).IssueUnits(t.Context(),
		&cerberusv1.IssueUnitsRequest{To: buyer[:], Amount: "999"}))
	r.serveRecorded(t.TempDir())

	// The first call has no failover, and the others can share batches.
	sizes := []int{client.FailoverRowsMax + 1, 1, 2, 3, 1, 2, 3, 1, 2, 3, 1, 2, 3}
	var calls sync.WaitGroup
	total := 0
	for caller, size := range sizes {
		total += size
		var rows []string
		for i := range size {
			rows = append(rows, fmt.Sprintf(`{"x":%v,"id":"%d.%d"}`, float64(caller)*0x1p-32, caller, i))
		}

		calls.Go(func() {
			for i, result := range r.call(t.Context(), `{"rows":[`+strings.Join(rows, ",")+`]}`, "") {
				q, err := quotes.Read(filepath.Join(r.config.Record.Dir, result.GetQuote()))
				if err != nil || q.Keys[0] != uint64(caller) ||
					q.Identifiers["id"] != fmt.Sprintf("%d.%d", caller, i) {
					t.Errorf("row %d of caller %d has the wrong quote: %v, %v", i, caller, result, err)
				} else if i < 3 {
					r.verified(result.GetQuote())
				}
			}
		})
	}
	calls.Wait()
	r.wantQuotes(total)
}

func TestFullDiskRefusesCallsUnpaid(t *testing.T) {
	t.Parallel()
	r := newCommittedVendor(t)
	var free atomic.Int64
	r.serveRecorded(t.TempDir(), func(c *Config) {
		c.Record.FreeDisk = func(string) (int64, error) { return free.Load(), nil }
	})

	var runs atomic.Int32
	r.beforeRun.Store(new(func() { runs.Add(1) }))
	r.want(503, "the disk of --record", scorePath, zeroRow)
	r.want(503, "the disk of --record", "/invocations", `{"inputs":{"x":0}}`, keyHeader, "k")
	r.wantProbe("/readyz?replica", reasonRecord)

	// There is room for one row beside the spare bytes.
	free.Store(64<<20 + 32<<10)
	r.want(503, "fewer rows", scorePath, `{"rows":[{"x":0},{"x":0}]}`)
	if runs.Load() > 0 {
		t.Errorf("%d rows were sent without room for their quotes", runs.Load())
	}
	r.wantPaid(0)

	r.want(200, ".quote", scorePath, zeroRow)
	r.want(200, ".quote", "/invocations", `{"inputs":{"x":0}}`, keyHeader, "k")
	r.wantProbe("/readyz", "ok")
}

// serveUnwritable starts a server whose writes fail until the returned file is removed.
func (r *rig) serveUnwritable() (day string) {
	dir, now := r.t.TempDir(), time.Now()
	r.serveRecorded(dir, func(c *Config) {
		c.Record.Now = func() time.Time { return now.Add(time.Duration(r.skipped.Load())) }
	})

	// A file takes the place of the day's directory.
	day = filepath.Join(dir, now.UTC().Format(time.DateOnly))
	if err := os.Remove(day); !errors.Is(err, fs.ErrNotExist) {
		must(0, err)
	}
	must(0, os.WriteFile(day, nil, 0o600))
	return day
}

func TestNoScoreWithoutItsQuote(t *testing.T) {
	t.Parallel()
	r := newCommittedVendor(t)
	r.serveUnwritable()

	if got := r.call(t.Context(), zeroRow, "")[0]; got.GetScores() != nil || !isRetryable(got) {
		t.Errorf("got %v for a row without a quote", got)
	}
}

func TestFailedWriteFailsTheRow(t *testing.T) {
	t.Parallel()
	r := newCommittedVendor(t)
	day := r.serveUnwritable()

	var runs atomic.Int32
	r.beforeRun.Store(new(func() { runs.Add(1) }))
	got := r.call(t.Context(), zeroRow, "k")[0]
	if got.GetError().GetCode() != reasonRecord || !isRetryable(got) || got.GetPrice() != "1" ||
		got.GetScores() != nil {
		t.Errorf("got %v for a row without a quote", got)
	}

	for range 2 {
		r.want(503, "cannot be recorded", scorePath, zeroRow)
		r.skipped.Add(int64(time.Second))
	}
	if runs.Load() != 1 {
		t.Errorf("%d rows were sent, want only the first", runs.Load())
	}
	r.wantMetrics(`lost_rows_total{model="risk"} 1`)

	must(0, os.Remove(day))
	r.skipped.Add(int64(time.Second))
	r.verified(r.call(t.Context(), zeroRow, "k")[0].GetQuote())
	r.wantQuotes(1)
}

func TestRecordingReplicasShareReplies(t *testing.T) {
	t.Parallel()
	r, redis, dir := newCommittedVendor(t), redistest.Start(t), t.TempDir()
	replica := func() *rig {
		store := must(replies.NewRedis(redis.URL, ""))
		t.Cleanup(func() { store.Close() })

		other := &rig{t: t, buyer: r.buyer}
		other.serveRecorded(dir, func(c *Config) { c.Replies.Shared = store })
		t.Cleanup(other.transport.CloseIdleConnections)
		return other
	}

	const rows = `{"rows":[{"x":0},{"x":77}]}`
	a := replica()
	first := a.call(t.Context(), rows, "k")
	a.drain()

	b := replica()
	for i, again := range b.call(t.Context(), rows, "k") {
		if b.verified(again.GetQuote()); again.GetQuote() != first[i].GetQuote() {
			t.Errorf("got %v, and then %v", first[i], again)
		}
	}
	b.verified(b.call(t.Context(), zeroRow, "new")[0].GetQuote())
	b.wantQuotes(3)

	plain := r.replicaFor(redis, client.GarbledAlways)
	plain.want(200, "garbled", scorePath, zeroRow, keyHeader, "old")
	b.want(400, "without --record", scorePath, zeroRow, keyHeader, "old")
}

func TestInvalidRowsNeedNoStoredQuote(t *testing.T) {
	t.Parallel()
	limited := func(b *blindtest.Brain) {
		x := about.Input{Range: about.Range{Max: new(1.0)}}
		b.Languages = map[string]about.Text{"en": {Inputs: map[string]about.Input{"x": x}}}
	}
	r := newVendor(t, blindtest.WithGarbled(t, 2), certificatetest.WithCommitment(t), limited)
	r.serveRecorded(t.TempDir())

	for range 2 {
		got := r.call(t.Context(), `{"rows":[{"x":0},{"x":2}]}`, "k")
		r.verified(got[0].GetQuote())
		if isAnswer(got[1]) || got[1].GetQuote() != "" {
			t.Errorf("got %v for a row outside its range", got[1])
		}
	}
	r.wantQuotes(1)
}

func TestRecordNeedsCommitment(t *testing.T) {
	t.Parallel()
	r := newRigFor(t, client.GarbledAlways, blindtest.WithGarbled(t, 2))
	s := &Server{config: Config{Gateway: r.config.Gateway, Record: new(quotes.Recorder)}}

	err := s.prepareRecord(t.Context(), r.models[0])
	if !errors.Is(err, client.ErrUsage) || !strings.Contains(err.Error(), "import the model again") {
		t.Errorf("got %v", err)
	}
}
