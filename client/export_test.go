package client

import (
	"context"
	"time"

	"github.com/cerberus-host/cerberus/library"
)

// Effort is what a test's clock measures work by.
type Effort interface {
	Spent(gas uint64) time.Duration
	UseUp(ctx context.Context, budget time.Duration)
}

type testEffort struct{ Effort }

func (e testEffort) spent(gas uint64) time.Duration { return e.Spent(gas) }

func (e testEffort) useUp(ctx context.Context, budget time.Duration) { e.UseUp(ctx, budget) }

// WorkBy has a client measure its work by a test's clock.
func (c *Client) WorkBy(begin func() Effort) {
	c.effort = func() effort { return testEffort{begin()} }
}

// unpaddedEffort measures CPU time, but does not spin for the rest of a budget.
type unpaddedEffort struct{ effort }

func (unpaddedEffort) useUp(context.Context, time.Duration) {}

// DisablePadding saves CPU time in tests that do not examine timing. Gas limits still apply.
func (c *Client) DisablePadding() {
	c.effort = func() effort { return unpaddedEffort{beginEffort(c.conn.Now)} }
}

// BestScores is what chooses the rows to fetch.
func BestScores(scores []int32, most int) []int { return bestScores(scores, most) }

// RowsOf chooses the rows to fetch.
func RowsOf(scores, words []int32, index *library.Index, rows int) []int {
	return rowsOf(scores, words, index, rows)
}

// CheckOneIn sets before how many questions to a library one checks the node.
func (c *Client) CheckOneIn(questions int) { c.checkOneIn = questions }

// DownloadAtOnce sets up to how many bytes the texts of a library are downloaded at once.
func (c *Client) DownloadAtOnce(size int64) { c.downloadedAtOnce = size }

// JumpClock makes the wall clock jump against the monotonic clock, as after a suspension.
func (l *Language) JumpClock(by time.Duration) {
	skew := l.remote.skew
	l.remote.skew = func() time.Duration { return skew() + by }
}

// CachedSlots returns the number of slots that attention runs over, which shows in its time.
func (c *Chat) CachedSlots() int { return c.state.Slots() }

// AssignToLiar reports the error of giving a matrix to a node that was dismissed meanwhile.
func (l *Language) AssignToLiar() error {
	n := l.remote.owners[0]
	l.remote.dismiss(n, ErrVerification)
	return l.remote.assign(n, 0, 1)
}

// SetFree sets the memory and disk space that the client finds available.
func (c *Client) SetFree(memory, disk int64) {
	c.freeMemory = func() int64 { return memory }
	c.freeDisk = func(string) (int64, error) { return disk, nil }
}

// AskAsReleased makes the client ask public Brains as release 0.8.0 did: with exact scores, under
// the stored key.
func (c *Client) AskAsReleased() { c.exactScores = true }
