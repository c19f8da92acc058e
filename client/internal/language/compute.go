package language

import (
	"context"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
)

// NeedTask refuses a chat Brain where another is needed, and the reverse.
func (b *Brain) NeedTask(chat bool) error {
	switch is := b.Manifest.Task == abi.TaskChat; {
	case is && !chat:
		return fmt.Errorf("%w: Brain %s holds conversations; use `cerberus chat %[2]s`", base.ErrUsage, b.Name)
	case chat && !is:
		return fmt.Errorf("%w: Brain %s does not chat; use `cerberus ask %[2]s`", base.ErrUsage, b.Name)
	default:
		return nil
	}
}

// Computed is the output of the model for one text, before it is decoded.
type Computed struct {
	Output []float32
	// Truncated reports that the text lost its end. Refused is the error of encode, if the output is
	// that for an empty text.
	Truncated bool
	Refused   error
	// Encode and Execute are the times of the two steps, and Before is the usage before them.
	Encode, Execute float64
	Before          Usage
}

// Compute runs a model whose task is not chat on one text.
func (l *Run) Compute(ctx context.Context, text string) (*Computed, error) {
	b := l.brain
	m, err := b.planMessage(abi.RoleUser, text, true)
	if err != nil {
		return nil, err
	}

	if err := l.lock(ctx); err != nil {
		return nil, err
	}
	defer l.mu.Unlock()

	var p prompt
	c := &Computed{Before: l.Usage()}
	watch := base.StartStopwatch(b.conn.Now)
	b.conn.Emit(ctx, base.Event{Phase: "encode"})
	if err := l.encodeQuestion(ctx, &p, m); err != nil {
		return nil, err
	}
	c.Truncated, c.Refused = p.truncated, p.refused
	watch.Lap(&c.Encode)

	if l.Local() {
		p.slots = withoutDead(p.slots)
	} else {
		l.remote.expect(len(p.slots), 1)
		defer l.remote.settle(ctx)
	}

	b.conn.Emit(ctx, base.Event{Phase: "compute"})
	state := l.model.NewState(l.pool, l.products)
	if err := state.Feed(ctx, p.slots); err != nil {
		return nil, err
	}
	output, err := state.Output(ctx)
	c.Output = slices.Clone(output)
	watch.Lap(&c.Execute)
	return c, err
}

// encodeQuestion reserves a slot for each byte, so that the author's tokeniser has no influence on
// the calls. Only the context may truncate the text.
func (l *Run) encodeQuestion(ctx context.Context, p *prompt, m plannedMessage) error {
	room := m.Slots
	if !l.Local() {
		m.Slots = min(wholeBlocks(len(m.template)+len(m.Text)+boundarySlots), room)
	}
	p.slots = make([]int32, m.Slots)
	return l.encode(ctx, p, m.Slots, 1, func(encode Encoder) {
		if p.addMessage(ctx, encode, m, slotBytesMax*m.Slots); p.truncated && m.Slots < room {
			p.refused = fmt.Errorf("%w: the text has more tokens than bytes, so it does not fit its "+
				"slots; ask with --local", base.ErrUsage)
		}
	})
}
