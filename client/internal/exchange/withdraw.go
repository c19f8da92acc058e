package exchange

import (
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/internal/admission"
)

// A server's caller can leave at any time, and the answers to its rows are then worthless. A stream
// with [Config.Withdrawn] limits that waste in two ways.
//
// It asks about each row of a block just before the block's payment is signed, also when a second
// member is to be paid. If a row was withdrawn, the others get a new block. Once a payment is
// signed, the block is finished, because leaving it would not return the money.
//
// It also pays for no more blocks at once than the members and the link deliver.

// errWithdrawn means that a block was not paid for, because some of its rows are no longer wanted.
var errWithdrawn = errors.New("a row was withdrawn")

func (s *Stream) isWithdrawn(row Row) bool {
	return s.cfg.Withdrawn != nil && s.cfg.Withdrawn(row.Index)
}

// wanted returns those of some rows that were not withdrawn.
func (s *Stream) wanted(rows []Row) []Row {
	if s.cfg.Withdrawn == nil {
		return rows
	}
	return slices.DeleteFunc(slices.Clone(rows), s.isWithdrawn)
}

// checkWanted returns errWithdrawn unless all rows of the block may still be paid for.
func (f *flight) checkWanted() error {
	if slices.ContainsFunc(f.Rows, f.stream.isWithdrawn) {
		return errWithdrawn
	}
	return nil
}

// A throttle is the [admission.Window] of a stream's jobs. It is safe for concurrent use.
type throttle struct {
	mu     sync.Mutex
	window admission.Window
}

// jobsMax returns the number of jobs that may run at once.
func (t *throttle) jobsMax() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.window.Limit(1) + 1
}

// start adds a job, and returns the function to call with the number of its answers. That precedes
// their opening, so no score affects the throttle.
func (t *throttle) start(now func() time.Time) (finish func(answers int)) {
	t.mu.Lock()
	defer t.mu.Unlock()

	ticket := t.window.Start(now(), 1)
	return func(answers int) {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.window.Finish(now(), ticket, min(answers, 1))
	}
}
