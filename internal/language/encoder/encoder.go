package encoder

import (
	"context"
	"fmt"
	"math"
	"runtime"
	"sync"
	"time"
	"unicode/utf8"

	"github.com/cerberus-host/cerberus/internal/clock"
	"github.com/cerberus-host/cerberus/internal/cores"
	"github.com/cerberus-host/cerberus/internal/language/executor"
	"github.com/cerberus-host/cerberus/internal/language/tokens"
)

const (
	// Version changes whenever the same encoder would give the same text another vector.
	Version = 1
	// Length is the Euclidean length of a vector, up to rounding. Only an encoder whose output is
	// zero yields another length.
	Length = 1 << 14

	// QuestionBytesMax is the number of bytes of a question that count. Of their tokens, those count
	// that fit into questionSlots.
	QuestionBytesMax = 512
	questionSlots    = 128
	// questionNormalMax bounds a normalised question. BERT makes five bytes of a Chinese character.
	questionNormalMax = 768

	// padPeriod is the time that tokenising a question appears to take. BenchmarkSlowestTables of
	// package tokens measures the real one.
	padPeriod    = 20 * time.Millisecond
	wasmSlowdown = 5

	// growthMax bounds how much the normalisers may lengthen a text, apart from growthSlack bytes.
	// Decomposing Hangul triples its bytes.
	growthMax   = 3
	growthSlack = 64
)

// Encoder is an opened sentence encoder. It is safe for concurrent use.
type Encoder struct {
	*description
	tokeniser tokens.Bounded
	model     *executor.Model
	products  *executor.Local
	now       func() time.Time
}

// Open returns the encoder of a module and its model, which is the concatenation of all parts. The
// caller has checked their digests, and must not change them afterwards. All errors about the files
// wrap [ErrEncoder].
func Open(module, model []byte) (*Encoder, error) {
	d, err := describe(module)
	if err != nil {
		return nil, err
	}
	if size := d.manifest.Model.Size(); int64(len(model)) != size {
		return nil, fmt.Errorf("%w: its model has %d bytes instead of %d", ErrEncoder, len(model), size)
	}
	e := &Encoder{description: d, now: clock.System}
	if e.tokeniser, err = tokens.OpenBounded(d.table); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrEncoder, err)
	}
	if e.model, e.products, err = executor.NewLocal(nil, d.graph, d.manifest, model); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrEncoder, err)
	}
	return e, nil
}

// Passages returns the vector of each text, using all cores. A text with more tokens than the
// encoder's context is divided into windows of equal size, whose vectors are averaged. If progress
// is not nil, it is called after each text, by one goroutine at a time. Passages fails only if ctx
// ends. Its time depends on the texts.
func (e *Encoder) Passages(
	ctx context.Context, texts []string, progress func(done, total int),
) ([][]int16, error) {
	pool := cores.New(0)
	defer pool.Close()
	vectors := make([][]int16, len(texts))
	states := make([]*executor.State, pool.Cores())
	var mu sync.Mutex
	done := 0
	pool.EachSeat(len(texts), func(seat, i int) {
		if ctx.Err() != nil {
			return
		}
		if states[seat] == nil {
			states[seat] = e.model.NewState(nil, e.products)
		}
		vectors[i] = e.vector(ctx, states[seat], e.windows(texts[i]))
		if vectors[i] != nil && progress != nil {
			mu.Lock()
			defer mu.Unlock()
			done++
			progress(done, len(texts))
		}
	})
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	return vectors, nil
}

// Question returns the vector of the start of a secret text, in a time that does not depend on the
// text. For a short text it is the vector that [Encoder.Passages] returns; truncated reports that
// the end of a longer one was left out. Question fails only if ctx ends.
func (e *Encoder) Question(
	ctx context.Context, text string,
) (vector []int16, truncated bool, err error) {
	slots, truncated := e.questionWindow(text)
	pool := cores.New(0)
	defer pool.Close()
	vector = e.vector(ctx, e.model.NewState(pool, e.products.On(pool)), [][]int32{slots})
	if vector == nil {
		return nil, false, ctx.Err()
	}
	return vector, truncated, nil
}

// questionWindow returns a fixed number of slots for a text, after a fixed time.
func (e *Encoder) questionWindow(text string) (slots []int32, truncated bool) {
	slots = make([]int32, min(questionSlots, e.graph.Context))
	start := e.now()
	ids := e.tokenise(cut(text, QuestionBytesMax), questionNormalMax)
	room := len(slots) - e.frameSlots()
	copy(slots, e.frame(ids[:min(len(ids), room)]))
	truncated = len(text) > QuestionBytesMax || len(ids) > room
	e.pad(start)
	return slots, truncated
}

// pad hides how long tokenising a question took. It completes a period that the slowest table stays
// within on an idle machine; a busy one may need several periods.
func (e *Encoder) pad(start time.Time) {
	period := padPeriod
	if runtime.GOARCH == "wasm" {
		period *= wasmSlowdown
	}
	clock.Pad(e.now, start, period)
}

// cut returns at most limit bytes of text, and does not split a character.
func cut(text string, limit int) string {
	if len(text) <= limit {
		return text
	}
	end := limit
	for end > limit-utf8.UTFMax && !utf8.RuneStart(text[end]) {
		end--
	}
	return text[:end]
}

// tokenise returns the tokens of at most limit bytes of the normalised text.
func (e *Encoder) tokenise(text string, limit int) []int32 {
	limit = min(limit, growthMax*len(text)+growthSlack)
	ids := e.tokeniser.Encode(nil, text, limit)
	return ids[:min(len(ids), limit)]
}

// windows returns the slots of the fewest windows that hold all tokens of a text.
func (e *Encoder) windows(text string) [][]int32 {
	ids, room := e.tokenise(text, math.MaxInt), e.graph.Context-e.frameSlots()
	windows := make([][]int32, max((len(ids)+room-1)/room, 1))
	for i := range windows {
		size := len(ids) / (len(windows) - i)
		windows[i], ids = e.frame(ids[:size]), ids[size:]
	}
	return windows
}

// frame returns the slots of tokens between the encoder's special tokens.
func (e *Encoder) frame(ids []int32) []int32 {
	slots := make([]int32, 0, len(ids)+e.frameSlots())
	for _, part := range [][]int32{e.template.Before, ids, e.template.After} {
		for _, id := range part {
			slots = append(slots, id+1)
		}
	}
	return slots
}

// vector returns the direction of the sum of the windows' outputs, or nil if ctx has ended.
func (e *Encoder) vector(ctx context.Context, s *executor.State, windows [][]int32) []int16 {
	sum := make(executor.Direction, e.Info().Dimensions)
	for _, slots := range windows {
		// The windows fit and the products are local, so only ctx can cause an error.
		s.Rewind(executor.Mark{})
		if s.Feed(ctx, slots) != nil {
			return nil
		}
		output, err := s.Output(ctx)
		if err != nil {
			return nil
		}
		sum.Add(output)
	}
	return sum.Round(Length)
}
