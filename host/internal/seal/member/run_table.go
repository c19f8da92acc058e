package member

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/internal/seal/blind"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const (
	// runTimeout bounds a run, including its compilation and its time in a queue.
	runTimeout = 2 * time.Hour
	// answerLifetime is how long an answer is stored, and servingsMax how often it is sent.
	answerLifetime = 10 * time.Minute
	servingsMax    = 8
	// answersMax bounds the stored answers, and accountAnswersMax those of one account.
	answersMax, accountAnswersMax = 1024, 64
	// accountShare is the fraction of the answers' memory that one account may fill.
	accountShare = 4
	// accountJoinsMax bounds the calls of one account that wait for the runs of earlier calls.
	accountJoinsMax = 64
)

// An outcome is the result of a run. It does not depend on the seal's record.
type outcome struct {
	// answer is nil if only a signature was requested; sum is its digest in any case.
	answer []byte
	sum    abi.Digest
	// nonce is that of a garbled answer.
	nonce   []byte
	left    uint64
	booking *cerberusv1.Booking
}

// A model identifies a secret and its module. Records with the same model give the same answers.
type model struct{ secret, module abi.Digest }

// A run is the work for one call and all its repetitions.
type run struct {
	// id is the result of [runID], which covers the account and the use.
	id      abi.Digest
	account abi.Address
	// buyer is that of the [admission].
	buyer abi.Address
	// call is that of the request that started the run.
	call *cerberusv1.SealCall
	// model and statement let a poll get the signed answer without the inputs.
	model     model
	statement statement
	// contended reports whether other calls wait for its memory. It is nil unless the call is online.
	contended func() bool
	// multipart is that of the [queryInfo].
	multipart bool
	// freeMemory is that of the [admission].
	freeMemory func()
	// forecast is nil until the run has its turn, and if its protocol reports no progress.
	forecast atomic.Pointer[forecast]

	// done is closed when outcome, err and download are set.
	done    chan struct{}
	outcome outcome
	err     error
	// download takes the answer from the outcome if the run has reserved memory.
	download *download

	// The table's mutex guards the rest. expiry is nil unless the answer has been stored.
	expiry   *time.Timer
	servings int
	// A multipart answer is pinned until its last part has been sent, because it is expensive to
	// compute again.
	pinned bool
}

// free frees the run's reservation, if it has one.
func (r *run) free() {
	if r.freeMemory != nil {
		r.freeMemory()
	}
}

// A runTable holds the runs in progress and the answers of recent ones, so that a call that a proxy
// has cut off loses no work. The work slots and queues of the [Member] bound the runs in progress.
// An evicted answer is not lost: a repetition of its call computes it again.
type runTable struct {
	// bytesMax bounds the stored answers, and pinnedBytesMax the pinned ones beside them.
	bytesMax, pinnedBytesMax int64
	// open is the parent of the runs' contexts, and stop cancels it.
	open    context.Context //nolint:containedctx // Runs outlive the calls that start them.
	stop    context.CancelFunc
	running sync.WaitGroup

	mu   sync.Mutex
	runs map[abi.Digest]*run
	// stored lists the runs that have an answer, the oldest first.
	stored []*run
	joins  map[abi.Address]int
}

func newRunTable(bytesMax int64) *runTable {
	t := &runTable{
		bytesMax: bytesMax, runs: make(map[abi.Digest]*run), joins: make(map[abi.Address]int),
	}
	t.open, t.stop = context.WithCancel(context.Background())
	return t
}

// start calls work in a new goroutine. It reports false, and does not, if the table is closed or
// has a run with the same id.
func (t *runTable) start(r *run, work func(context.Context) (outcome, error)) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.open.Err() != nil || t.runs[r.id] != nil {
		return false
	}
	t.runs[r.id], r.done = r, make(chan struct{})
	t.running.Go(func() {
		ctx, cancel := context.WithTimeout(t.open, runTimeout)
		defer cancel()
		defer t.finish(r)
		defer func() {
			// The server recovers only its handlers. The panic's value could quote weights.
			if recover() != nil {
				r.err = errBrainFailed()
			}
		}()
		r.outcome, r.err = work(ctx)
	})
	return true
}

// background calls f in a new goroutine. It reports false, and does not, if the table is closed.
func (t *runTable) background(f func(context.Context)) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.open.Err() != nil {
		return false
	}

	t.running.Go(func() {
		defer func() { _ = recover() }() // The panic's value could quote weights.
		ctx, cancel := context.WithTimeout(t.open, compileTimeout)
		defer cancel()
		f(ctx)
	})
	return true
}

