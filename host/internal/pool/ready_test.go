package pool

import (
	"crypto/rand"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/host/internal/catalog"
	"github.com/cerberus-host/cerberus/host/internal/logbook"
	"github.com/cerberus-host/cerberus/raftstore/raftstoretest"
)

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }

// An outage excuses only the assignments that precede it in the log, so a report that overtakes an
// assignment must be repeated.
func TestOutageOvertakesAssignment(t *testing.T) {
	key, err := identity.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	cluster := raftstoretest.NewCluster(t, 1, nil)
	book := &logbook.Book{
		Raft: cluster.Node(cluster.Leader()), Key: key,
		Now: func() time.Time { return time.UnixMilli(raftstoretest.StartMS) },
	}
	var fault error
	r := New(Config{Catalog: &catalog.Catalog{Book: book}, Ready: func() error { return fault }})
	reported := false
	// A proposal draws its nonce just before it is sent.
	book.Random = readerFunc(func(p []byte) (int, error) {
		fault = blob.ErrDiskFull
		r.reportOutage(t.Context())
		reported = r.excused.Load()
		return rand.Read(p)
	})
	if err := r.assign(t.Context(), new(poll), abi.TaskID{1}); err != nil {
		t.Fatal(err)
	}
	if !reported {
		t.Fatal("no outage was reported during the proposal")
	}
	if r.excused.Load() {
		t.Error("the outage will not be reported again after the assignment")
	}
}
