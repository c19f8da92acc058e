package member

import (
	"context"
	"errors"
	"time"

	"github.com/cerberus-host/cerberus/host/internal/delivery"
	"github.com/cerberus-host/cerberus/internal/ctxmutex"
	"github.com/cerberus-host/cerberus/internal/seal/garble"
)

const (
	// FirstPartTimeout is how long a download waits for a client that has none of its parts.
	FirstPartTimeout = 15 * time.Second
	// NextPartTimeout is how long it waits after a part, which a proxy may still be passing on.
	NextPartTimeout = 2 * time.Minute
	// ContendedTimeout replaces both for an online call while other calls wait for its memory. Its
	// client polls every second unless it has died or moved to another member.
	ContendedTimeout = 5 * time.Second
	// responsesPerPart times the number of parts bounds the responses of a download.
	responsesPerPart = 2
)

// errDropped reports that a download ended while a call was waiting for it.
var errDropped = errors.New("the answer is no longer in memory")

// A download is an answer that keeps its run's reservation in the [budget] until it has been sent.
// It neither evicts another answer nor is evicted by one: when the memory is full, new calls wait
// before they are counted. It is dropped after its last part, since it is cheap to compute again.
//
// The reservation covers the answer and one encoded part. So a download has one response in flight
// at a time, and its later parts never wait for memory behind new calls.
type download struct {
	// sending is held until a response has left the server. It guards the other fields.
	sending ctxmutex.Mutex

	// answer is nil once the download has been dropped, and onDrop has been called.
	answer []byte
	onDrop func()
	// contended is that of the [run].
	contended func() bool
	// expiry calls check, after which the answer may stay idle for the time that remains.
	expiry    *time.Timer
	remaining time.Duration
	// sent counts the parts that were sent in their order, and responses all attempts.
	sent, responses int
}

func newDownload(answer []byte, contended func() bool, onDrop func()) *download {
	d := &download{sending: ctxmutex.New(), answer: answer, contended: contended, onDrop: onDrop}
	d.sending.Lock()
	defer d.sending.Unlock()

	d.expiry = time.AfterFunc(FirstPartTimeout, d.check)
	d.keepFor(FirstPartTimeout)
	return d
}

func (d *download) parts() int { return (len(d.answer) + garble.PartBytes - 1) / garble.PartBytes }

// part waits for the previous response, and returns a part for the response to the request of ctx.
// An index beyond the answer selects the last part.
func (d *download) part(ctx context.Context, i int) ([]byte, error) {
	if err := d.sending.LockContext(ctx); err != nil {
		return nil, err
	}
	if d.answer == nil {
		d.sending.Unlock()
		return nil, errDropped
	}
	d.expiry.Stop()

	i = min(i, d.parts()-1)
	rest := d.answer[i*garble.PartBytes:]
	delivery.After(ctx, func(sent bool) { d.finishPart(i, sent) })
	return rest[:min(len(rest), garble.PartBytes)], nil
}

// finishPart ends the response with a part.
//
// Only parts in their order complete a download. A client that asks for the last part of a lost
// answer gets that of a new one, and must then find the new one's first part.
func (d *download) finishPart(i int, sent bool) {
	defer d.sending.Unlock()

	d.responses++
	if sent && i == d.sent {
		d.sent++
	}

	switch {
	case d.sent == d.parts(), d.responses == responsesPerPart*d.parts():
		d.drop()
	case sent || d.sent > 0:
		d.keepFor(NextPartTimeout)
	default:
		d.keepFor(FirstPartTimeout)
	}
}

// keepFor sets the time for which the answer may stay idle. d.sending must be held.
func (d *download) keepFor(timeout time.Duration) {
	step := timeout
	if d.contended != nil {
		step = min(timeout, ContendedTimeout)
	}

	d.remaining = timeout - step
	d.expiry.Reset(step)
}

// check drops an idle answer if its time is over or its memory is needed.
func (d *download) check() {
	if !d.sending.TryLock() {
		return
	}
	defer d.sending.Unlock()

	if d.answer == nil || d.remaining == 0 || d.contended() {
		d.drop()
		return
	}
	d.keepFor(d.remaining)
}

// expire drops the answer, unless a part of it is being sent.
func (d *download) expire() {
	if d.sending.TryLock() {
		d.drop()
		d.sending.Unlock()
	}
}

// drop frees the answer. d.sending must be held.
func (d *download) drop() {
	if d.answer != nil {
		d.answer = nil
		d.expiry.Stop()
		d.onDrop()
	}
}
