package client

import (
	"context"
	"time"

	"github.com/cerberus-host/cerberus/client/internal/effort"
	"github.com/cerberus-host/cerberus/client/internal/language"
	"github.com/cerberus-host/cerberus/client/internal/libraries"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/library"
)

// Effort is what a test's clock measures work by.
type Effort = effort.Meter

// WorkBy has a client measure its work by a test's clock.
func (c *Client) WorkBy(begin func() Effort) { c.conn.Effort = begin }

// unpaddedEffort measures CPU time, but does not spin for the rest of a budget.
type unpaddedEffort struct{ Effort }

func (unpaddedEffort) UseUp(context.Context, time.Duration) {}

// DisablePadding saves CPU time in tests that do not examine timing. Gas limits still apply.
func (c *Client) DisablePadding() {
	c.conn.Effort = func() Effort { return unpaddedEffort{effort.Begin(c.conn.Now)} }
}

// BestScores is what chooses the rows to fetch.
func BestScores(scores []int32, most int) []int { return libraries.BestScores(scores, most) }

// RowsOf chooses the rows to fetch.
func RowsOf(scores, words []int32, index *library.Index, rows int) []int {
	return libraries.RowsOf(scores, words, index, rows)
}

// CheckOneIn sets before how many questions to a library one checks the node.
func (c *Client) CheckOneIn(questions int) { c.tables.CheckOneIn = questions }

// DownloadAtOnce sets up to how many bytes the texts of a library are downloaded at once.
func (c *Client) DownloadAtOnce(size int64) { c.tables.DownloadedAtOnce = size }

// SetFree sets the memory and disk space that the client finds available.
func (c *Client) SetFree(memory, disk int64) {
	c.freeMemory = func() int64 { return memory }
	c.freeDisk = func(string) (int64, error) { return disk, nil }
}

// AskAsReleased makes the client ask public Brains as release 0.8.0 did: with exact scores, under
// the stored key.
func (c *Client) AskAsReleased() { c.exactScores = true }

func (c *Client) SigningKey() *identity.Key { return c.conn.Identity }

// JumpClock makes the wall clock jump against the monotonic clock.
func (l *Language) JumpClock(by time.Duration) { language.JumpClock(l.languageRun, by) }

// AssignToLiar reports the error of giving a matrix to a node that was dismissed meanwhile.
func (l *Language) AssignToLiar() error { return language.AssignToLiar(l.languageRun) }
