package bench

import (
	"context"
	"fmt"
	"io"
	"runtime"
	"time"

	"github.com/cerberus-host/cerberus/internal/benchfile"
	"github.com/cerberus-host/cerberus/raftstore/ledger"
)

const (
	// tasksPerDay is the rate that the figures are about.
	tasksPerDay = 1_000_000
	daySeconds  = 24 * 60 * 60
	// taskUS is the time between two tasks.
	taskUS = daySeconds * 1_000_000 / tasksPerDay
	// networkRounds is how often each kind of task has its turn, networkBatch how many there are in
	// one.
	networkRounds, networkBatch = 20, 500
	// pricedLast is how many tasks of a day have a price: those of its last 75 minutes. All others
	// have left the state by its end, with or without one.
	pricedLast = 75 * 60 * 1_000_000 / taskUS
)

// measureNetwork measures what receipts, units and signatures cost the replicated state.
func measureNetwork(ctx context.Context, b *bench, f *benchfile.File) error {
	if err := b.measureTasks(ctx, f, networkRounds, networkBatch); err != nil {
		return fmt.Errorf("tasks: %w", err)
	}
	if err := b.measureDay(ctx, f, tasksPerDay); err != nil {
		return fmt.Errorf("a day: %w", err)
	}
	return nil
}

// measureTasks has two states apply proved tasks in turns, without and with a price. What receipts
// and signatures take of that is measured beside it, alone: no cluster of this level is without
// them.
func (b *bench) measureTasks(ctx context.Context, f *benchfile.File, rounds, batch int) error {
	free, err := newNetwork(ledger.Terms{}, taskUS)
	if err != nil {
		return err
	}
	priced, err := newNetwork(market(), taskUS)
	if err != nil {
		return err
	}
	var freely, paid, receipts, signatures samples
	for range rounds {
		if err := ctx.Err(); err != nil {
			return err
		}
		for _, part := range []struct {
			n     *network
			all   *samples
			alone func() error
			part  *samples
		}{
			{free, &freely, free.enterAgain, &receipts},
			{priced, &paid, priced.verifyAgain, &signatures},
		} {
			entries, err := part.n.tasks(batch)
			if err != nil {
				return err
			}
			runtime.GC() // what making them left
			for _, x := range []struct {
				do    func() error
				spent *samples
			}{{func() error { return part.n.apply(entries) }, part.all}, {part.alone, part.part}} {
				_, work, err := worked(x.do)
				if err != nil {
					return err
				}
				*x.spent = append(*x.spent, work/time.Duration(batch))
			}
		}
	}
	addTasks(f, freely.median(), paid.median(), receipts.median(), signatures.median())
	return nil
}

// addTasks adds what proved tasks cost.
func addTasks(f *benchfile.File, free, paid, receipts, signatures time.Duration) {
	plain := free - receipts
	times := func(d time.Duration) string {
		return fmt.Sprintf("%.3g times a task without receipts, units and signatures",
			d.Seconds()/plain.Seconds())
	}
	for _, row := range []struct {
		figure    string
		work      time.Duration
		reference string
	}{
		{"a proved task without a price: p50", free, times(free)},
		{"a proved task with a price: p50", paid, times(paid)},
		{"the receipt of a task: p50", receipts, "alone"},
		{"the signatures of an order and a verdict: p50", signatures, "alone"},
	} {
		f.Add(benchfile.Row{
			Figure: row.figure, Value: float64(row.work.Nanoseconds()) / 1e3, Unit: "µs",
			Reference: row.reference,
		})
	}
	// A day has 86,400 seconds, and a core as many.
	share := func(d time.Duration) float64 { return 100 * d.Seconds() * tasksPerDay / daySeconds }
	for _, row := range []struct {
		figure string
		work   time.Duration
	}{
		{"a million tasks a day: receipts", receipts},
		{"a million tasks a day with a price: books and receipts", paid - plain - signatures},
		{"a million tasks a day with a price: books, receipts and signatures", paid - plain},
	} {
		f.Add(benchfile.Row{
			Figure: row.figure, Value: share(row.work), Unit: "% of a core", Asked: "<= 2 %",
		})
	}
}

// measureDay plays a day through the state machine and looks at what it keeps.
func (b *bench) measureDay(ctx context.Context, f *benchfile.File, tasks int) error {
	n, err := newNetwork(ledger.Terms{}, taskUS)
	if err != nil {
		return err
	}
	before, priced := heap(), tasks-pricedLast
	for done := 0; done < tasks; done += networkBatch {
		if err := ctx.Err(); err != nil {
			return err
		}
		if done >= priced && n.terms.Free() {
			if err := n.use(market()); err != nil {
				return err
			}
		}
		entries, err := n.tasks(networkBatch)
		if err != nil {
			return err
		}
		if err := n.apply(entries); err != nil {
			return err
		}
		if err := n.chores(); err != nil {
			return err
		}
		if done%(tasks/10) == 0 {
			b.sayf("%d of %d tasks have ended", done, tasks)
		}
	}
	if err := n.s.Check(); err != nil {
		return err
	}
	n.signed = nil
	kept := heap() - before
	var size length
	if err := n.s.Freeze().Encode(&size); err != nil {
		return err
	}
	counts := n.s.View().Counts()
	f.Add(benchfile.Row{
		Figure: "a million tasks a day: the state, as snapshots have it", Value: float64(size) / 1e6,
		Unit: "MB", Asked: "<= 100 MB",
		Reference: fmt.Sprintf("after %d tasks: %d tasks, %d blobs, %d requests", tasks, counts.Tasks,
			counts.Blobs, counts.Requests),
	})
	f.Add(benchfile.Row{
		Figure: "a million tasks a day: the state in memory", Value: float64(kept) / 1e6, Unit: "MB",
	})
	return nil
}

// market are the terms of the preset with that name.
func market() ledger.Terms {
	for _, p := range ledger.Presets() {
		if p.Name == "market" {
			return p.Terms
		}
	}
	return ledger.Terms{}
}

// length counts what is written to it.
type length int64

func (c *length) Write(b []byte) (int, error) {
	*c += length(len(b))
	return len(b), nil
}

var _ io.Writer = (*length)(nil)
