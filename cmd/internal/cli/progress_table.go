package cli

import (
	"fmt"
	"io"
	"math"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/clock"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

// tableProgress is the state of a table's bar.
type tableProgress struct {
	// first is the number of rows that were done at the time start.
	start time.Time
	first int
	// done is the number of rows that have been done since the time reached.
	reached time.Time
	done    int
	// cost is that of the written rows, which lag behind while a block is decoded.
	cost    typed.Amount
	written int
	// busy reports that several blocks may be under way, whose phases would alternate.
	busy bool
	// log, if not nil, gets a line from time to time because there is no terminal. Unless logRows
	// is set, it gets them only during long blocks.
	log     io.Writer
	logRows bool
	logged  time.Time
}

// BeginTable shows a table of which some rows are done. With log, a pipe gets its progress too.
func (p *Progress) BeginTable(env *Env, done, total int, log bool) {
	p.mu.Lock()
	p.table = tableProgress{start: clock.System(), first: done, logged: clock.System(), logRows: log}
	if p.Out == nil && !env.Quiet {
		p.table.log = env.Err
	}
	p.mu.Unlock()
	p.Rows(done, total)
}

// Paid sets the cost of a table so far, after some more rows were written.
func (p *Progress) Paid(cost typed.Amount, rows int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.table.cost = cost
	p.table.written += rows
}

// text returns what follows the bar: the rows, their rate and cost, and the remaining time.
func (t *tableProgress) text(done, total int, now time.Time) string {
	text := fmt.Sprintf("%d of %d rows", done, total)
	if done != t.done { // Rows arrive in blocks, so the rate must not fall in between.
		t.done = done
		t.reached = now
	}

	elapsed := t.reached.Sub(t.start)
	if t.start.IsZero() || done <= t.first || elapsed < time.Second {
		return text
	}

	rate := float64(done-t.first) / elapsed.Seconds()
	text += fmt.Sprintf(", %.*f/s", int(min(max(2-math.Log10(rate), 0), 3)), rate)
	if t.cost > 0 && t.first+t.written < done {
		text += fmt.Sprintf(", %s+ units", t.cost)
	} else if t.cost > 0 {
		text += fmt.Sprintf(", %s units", t.cost)
	}

	left := math.Ceil(float64(total-done)/rate - now.Sub(t.reached).Seconds())
	if left <= 0 {
		return text
	}
	return fmt.Sprintf("%s, %v left", text, time.Duration(left)*time.Second)
}

// Rows shows how many rows of a table are done, also in front of later events. A total of 0 ends
// that.
func (p *Progress) Rows(done, total int) { p.Blocks(done, total, "") }

// Blocks is [Progress.Rows] with the status of long blocks. The status displaces the bar, because a
// line that wraps cannot be overwritten.
func (p *Progress) Blocks(done, total int, status string) {
	p.mu.Lock()
	p.prefix = ""
	if total > 0 {
		t := &p.table
		now := clock.System()
		text := t.text(done, total, now)
		line := bar(int64(done), int64(total)) + " " + text
		p.prefix = line + "  "
		if status != "" {
			line = text + "; blocks: " + status
			p.prefix = fmt.Sprintf("%.77s  ", line)
		}

		if t.log != nil && (t.logRows || status != "") && now.Sub(t.logged) >= logInterval {
			t.logged = now
			fmt.Fprintln(t.log, line)
		}
	}

	p.table.busy = status != "" || total > 0 && !p.table.start.IsZero() && done > p.table.first
	p.mu.Unlock()
	if total > 0 {
		p.Event(client.Event{})
	} else {
		p.Done()
	}
}
