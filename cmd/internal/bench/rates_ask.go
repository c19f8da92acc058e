package bench

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/benchfile"
)

const (
	// crowdSize is how many questions are asked at once for the times that people wait.
	crowdSize = 8
	// restPause is between two looks at whether a node rests: it used less than a twentieth of it.
	restPause = time.Second / 2
	// plainCount is how many questions without proofs a turn has; plainTurns and attestedTurns are
	// how many turns each node gets.
	plainCount, plainTurns, attestedTurns = 25, 6, 3
	// steadyPause is between two questions of a steady stream, steadyCount how many it has.
	steadyPause, steadyCount = time.Second / 4, 40
)

// open returns a Brain for each client, asked before: what a client and the node make only once is
// no part of what an answer costs. Many clients ask twice: a node makes a table for its proofs when
// it has made a hundred.
func (a *asker) open(
	ctx context.Context, url string, q question, r way,
) (brains []*client.Brain, err error) {
	if r.clients <= 1 {
		brain, err := a.openFor(ctx, url, q, client.AttestWait, max(1, r.together))
		if err != nil {
			return nil, err
		}
		return []*client.Brain{brain}, rested(ctx, url)
	}
	for range r.clients {
		c, err := a.newClient(url)
		if err != nil {
			return nil, err
		}
		brain, err := c.Open(ctx, q.brain, client.OpenOptions{Attest: client.AttestWait})
		if err != nil {
			return nil, err
		}
		brains = append(brains, brain)
	}
	for range 2 {
		_, err := everybody(brains, func(brain *client.Brain, c *tally) error {
			return c.ask(ctx, brain, q)
		})
		if err != nil {
			return nil, err
		}
	}
	return brains, rested(ctx, url)
}

func (a *asker) newClient(url string) (*client.Client, error) {
	return client.New(client.Config{
		Node: url, Store: client.NewMemStore(), Sandbox: a.sandbox, AllowDevelopmentSetup: true,
	})
}

// openFor opens a Brain for a new client and asks it once, so many requests together.
func (a *asker) openFor(
	ctx context.Context, url string, q question, mode client.AttestMode, together int,
) (*client.Brain, error) {
	c, err := a.newClient(url)
	if err != nil {
		return nil, err
	}
	return openAsked(ctx, c, q, mode, together)
}

// openAsked opens a Brain and asks it once.
func openAsked(
	ctx context.Context, c *client.Client, q question, mode client.AttestMode, together int,
) (*client.Brain, error) {
	brain, err := c.Open(ctx, q.brain, client.OpenOptions{Attest: mode})
	if err != nil {
		return nil, err
	}
	if together > 1 {
		_, err = brain.AskMany(ctx, repeated(q, 1))
	} else {
		_, err = brain.Ask(ctx, []byte(q.request))
	}
	return brain, err
}

