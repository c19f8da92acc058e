package cli

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/internal/clock"
	"github.com/cerberus-host/cerberus/internal/phases"
)

// logInterval is the least time between two lines about one phase in a pipe.
const logInterval = 15 * time.Second

// Progress shows the client's events on a terminal, in one line that is overwritten. In a pipe it
// reports only long waits for a node, except after [Progress.Expect].
type Progress struct {
	// Out is the terminal, or nil if there is none or --quiet is set.
	Out io.Writer
	// Log, if not nil, gets whole lines in place of Out.
	Log io.Writer

	mu sync.Mutex
	// shown reports that Out has a line to clear.
	shown bool
	// prefix precedes the client's events while a table is asked about.
	prefix string
	table  tableProgress
	// paused ignores the client's events, while the caller selects those to show.
	paused atomic.Bool
	// rates has the progress of each phase that shows its remaining time.
	rates map[string]rate
	// logged is the time of the last line in Log.
	logged time.Time
	// phase is that of the last event that was shown.
	phase string
	// waits, if not nil, gets the events that are not shown.
	waits func(client.Event)
	// warnings, if not nil, gets the events that must stay visible.
	warnings io.Writer
}

// NewProgress returns a display on standard error. [Env.Open] makes one for its client.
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

// Pause makes [Progress.Event] show nothing but warnings and long waits, until it is called with
// false.
func (p *Progress) Pause(paused bool) { p.paused.Store(paused) }

// Step shows a text in place of the last one.
func (p *Progress) Step(text string) { p.Event(client.Event{Phase: text}) }

// Event shows an event unless the display is paused. It prints a warning on a line of its own, even
// with --quiet.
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

// Show shows an event even while the display is paused.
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
