package client

import (
	"cmp"
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/effort"
	"github.com/cerberus-host/cerberus/host/runtime"
)

// Restoring an instance takes longer than an imported model needs for a row. The guests of this
// program keep no data of a request, so the runs for a table share one instance, and have smaller
// budgets. Any other module could carry one row into the answer to another.

const (
	// tableRowsMin is the fewest rows for which the budgets of a table are worth calibrating.
	tableRowsMin = 2
	// tableRoom replaces againRoom for the runs of a table.
	tableRoom = 100 * time.Microsecond
	// collectRoom is added once to the budget of a table, for a garbage collection that calibration
	// did not see.
	collectRoom = 10 * time.Millisecond
	// warmRoom replaces it in an instance that earlier series have used.
	warmRoom = 2 * time.Millisecond
	// quoteRoom replaces warmRoom for a single row of exact trees, whose caller waits for it.
	quoteRoom = 500 * time.Microsecond
)

// warmRoomFor returns the room of a series in a warm instance.
func (b *Brain) warmRoomFor(of series) time.Duration {
	if of.count == 1 && b.manifest.Params == abi.ParamsForest {
		return quoteRoom
	}
	return warmRoom
}

// budgetsFor returns the budgets for encoding and decoding some rows.
func (b *Brain) budgetsFor(
	ctx context.Context, d *derived, args abi.Args, rows int,
) (*pace, error) {
	pool, _ := ctx.Value(warmPoolKey{}).(*warmPool)
	if rows < tableRowsMin && (pool == nil || !pool.reused.Load()) || b.guestTime > 0 {
		return d.pace, nil
	}
	if err := b.mu.LockContext(ctx); err != nil {
		return nil, err
	}
	defer b.mu.Unlock()
	if p := b.tables[args.String()]; p != nil || b.recipe() == nil {
		return cmp.Or(p, d.pace), nil
	}

	guest := b.sandbox
	if b.loadTableGuest != nil {
		var err error
		if guest, err = b.loadTableGuest(ctx); err != nil {
			return nil, effort.SandboxError("load module", err)
		}
	}

	// Other releases may use the same store, with other guests.
	name := b.planName(planKey{args: args.String()}) + "-" + guest.Digest().Short() + ".table"
	p, err := b.dailyPace(name, func() (*pace, error) {
		p := &pace{Encode: d.pace.Encode.firstOfTable(), Decode: d.pace.Decode.firstOfTable()}
		p.Shared, p.Prepared, p.guest = true, d.pace.Prepared, guest
		return p, b.calibrateTable(ctx, d, args, p)
	})
	if err != nil {
		return nil, err
	}

	p.guest = guest
	b.tables[args.String()] = p
	return p, nil
}

// firstOfTable returns the part of a table's budget that does not grow with its rows.
func (l *budget) firstOfTable() budget {
	return budget{Guest: l.Guest + collectRoom, Around: l.Around, Gas: l.Gas + gasFor(collectRoom)}
}

// A warmPool keeps the instances of a stream between its series, because making an instance and
// growing its heap takes as long as the runs for a block. Encoding and decoding have their own, so
// that neither affects the other's budget. A nil pool keeps none.
type warmPool struct {
	// isolated is set for a [Session], in which a run must not make another fail. reused is set once
	// it has had a stream or was prepared; single rows then use the instances too.
	isolated bool
	reused   atomic.Bool

	mu   sync.Mutex
	idle map[abi.Phase][]*runtime.Module
}

func newWarmPool() *warmPool { return &warmPool{idle: make(map[abi.Phase][]*runtime.Module)} }

// warmPoolKey is the context key of a stream's pool.
type warmPoolKey struct{}

// get returns the module for a series, and reports whether an earlier series has put it back.
func (p *warmPool) get(sandbox *runtime.Module, phase abi.Phase) (m *runtime.Module, warm bool) {
	if p != nil {
		p.mu.Lock()
		defer p.mu.Unlock()
		if last := len(p.idle[phase]) - 1; last >= 0 {
			m, p.idle[phase] = p.idle[phase][last], p.idle[phase][:last]
			return m, true
		}
	}
	return sandbox.BeginSeries(), false
}

// put keeps a module. One that was stopped is replaced, and the next series may then overrun its
// budget, as the stopped run did.
func (p *warmPool) put(
	ctx context.Context, sandbox *runtime.Module, phase abi.Phase, m *runtime.Module,
) {
	if p == nil || !m.InSeries() {
		m.EndSeries(ctx)
		m = sandbox.BeginSeries()
	}
	if p != nil {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.idle[phase] = append(p.idle[phase], m)
	}
}

// close erases the instances. No series may be running.
func (p *warmPool) close(ctx context.Context) {
	for _, modules := range p.idle {
		for _, m := range modules {
			m.EndSeries(ctx)
		}
	}
}