// rested waits until a node has done what questions leave it to do.
func rested(ctx context.Context, url string) error {
	for last := time.Duration(-1); ; {
		m, err := readMetrics(ctx, url)
		if err != nil {
			return err
		}
		now := time.Duration(m[workMetric] * float64(time.Second))
		if last >= 0 && now-last < restPause/20 {
			return nil
		}
		last = now
		select {
		case <-time.After(restPause):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// repeated returns a request so many times.
func repeated(q question, count int) [][]byte {
	list := make([][]byte, count)
	for i := range list {
		list[i] = []byte(q.request)
	}
	return list
}

// ask asks once.
func (c *tally) ask(ctx context.Context, brain *client.Brain, q question) error {
	r, err := brain.Ask(ctx, []byte(q.request))
	if err != nil {
		return err
	}
	c.took = append(c.took, time.Duration(r.Timings.Total*float64(time.Millisecond)))
	c.count(r.Attestation, 1)
	return nil
}

// count counts answers if the client verified their proof.
func (c *tally) count(a client.Attestation, answers int) {
	if a.State == client.AttestationVerified {
		c.answers += answers
	}
}

// askMany asks in one task.
func (c *tally) askMany(ctx context.Context, brain *client.Brain, q question, count int) error {
	r, err := brain.AskMany(ctx, repeated(q, count))
	if err != nil {
		return err
	}
	for _, reply := range r.List {
		if reply.Err != nil {
			return reply.Err
		}
	}
	c.count(r.Attestation, len(r.List))
	return nil
}

// plainly prepares turns of questions without proofs, one after the other. All answers count.
func (a *asker) plainly(ctx context.Context, url string, q question) (turn, error) {
	brain, err := a.openFor(ctx, url, q, client.AttestNone, 1)
	if err == nil {
		err = rested(ctx, url) // a node that has just started prepares for more than this question
	}
	return func() (c tally, err error) {
		for range plainCount {
			if err := c.ask(ctx, brain, q); err != nil {
				return c, err
			}
		}
		c.answers = len(c.took)
		return c, nil
	}, err
}

// everybody has every client ask at the same time and adds up what came.
func everybody(
	brains []*client.Brain, ask func(*client.Brain, *tally) error,
) (sum tally, err error) {
	parts, errs := make([]tally, len(brains)), make([]error, len(brains))
	var all sync.WaitGroup
	for i, brain := range brains {
		all.Go(func() { errs[i] = ask(brain, &parts[i]) })
	}
	all.Wait()
	for _, part := range parts {
		sum.add(part)
	}
	return sum, errors.Join(errs...)
}

// measureWaits measures how long people wait: several at once for proofs, and in a steady stream
// for answers whose proofs come later, or not at all.
func (a *asker) measureWaits(ctx context.Context, url string) error {
	for _, r := range []way{
		{label: "sentiment", asked: "<= 3000 ms"}, {label: "medical, breast", asked: "<= 5000 ms"},
	} {
		q, ok := a.question(r.label)
		if !ok {
			continue
		}
		brains, err := a.open(ctx, url, q, r)
		if err != nil {
			return err
		}
		c, err := weigh(ctx, url, func() (tally, error) {
			crowd := slices.Repeat(brains, crowdSize)
			return everybody(crowd, func(brain *client.Brain, c *tally) error {
				return c.ask(ctx, brain, q)
			})
		})
		if err != nil {
			return fmt.Errorf("%s, %d concurrently: %w", r.label, crowdSize, err)
		}
		a.addWait(fmt.Sprintf("%s, %d at once with --attest=wait", r.label, crowdSize), r.asked, c)
	}
	// The proofs of the second stream begin while it lasts: it comes last.
	// One client asks both: how long it gives a module is its own measure.
	by, err := a.newClient(url)
	if err != nil {
		return err
	}
	for _, mode := range []client.AttestMode{client.AttestNone, client.AttestLater} {
		if err := a.measureStream(ctx, url, by, mode); err != nil {
			return fmt.Errorf("a steady stream with --attest=%s: %w", mode, err)
		}
	}
	return nil
}

// measureStream asks at a steady pace, whether or not answers have come.
func (a *asker) measureStream(
	ctx context.Context, url string, by *client.Client, mode client.AttestMode,
) error {
	q, ok := a.question("sentiment")
	if !ok {
		return nil
	}
	brain, err := openAsked(ctx, by, q, mode, 1)
	if err != nil {
		return err
	}
	c, err := weigh(ctx, url, func() (tally, error) {
		began, next := time.Now(), make(chan time.Duration, steadyCount)
		for i := range steadyCount {
			next <- time.Duration(i) * steadyPause
		}
		brains := slices.Repeat([]*client.Brain{brain}, steadyCount)
		c, err := everybody(brains, func(brain *client.Brain, c *tally) error {
			select {
			case <-time.After(<-next - time.Since(began)):
				return c.ask(ctx, brain, q)
			case <-ctx.Done():
				return ctx.Err()
			}
		})
		c.answers = len(c.took)
		return c, err
	})
	if err != nil {
		return err
	}
	a.addWait(fmt.Sprintf("%s, %d a second with --attest=%s", q.label, time.Second/steadyPause, mode),
		"", c)
	return nil
}

// addWait adds the median and the 95th percentile of how long questions took.
func (a *asker) addWait(figure, asked string, c tally) {
	for _, part := range []struct {
		name string
		rank float64
	}{{"p50", 0.5}, {"p95", 0.95}} {
		row := benchfile.Row{
			Figure: figure + ": " + part.name, Value: millis(c.took.rank(part.rank)), Unit: "ms",
			Reference: c.took.spread(), Answers: c.answers,
			NodeWork: c.node.Seconds(), ClientWork: c.client.Seconds(),
		}
		if part.rank > 0.5 {
			row.Asked = asked
		}
		a.file.Add(row)
	}
}
