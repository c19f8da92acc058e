package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/author/estimate"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/host/telemetry"
	"github.com/cerberus-host/cerberus/internal/benchfile"
	"github.com/cerberus-host/cerberus/internal/oldbuild"
	"github.com/cerberus-host/cerberus/plugins"
)

// way is one to ask for attested answers.
type way struct {
	// label is that of the question.
	label string
	// together is how many requests share a task; 0 for clients that ask one each.
	together int
	clients  int
	// oneByOne is how many questions the released program is asked in a turn, one after the other.
	oneByOne int
	asked    string
}

func ways() []way {
	return []way{
		{label: "medical, breast", together: 128, oneByOne: 1, asked: ">= 50 x the release"},
		{label: "digits", together: 16, oneByOne: 1, asked: ">= 10 x the release"},
		{label: "sentiment", clients: 64, oneByOne: 4, asked: ">= 8 x the release"},
	}
}

// name says how it is asked.
func (r way) name() string {
	if r.together > 0 {
		return fmt.Sprintf("%s, %d together", r.label, r.together)
	}
	return fmt.Sprintf("%s, %d clients at once", r.label, r.clients)
}

// tally is what answers took.
type tally struct {
	answers      int
	node, client time.Duration
	// took are the times of the questions by the clock.
	took samples
	// phases are the node's times of its tasks, by the clock.
	phases map[string]time.Duration
}

// add adds what other answers took.
func (c *tally) add(other tally) {
	c.answers, c.node, c.client = c.answers+other.answers, c.node+other.node, c.client+other.client
	c.took = append(c.took, other.took...)
	if c.phases == nil {
		c.phases = make(map[string]time.Duration)
	}
	for phase, took := range other.phases {
		c.phases[phase] += took
	}
}

// rate is how many answers a core of the node gives in a second: it computes, proves and judges.
func (c tally) rate() float64 { return float64(c.answers) / c.node.Seconds() }

// sharedRate is the same if the clients share that core.
func (c tally) sharedRate() float64 { return float64(c.answers) / (c.node + c.client).Seconds() }

// questionNode is what a question costs the node.
func (c tally) questionNode() time.Duration { return c.node / time.Duration(max(1, c.answers)) }

// asker asks nodes as their clients do. All clients are in this process.
type asker struct {
	*bench

	sandbox *runtime.Runtime
	file    *benchfile.File
	// missing says why there is nothing to compare with.
	missing string
}

// measureRates measures attested answers a second and core on a node of this program, beside one of
// the released program with the same Brains.
func (b *bench) measureRates(
	ctx context.Context, sandbox *runtime.Runtime, f *benchfile.File,
) error {
	if b.program == "" {
		b.sayf("no answers a second: there is no program whose nodes could be asked")
		return nil
	}
	var list []plugins.Brain
	for _, brain := range b.brains {
		if brain.Name == "sentiment" || brain.Name == "medical" || brain.Name == "digits" {
			list = append(list, brain)
		}
	}
	if len(list) == 0 {
		return nil
	}
	folder, err := b.writeBrains(list)
	if err != nil {
		return err
	}
	a := &asker{bench: b, sandbox: sandbox, file: f}
	return a.onNode(ctx, b.program, folder, "today", func(ctx context.Context, url string) error {
		program, err := b.releasedProgram(ctx)
		started := false
		if err == nil {
			err = a.onNode(ctx, program, folder, "released", func(ctx context.Context, old string) error {
				started = true
				return a.compare(ctx, url, old)
			})
		}
		if !started && ctx.Err() == nil {
			a.missing = fmt.Sprintf("nothing to compare with: release %s: %v", oldbuild.Release, err)
			b.sayf("%s", a.missing)
			err = a.compare(ctx, url, "")
		}
		if err != nil {
			return err
		}
		return a.measureWaits(ctx, url)
	})
}

// onNode starts a node, has it asked and ends it.
func (a *asker) onNode(
	ctx context.Context, program, brains, name string, ask func(context.Context, string) error,
) (err error) {
	a.sayf("start a node: %s", name)
	n, err := a.startDev(ctx, program, name, "--brains", brains)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, n.end()) }()
	return ask(ctx, n.url)
}

// compare asks the node of this program and, unless old is empty, that of the released one. They
// take turns, because machines do not keep their speed for a minute.
func (a *asker) compare(ctx context.Context, url, old string) error {
	for _, r := range ways() {
		q, ok := a.question(r.label)
		if !ok {
			continue
		}
		nodes := slices.DeleteFunc([]string{url, old}, func(s string) bool { return s == "" })
		plain, err := inTurns(ctx, nodes, plainTurns, func(url string) (turn, error) {
			return a.plainly(ctx, url, q)
		})
		if err != nil {
			return fmt.Errorf("%s, without proofs: %w", r.label, err)
		}
		a.addPlain(q.label, plain)
		attested, err := inTurns(ctx, nodes, attestedTurns, func(url string) (turn, error) {
			if url == old {
				return a.attested(ctx, url, q, way{oneByOne: r.oneByOne})
			}
			return a.attested(ctx, url, q, r)
		})
		if err != nil {
			return fmt.Errorf("%s: %w", r.name(), err)
		}
		a.addRate(r, attested)
	}
	return nil
}

