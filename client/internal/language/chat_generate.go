package language

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/binary"
	goruntime "runtime"
	"slices"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/language/answer"
	"github.com/cerberus-host/cerberus/client/internal/language/supply"
	"github.com/cerberus-host/cerberus/internal/language/executor"
	"github.com/cerberus-host/cerberus/internal/language/mask"
	"github.com/cerberus-host/cerberus/internal/phases"
)

// assemblyTime is the CPU time for each token to which a strict answer's assembly is padded. It
// covers tokens of [abi.TokenTextBytesMax] with four of the longest stop strings.
const assemblyTime = 100 * time.Microsecond

// generation computes one answer.
//
// The goroutine that calls nodes does not branch on a token or on the end of the answer, except
// where a mode reveals the end on purpose. It passes every slot, dead ones too, to a queue that
// holds the whole answer, so the reader of the text cannot delay a call.
type generation struct {
	*Chat
	prompt
	opts     ChatOptions
	sampler  *executor.Sampler
	messages []Message
	// from is the cached turn that the prompt follows, and turn the state of the answer so far.
	from, turn turn
	// asked marks the end of the messages before the answer, and drawn counts the answer's slots.
	asked executor.Mark
	drawn int

	// The remaining fields are secret. cached counts the tokens before the prompt, and opening those
	// of the prompt that belong to the answer.
	cached, opening int
	// room is the number of tokens that the answer may have. It is not positive if the prompt does
	// not fit. full becomes -1 if the answer outgrows it.
	room int
	full int32
}

func (g *generation) run(ctx context.Context) (*ChatReply, error) {
	l := g.language
	queue := make(chan int32, g.opts.MaxTokens)
	text := &assembly{Builder: answer.NewBuilder(l.texts, g.opts.Stop, g.turn.held)}
	streams := !g.opts.Strict || l.Local()
	read := make(chan struct{})
	if streams {
		go func() {
			defer close(read)
			g.stream(ctx, queue, text)
		}()
	}
	err := g.generate(ctx, queue)
	close(queue)
	if l.remote != nil {
		l.remote.settle(ctx)
	}
	if streams {
		<-read
	}
	if err != nil {
		return nil, err
	}

	goruntime.LockOSThread()
	work := l.brain.conn.Effort()
	for slot := range queue {
		text.add(slot, g.refused)
	}
	if !streams {
		text.flush()
	}
	reply := g.finish(text)
	if !streams {
		groups := max(1, (len(g.opts.Stop)+3)/4)
		work.UseUp(ctx, time.Duration((g.opts.MaxTokens+10)*groups)*assemblyTime)
	}
	goruntime.UnlockOSThread()
	if !streams {
		g.show(reply.Text)
	}
	return reply, nil
}

// generate feeds the prompt, and then sends the slot of each sampled token to the queue.
func (g *generation) generate(ctx context.Context, queue chan<- int32) error {
	l, limit := g.language, g.opts.MaxTokens
	if l.remote != nil {
		// Masks beyond the reserve are prepared after the first token, so that they do not delay it.
		soon := min(limit, supply.Reserve)
		l.remote.expect(len(g.slots)+min(limit-1, soon), soon)
	}
	done := 0
	for block := range slices.Chunk(g.slots, mask.Batch) {
		l.brain.conn.Emit(ctx, base.Event{
			Phase: phases.ReadPrompt, Done: int64(done), Total: int64(len(g.slots)),
		})
		if err := g.state.Append(ctx, block); err != nil {
			return err
		}
		done += len(block)
	}
	g.asked = g.state.Mark().Without(g.opening)
	g.sampler.Penalise(g.opts.penalties(), g.state)
	stopped := g.localStop()
	for step := 1; ; step++ {
		if err := g.sample(ctx); err != nil {
			return err
		}
		queue <- g.turn.pending
		if g.opts.Strict && !l.Local() {
			l.brain.conn.Emit(ctx, base.Event{Phase: "answer", Done: int64(step), Total: int64(limit)})
		}
		mayEnd := l.Local() || !g.opts.Strict && step%mask.Batch == 0
		if step == limit || mayEnd && g.turn.live == 0 || stopped() {
			return nil
		}
		if l.remote != nil && (step == 1 || step == mask.Batch) {
			g.expect(step)
		}
		if err := g.state.Append(ctx, []int32{g.turn.pending}); err != nil {
			return err
		}
	}
}

// localStop returns a function to call after each draw. For a local model it reports whether the
// tokens before that draw have a stop string. A node must not learn of one.
func (g *generation) localStop() func() bool {
	if !g.language.Local() {
		return func() bool { return false }
	}
	text := answer.NewBuilder(g.language.texts, g.opts.Stop, g.turn.held)
	return func() bool {
		stopped := text.Stopped()
		text.Add(g.turn.pending - 1)
		return stopped
	}
}

