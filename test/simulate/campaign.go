package main

import (
	"context"
	"fmt"
	"io"
	"maps"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	// secondsDefault is the virtual time with faults in one run.
	secondsDefault = 20
	// idleSeeds is the number of seeds in which every fault must occur. The rarest can miss 20.
	idleSeeds = 100
)

// campaign is a range of seeds.
type campaign struct {
	seeds   int
	start   uint64
	seconds int
	bug     string
	out     io.Writer
	now     func() time.Time
}

// summary is what became of a campaign.
type summary struct {
	campaign

	// failed are the runs that broke something, in the order of their seeds.
	failed []Result
	// counts are the faults that struck and what happened beside them, in all runs.
	counts map[string]uint64
	// virtual and took are the seconds that the clusters lived, and that it took.
	virtual, took float64
}

// run runs every seed, as many at once as there are cores, and tells failures as they come. It
// returns an error if a run did not come to a verdict.
func (c *campaign) run(ctx context.Context, e *engine) (*summary, error) {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	sum := &summary{campaign: *c, counts: make(map[string]uint64)}
	seeds := make(chan uint64)
	var work sync.WaitGroup
	var mu sync.Mutex
	began := c.now()
	for range runtime.GOMAXPROCS(0) {
		work.Go(func() {
			for seed := range seeds {
				r, err := e.run(ctx, seed, c.seconds, c.bug, nil)
				if err != nil {
					stop(err)
					return
				}
				mu.Lock()
				sum.add(r)
				mu.Unlock()
			}
		})
	}
	for i := range c.seeds {
		select {
		case seeds <- c.start + uint64(i):
		case <-ctx.Done():
		}
	}
	close(seeds)
	work.Wait()
	sum.took = c.now().Sub(began).Seconds()
	slices.SortFunc(sum.failed, func(a, b Result) int { return int(a.Seed) - int(b.Seed) })
	return sum, context.Cause(ctx)
}

func (s *summary) add(r Result) {
	for name, n := range r.Counts {
		s.counts[name] += n
	}
	s.virtual += r.AtSeconds
	if r.Failure == "" {
		return
	}
	s.failed = append(s.failed, r)
	bug := ""
	if s.bug != "" {
		bug = " -bug " + s.bug
	}
	// Somebody who went away does not need the news.
	_, _ = fmt.Fprintf(s.out, "seed %d failed after %.1f s: %s\n  again: go run ./test/simulate "+
		"-story -start %d -seconds %d%s\n", r.Seed, r.AtSeconds, r.Failure, r.Seed, s.seconds, bug)
}

// idle lists the faults that never struck although there was time for all.
func (s *summary) idle() []string {
	var list []string
	for _, name := range slices.Sorted(maps.Keys(s.counts)) {
		if s.counts[name] == 0 && s.seeds >= idleSeeds {
			list = append(list, name)
		}
	}
	return list
}

// write tells how often each fault struck.
func (s *summary) write(out io.Writer) error {
	var b strings.Builder
	fmt.Fprintf(&b, "%d seeds from %d on: %.0f virtual seconds in %.0f, %d failed\n\n", s.seeds,
		s.start, s.virtual, s.took, len(s.failed))
	b.WriteString("| what | how often |\n| --- | --- |\n")
	for _, name := range slices.Sorted(maps.Keys(s.counts)) {
		fmt.Fprintf(&b, "| %s | %d |\n", name, s.counts[name])
	}
	for _, name := range s.idle() {
		fmt.Fprintf(&b, "\n%q never struck\n", name)
	}
	_, err := io.WriteString(out, b.String())
	return err
}