// turn asks a node some questions.
type turn func() (tally, error)

// inTurns prepares each node, then gives each so many turns. It returns what each node took.
func inTurns(
	ctx context.Context, nodes []string, turns int, prepare func(url string) (turn, error),
) ([]tally, error) {
	asks, sums := make([]turn, len(nodes)), make([]tally, len(nodes))
	for i, url := range nodes {
		var err error
		if asks[i], err = prepare(url); err != nil {
			return nil, err
		}
	}
	for range turns {
		for i, url := range nodes {
			c, err := weigh(ctx, url, asks[i])
			if err != nil {
				return nil, err
			}
			sums[i].add(c)
		}
	}
	return sums, nil
}

// question returns the one with a label, if the Brain is there.
func (b *bench) question(label string) (question, bool) {
	for _, brain := range b.brains {
		for _, q := range questions(brain.Name) {
			if q.label == label {
				return q, true
			}
		}
	}
	return question{}, false
}

// attested prepares turns of attested questions. A turn ends when the node has judged its proofs.
func (a *asker) attested(ctx context.Context, url string, q question, r way) (turn, error) {
	brains, err := a.open(ctx, url, q, r)
	return func() (c tally, err error) {
		switch {
		case r.together > 0:
			err = c.askMany(ctx, brains[0], q, r.together)
		case r.clients > 0:
			c, err = everybody(brains, func(brain *client.Brain, c *tally) error {
				return c.ask(ctx, brain, q)
			})
		default:
			for range r.oneByOne {
				err = errors.Join(err, c.ask(ctx, brains[0], q))
			}
		}
		return c, cmp.Or(err, rested(ctx, url))
	}, err
}

// weigh adds to what questions cost the processor time of node and client.
func weigh(ctx context.Context, url string, ask func() (tally, error)) (tally, error) {
	before, err := readMetrics(ctx, url)
	if err != nil {
		return tally{}, err
	}
	began := estimate.CPUTime()
	c, err := ask()
	if err != nil {
		return c, err
	}
	c.client = estimate.CPUTime() - began
	after, err := readMetrics(ctx, url)
	grown := func(name string) time.Duration {
		return time.Duration((after[name] - before[name]) * float64(time.Second))
	}
	c.node, c.phases = grown(workMetric), make(map[string]time.Duration)
	for _, phase := range telemetry.TaskPhases() {
		c.phases[phase] = grown(fmt.Sprintf("cerberus_task_phase_seconds_sum{phase=%q}", phase))
	}
	if err == nil && c.answers == 0 {
		err = errNoProof
	}
	return c, err
}

// errNoProof is returned when no answer counts.
var errNoProof = errors.New("no answer was attested and verified")

// addRate adds the rows of a way to ask: what this program took, and perhaps the released one.
func (a *asker) addRate(r way, took []tally) {
	c := took[0]
	for _, per := range []struct {
		figure, asked string
		rate          func(tally) float64
	}{
		{"attested answers a second and core of the node", r.asked, tally.rate},
		{"the same with the time of the clients", "", tally.sharedRate},
	} {
		row := a.row(r.name()+": "+per.figure, c)
		row.Value, row.Unit, row.Asked = per.rate(c), "/s", per.asked
		for _, old := range took[1:] {
			row.Ratio = per.rate(c) / per.rate(old)
			row.Reference = fmt.Sprintf("%.3g times release %s, one by one: %.3g/s; node %.3g s, "+
				"client %.3g s for %d answers", row.Ratio, oldbuild.Release, per.rate(old),
				old.node.Seconds(), old.client.Seconds(), old.answers)
		}
		a.file.Add(row)
	}
}

// addPlain adds the row of a question without a proof.
func (a *asker) addPlain(label string, took []tally) {
	c := took[0]
	row := a.row(label+", without proofs: processor time of the node", c)
	row.Value, row.Unit = millis(c.questionNode()), "ms"
	for _, old := range took[1:] {
		row.Asked = "<= 0.6 x the release"
		row.Ratio = c.questionNode().Seconds() / old.questionNode().Seconds()
		row.Reference = fmt.Sprintf("a question; %.3g times release %s: %.3g ms", row.Ratio,
			oldbuild.Release, millis(old.questionNode()))
	}
	a.file.Add(row)
	for _, phase := range telemetry.TaskPhases() {
		a.file.Add(benchfile.Row{
			Figure: label + ", without proofs: of that, " + phase,
			Value:  millis(c.phases[phase]) / float64(max(1, c.answers)), Unit: "ms",
			Reference: "by the node's clock, with what it waited",
		})
	}
}

// row begins the row of answers with what they cost.
func (a *asker) row(figure string, c tally) benchfile.Row {
	return benchfile.Row{
		Figure: figure, Reference: a.missing, Answers: c.answers,
		NodeWork: c.node.Seconds(), ClientWork: c.client.Seconds(),
	}
}