// expect announces the steps after this one that may follow. Short answers end with their first
// block, so it announces no more until that has passed, unless [Run.Warm] has been called and
// a later answer can use the spare masks.
func (g *generation) expect(step int) {
	r, end := g.language.remote, g.opts.MaxTokens
	if !g.opts.Strict && !r.warmed && step < mask.Batch {
		end = min(end, mask.Batch)
	}
	r.supply.Expect(end-step, end-step)
}

// sample draws the next token. From an end token or the end of the room on, the pending slot is
// dead.
func (g *generation) sample(ctx context.Context) error {
	l := g.language
	if l.remote != nil {
		if err := l.remote.supply.Pace(ctx); err != nil {
			return err
		}
	}
	logits, err := g.state.Output(ctx)
	if err != nil {
		return err
	}
	token := g.sampler.Sample(logits, g.draw())
	g.turn.steps++
	g.drawn++
	beyond := int32(g.room-g.drawn) >> 31
	g.full |= g.turn.live & beyond
	g.turn.live &^= beyond
	for _, end := range l.brain.Manifest.Chat.End {
		g.turn.live &= int32(subtle.ConstantTimeEq(token, int32(end))) - 1
	}
	g.turn.pending = (token + 1) & g.turn.live
	return nil
}

// draw returns the random number for the next token. It depends on the seed and on the token's
// place in the conversation, but not on padding.
func (g *generation) draw() uint64 {
	input := []byte("cerberus/chat-draw/v1")
	for _, n := range []uint64{g.opts.Seed, uint64(g.answerIndex()), uint64(g.turn.steps)} {
		input = binary.LittleEndian.AppendUint64(input, n)
	}
	sum := sha256.Sum256(input)
	return binary.LittleEndian.Uint64(sum[:])
}

// answerIndex returns the index of the answer among the messages.
func (g *generation) answerIndex() int {
	if last := len(g.messages) - 1; g.messages[last].Role == abi.RoleAssistant {
		return last // it is continued
	}
	return len(g.messages)
}

// stream passes the text on as it is generated, and then reports the progress of the padding.
func (g *generation) stream(ctx context.Context, queue <-chan int32, text *assembly) {
	step := 0
	for slot := range queue {
		step++
		g.show(text.add(slot, g.refused))
		if g.language.Local() || slot != 0 && !text.Stopped() {
			continue
		}
		g.show(text.flush())
		g.language.brain.conn.Emit(ctx, base.Event{
			Phase: phases.PadAnswer, Done: int64(step),
			Total: int64(min(wholeBlocks(step), g.opts.MaxTokens)),
		})
	}
	g.show(text.flush())
}

func (g *generation) show(text string) {
	if text != "" && g.opts.OnText != nil {
		g.opts.OnText(text)
	}
}

// finish caches the turn and returns the reply.
func (g *generation) finish(text *assembly) *ChatReply {
	t := g.turn
	if g.room < 1 {
		g.refused, g.truncated, t.lost = g.overflow(), true, 1
	}
	if text.Stopped() || g.refused != nil {
		t.pending, t.live, g.full = 0, 0, 0
	}
	// The model must not see tokens that the caller did not get.
	g.state.Keep(g.cached + g.tokens + text.Tokens())
	reply := &ChatReply{
		Text: text.all.String(), Cut: t.live|g.full != 0, Truncated: g.truncated, Refused: g.refused,
		PromptTokens: g.tokens, Tokens: text.Tokens(), CachedTokens: g.cached,
		Slots: len(g.slots) + g.drawn, Options: g.opts,
	}
	reply.Options.OnText, reply.Options.OnTraffic = nil, nil
	index, whole := g.answerIndex(), reply.Text
	if index < len(g.messages) {
		whole = g.messages[index].Content + whole
	}
	t.digest = abi.Digest{}
	for _, m := range g.messages[:index] {
		t.digest = extend(t.digest, m)
	}
	if g.language.brain.dropsReasoning && index > g.from.count {
		g.turns = append(g.turns, turn{lost: t.lost, digest: t.digest, count: index, mark: g.asked})
	}
	t.digest = extend(t.digest, Message{Role: abi.RoleAssistant, Content: whole})
	t.answered, t.count, t.mark, t.held = true, index+1, g.state.Mark(), text.Held()
	g.turns = append(g.turns, t)
	return reply
}

// assembly collects the text of an answer.
type assembly struct {
	*answer.Builder
	all strings.Builder
}

// add returns the text that a slot makes final. The answer to a refused prompt has none.
func (a *assembly) add(slot int32, refused error) string {
	if slot == 0 || refused != nil {
		return ""
	}
	return a.keep(a.Add(slot - 1))
}

func (a *assembly) flush() string { return a.keep(a.Flush()) }

func (a *assembly) keep(text string) string {
	a.all.WriteString(text)
	return text
}