// finish stores the answer of a run or makes it a download, or forgets a run that has failed.
func (t *runTable) finish(r *run) {
	t.mu.Lock()
	defer t.mu.Unlock()
	defer close(r.done)

	if r.err == nil && r.freeMemory != nil && len(r.outcome.answer) > 0 {
		r.download = newDownload(r.outcome.answer, r.contended, func() {
			t.mu.Lock()
			defer t.mu.Unlock()
			delete(t.runs, r.id)
			r.free()
		})
		r.outcome.answer = nil
		return
	}

	r.free()
	if r.err != nil {
		delete(t.runs, r.id)
		return
	}

	size := int64(len(r.outcome.answer))
	t.trim(accountAnswersMax-1, t.bytesMax/accountShare-size,
		func(other *run) bool { return !other.pinned && other.account == r.account })
	t.trim(answersMax-1, t.bytesMax-size, func(other *run) bool { return !other.pinned })
	if r.multipart {
		r.pinned = true
		t.trim(accountRunsMax-1, t.pinnedBytesMax-size,
			func(other *run) bool { return other.pinned && other.account == r.account })
		t.trim(answersMax-1, t.pinnedBytesMax-size, func(other *run) bool { return other.pinned })
	}
	t.stored = append(t.stored, r)
	r.expiry = time.AfterFunc(answerLifetime, func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.evict(r)
	})
}

// trim evicts matching answers until they are within a count and a size. t.mu must be held.
func (t *runTable) trim(count int, bytes int64, match func(*run) bool) {
	var matching []*run
	counts, sizes := make(map[abi.Address]int), make(map[abi.Address]int)
	for _, r := range t.stored {
		if match(r) {
			matching = append(matching, r)
			counts[r.buyer]++
			sizes[r.buyer] += len(r.outcome.answer)
			bytes -= int64(len(r.outcome.answer))
		}
	}

	for len(matching) > 0 && (len(matching) > count || bytes < 0) {
		// Buyers are compared by what is lacking, because many empty answers can fill the table.
		held := sizes
		if len(matching) > count {
			held = counts
		}

		i := nextVictim(matching, held)
		r := matching[i]
		matching = slices.Delete(matching, i, i+1)

		counts[r.buyer]--
		sizes[r.buyer] -= len(r.outcome.answer)
		bytes += int64(len(r.outcome.answer))
		t.evict(r)
	}
}

// nextVictim returns the index of the oldest answer that has been sent. Otherwise it returns that
// of the oldest answer of the buyer that holds most, so a buyer that reads nothing evicts its own.
func nextVictim(runs []*run, held map[abi.Address]int) int {
	victim := 0
	for i, r := range runs {
		if r.servings > 0 && !r.pinned {
			return i
		}
		if held[r.buyer] > held[runs[victim].buyer] {
			victim = i
		}
	}
	return victim
}

// evict forgets an answer, if it is stored. t.mu must be held.
func (t *runTable) evict(r *run) {
	if i := slices.Index(t.stored, r); i >= 0 {
		t.stored = slices.Delete(t.stored, i, i+1)
		delete(t.runs, r.id)
		r.expiry.Stop()
	}
}

// lookup returns the run with an id, or nil.
func (t *runTable) lookup(id abi.Digest) *run {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.runs[id]
}

// join is [runTable.wait] for a request that has not started the run.
func (t *runTable) join(ctx context.Context, r *run) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.joins[r.account] == accountJoinsMax {
		return api.Refuse(api.Busy, "", "%d repeated calls of this account are already waiting",
			accountJoinsMax)
	}
	t.joins[r.account]++
	t.mu.Unlock()
	err := t.wait(ctx, r)
	t.mu.Lock()
	if t.joins[r.account]--; t.joins[r.account] == 0 {
		delete(t.joins, r.account)
	}
	return err
}

// wait returns nil when a run has ended, and counts that as one serving of its answer.
func (t *runTable) wait(ctx context.Context, r *run) error {
	select {
	case <-r.done:
	case <-ctx.Done():
		return ctx.Err()
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if r.servings++; r.servings == servingsMax*r.parts() {
		t.evict(r)
	}
	return nil
}

// parts returns the number of parts in which the run's answer is sent.
func (r *run) parts() int {
	if !r.multipart {
		return 1
	}
	return max(1, (len(r.outcome.answer)+blind.PartBytes-1)/blind.PartBytes)
}

// part returns a part of a run's answer, or the last one if it has no more.
func (t *runTable) part(r *run, i int) []byte {
	t.mu.Lock()
	defer t.mu.Unlock()
	last := r.parts() - 1
	if i >= last {
		r.pinned = false
		return r.outcome.answer[last*blind.PartBytes:]
	}
	if t.runs[r.id] == r {
		r.expiry.Reset(answerLifetime)
	}
	return r.outcome.answer[i*blind.PartBytes:][:blind.PartBytes]
}

// shrink evicts the answers that are not pinned, and reports whether there were any.
func (t *runTable) shrink() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	before := len(t.stored)
	t.trim(0, 0, func(r *run) bool { return !r.pinned || t.open.Err() != nil })
	return len(t.stored) < before
}

// close cancels the runs, waits for them, and drops their answers.
func (t *runTable) close() {
	t.mu.Lock()
	t.stop()
	t.mu.Unlock()
	t.running.Wait()
	t.shrink()

	t.mu.Lock()
	remaining := slices.Collect(maps.Values(t.runs))
	t.mu.Unlock()
	for _, r := range remaining {
		if r.download != nil {
			r.download.expire()
		}
	}
}
