package cli

import (
	"fmt"
	"io"
	"math"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/internal/clock"
	"github.com/cerberus-host/cerberus/internal/phases"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

// logInterval is the least time between two lines about one phase in a pipe.
const logInterval = 15 * time.Second

// Progress shows the client's events on a terminal, in one line that is overwritten. In a pipe it
// reports only long waits for a node, except after [Progress.Expect].
type Progress struct {
	mu    sync.Mutex
	Out   io.Writer
	shown bool
	// prefix precedes the client's events while a table is asked about.
	prefix string
	table  tableProgress
	// paused ignores the client's events, while the caller selects those to show.
	paused atomic.Bool
	// rates has the progress of each phase that shows its remaining time.
	rates map[string]rate
	// Log, if not nil, gets whole lines in place of out. logged is the time of the last one.
	Log    io.Writer
	logged time.Time
	// phase is that of the last event that was shown.
	phase string
	// waits, if not nil, gets the events that are not shown.
	waits func(client.Event)
	// warnings, if not nil, gets the events that must stay visible.
	warnings io.Writer
}

func NewProgress(env *Env) *Progress {
	p := &Progress{warnings: env.Err}
	if !env.Quiet && IsTerminal(env.Err) {
		p.Out = env.Err
	}
	if !env.Quiet {
		p.waits = gateway.ReportWaits(clock.System, func(line string) { fmt.Fprintln(env.Err, line) })
	}
	return p
}

// Expect reports progress in a pipe too, if the Brain takes minutes to answer.
func (p *Progress) Expect(env *Env, brain *client.Brain) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.Out == nil && !env.Quiet && brain.Manifest().Bootstraps() {
		p.Log = env.Err
	}
}

func (p *Progress) Pause(paused bool) { p.paused.Store(paused) }

func (p *Progress) Step(text string) { p.Event(client.Event{Phase: text}) }

func (p *Progress) Event(e client.Event) {
	if w, ok := gateway.WarningOf(e); ok && p.warnings != nil {
		p.Done()
		fmt.Fprintln(p.warnings, "warning:", display.Plain(w.Text))
		return
	}

	paused := p.paused.Load()
	if !paused {
		p.Show(e)
	}

	p.mu.Lock()
	defer p.mu.Unlock()

	if p.waits != nil && (paused || p.Out == nil && p.Log == nil) {
		p.waits(e)
	}
}

func (p *Progress) Show(e client.Event) {
	p.mu.Lock()
	defer p.mu.Unlock()

	// The events of a task's whole upload alternate with those of its parts.
	part := e.Phase == phases.UploadKeys || strings.HasPrefix(e.Phase, phases.UploadInputPrefix)
	if p.Out == nil && p.Log == nil || part && p.phase == "upload" {
		return
	}
	if p.table.busy && p.Out != nil && !strings.HasPrefix(e.Phase, "wait") {
		e = client.Event{}
	}

	now := clock.System()
	text := p.prefix + e.Phase
	if e.Detail != "" {
		text += ": " + e.Detail
	}
	if e.Total > 0 {
		text += fmt.Sprintf(" %s %d %%", bar(e.Done, e.Total), 100*e.Done/e.Total)
		text += p.remaining(e, now)
	}

	switch {
	case p.Out != nil:
		fmt.Fprintf(p.Out, "\r\x1b[K%s", text)
		p.shown = true
	case e.Phase != p.phase || now.Sub(p.logged) >= logInterval:
		fmt.Fprintln(p.Log, text)
		p.logged = now
	}

	p.phase = e.Phase
}

// rate records that a phase had the count first at the time start, and has since reached last.
type rate struct {
	start       time.Time
	first, last int64
}

// remaining estimates the time left for key generation, an upload or a rerun, once it has run for
// two seconds. The caller holds mu.
func (p *Progress) remaining(e client.Event, now time.Time) string {
	if verb, _, _ := strings.Cut(e.Phase, " "); verb != "make" && verb != "upload" && verb != "rerun" {
		return ""
	}
	if p.rates == nil {
		p.rates = make(map[string]rate)
	}

	r := p.rates[e.Phase]
	if r.last == 0 || e.Done < r.last { // a resumed upload jumps from 0
		r.start = now
		r.first = e.Done
	}

	r.last = e.Done
	p.rates[e.Phase] = r
	elapsed := now.Sub(r.start)
	if elapsed < 2*time.Second || e.Done == r.first || e.Done >= e.Total {
		return ""
	}

	left := time.Duration(float64(elapsed) * float64(e.Total-e.Done) / float64(e.Done-r.first))
	return fmt.Sprintf(", about %v left", max(left.Round(time.Second), time.Second))
}

// Steps shows a long computation, step by step.
func (p *Progress) Steps(done, total int, what string) {
	p.Event(client.Event{Phase: what, Done: int64(done), Total: int64(total)})
}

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
	p.table.cost, p.table.written = cost, p.table.written+rows
}

// text returns the bar with the rows, and then their rate and cost and the remaining time.
func (t *tableProgress) text(done, total int, now time.Time) string {
	text := fmt.Sprintf("%s %d of %d rows", bar(int64(done), int64(total)), done, total)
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
		line := t.text(done, total, now)
		p.prefix = line + "  "
		if status != "" {
			_, line, _ = strings.Cut(line+"; blocks: "+status, " ")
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

// Done clears the line.
func (p *Progress) Done() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.Out != nil && p.shown {
		fmt.Fprint(p.Out, "\r\x1b[K")
		p.shown = false
	}
}

func bar(done, total int64) string {
	const width = 20
	n := int(width * min(done, total) / total)
	return "[" + strings.Repeat("#", n) + strings.Repeat(".", width-n) + "]"
}

// progressPause is the least time before and between the lines of progress in a log.
const progressPause = 3 * time.Second

// LoggedSteps returns the function that shows an import's progress on standard error. Where that
// is not a terminal, a long import writes a line now and then.
func LoggedSteps(env *Env, p *Progress, now func() time.Time) func(string) {
	last := now()
	return func(text string) {
		p.Step(text)
		if p.Out == nil && !env.Quiet && now().Sub(last) >= progressPause {
			fmt.Fprintln(env.Err, text)
			last = now()
		}
	}
}
