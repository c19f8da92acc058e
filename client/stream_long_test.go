package client_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// forestStream returns a table for [blindtest.Forest] whose keys begin at first. The Brain refuses
// every 20th row, and the others must get the trees' score within the stated error.
func (y *tally) forestStream(t *testing.T, count, first int) client.Stream {
	t.Helper()
	trees, key := blindtest.Forest().Trees, func(i int) uint64 { return uint64(first+i) % 64 }
	s := y.stream(t, count,
		func(i int) float64 { return float64(key(i))/(1<<32) + float64(i%20/19*2) })
	s.Journal, s.OnAnswers = "run", func(answers []client.RowAnswer) error {
		for _, a := range answers {
			if (a.Err != nil) != (y.rows%20 == 19) {
				return fmt.Errorf("row %d: %w", y.rows, a.Err)
			}
			want := math.Ldexp(float64(forest.Score(trees, []uint64{key(y.rows)}, 0)), -forest.Frac)
			if a.Err == nil && !(math.Abs(a.Result.Answer.Numbers[0].Value-want) < 3e-4) {
				t.Errorf("row %d: got %v, want %v", y.rows, a.Result.Answer, want)
			}
			price, _ := typed.ParseAmount(a.Cost.Price)
			y.rows, y.cost = y.rows+1, y.cost+price
		}
		return nil
	}
	return s
}

// details returns a context that records the latest detail of each phase.
func details(ctx context.Context) (context.Context, func(phase string) string) {
	var seen sync.Map
	return client.WithEvents(ctx, func(e client.Event) { seen.Store(e.Phase, e.Detail) }),
		func(phase string) string { detail, _ := seen.Load(phase); return fmt.Sprint(detail) }
}

func (r *streamRig) sellForest(t *testing.T, members int, price string) *buyer {
	t.Helper()
	return r.sellBrain(t, blindtest.New(t, blindtest.WithForest(t)), members, price, 1e6)
}

// interruptLong ends a table when a member has sent its first answer.
func interruptLong(t *testing.T, u *buyer, table client.Stream) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	u.afterAnswer(1, func(abi.Address) { cancel() })
	if err := u.brain.AskStream(ctx, table); !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}
	u.around = nil
}

// longBlocks has two members sign long blocks of 50 rows, which is their credit. A table is
// interrupted, and continued by a client that has turned long blocks off.
func (r *streamRig) longBlocks(t *testing.T) {
	u, y := r.sellForest(t, 2, "0.2"), new(tally)
	ctx, detail := details(t.Context())
	if err := u.brain.AskStream(ctx, y.forestStream(t, 80, 0)); err != nil {
		t.Fatal(err)
	}
	if len(u.keySets) != 2 || len(u.calls) != 2 || detail("run block") != detail("upload block") ||
		!strings.HasSuffix(detail("encode block"), " to 80") {
		t.Errorf("two blocks used %d keys and %d members, for %s", len(u.keySets), len(u.calls),
			detail("run block"))
	}
	interruptLong(t, u, y.forestStream(t, 100, 0))
	b, err := u.Open(ctx, u.terms.Name,
		client.OpenOptions{NoLongBlocks: true, Payment: client.Payment{MaxPrice: "0.2"}})
	if err == nil {
		err = b.AskStream(ctx, y.forestStream(t, 100, 0))
	}
	if err != nil || b.BlockRows() != 1024 || u.brain.BlockRows() != forest.LongRows {
		t.Fatal(err)
	}
	r.checkBooks(t, u, y.cost, "20")
}

// limitKeyUse continues a table whose first block was too long for the limit, and interrupts it
// again. Only that first block is paid for twice.
func (r *streamRig) limitKeyUse(t *testing.T) {
	const rows, price = 4500, "0.001"
	u, y := r.sellForest(t, 1, price), new(tally)
	interruptLong(t, u, y.forestStream(t, rows, 0))

	var err error
	u.brain, err = u.Open(t.Context(), u.terms.Name,
		client.OpenOptions{LimitKeyUse: true, Payment: client.Payment{MaxPrice: price}})
	if err != nil {
		t.Fatal(err)
	}

	clear(u.keySets)
	interruptLong(t, u, y.forestStream(t, rows, 0))
	if err := u.brain.AskStream(t.Context(), y.forestStream(t, rows, 0)); err != nil {
		t.Fatal(err)
	}

	var sizes []int
	for _, questions := range u.keySets {
		sizes = append(sizes, 0)
		for _, n := range questions {
			sizes[len(sizes)-1] += n
		}
	}
	slices.Sort(sizes)
	if want := []int{rows - 4096, 4096}; !slices.Equal(sizes, want) {
		t.Errorf("the keys opened %v scores, want %v", sizes, want)
	}
	r.checkBooks(t, u, y.cost, "9")
}

func TestLongBlocks(t *testing.T) {
	slowtest.Only(t)
	r := newStreamRig(t)
	t.Run("fetches each part once behind a proxy", func(t *testing.T) {
		u, y, calls := r.sellForest(t, 1, "0.001"), new(tally), make(map[uint32]int)
		u.around = func(req *cerberusv1.RunRequest, send sendFunc) (*http.Response, error) {
			resp, err := send()
			if calls[req.GetPart()]++; err != nil || calls[req.GetPart()] > 1 {
				return resp, err
			}
			if req.GetPart() == 1 {
				calls[0] = -1
				return nil, errors.Join(io.ErrUnexpectedEOF, resp.Body.Close())
			}
			return &http.Response{
				StatusCode: http.StatusGatewayTimeout, Status: "504 Gateway Time-out", Body: http.NoBody,
			}, resp.Body.Close()
		}
		err := u.brain.AskStream(t.Context(), y.forestStream(t, 4000, 0))
		if err != nil || !maps.Equal(calls, map[uint32]int{0: -1, 1: 2}) {
			t.Fatalf("the parts took the calls %v; %v", calls, err)
		}
		r.checkBooks(t, u, y.cost, "4")
	})
	t.Run("opens at most 4,096 scores with a key", r.limitKeyUse)
	t.Run("uploads no other rows under a recorded key", func(t *testing.T) {
		u, y := r.sellForest(t, 1, "0.2"), new(tally)
		interruptLong(t, u, y.forestStream(t, 20, 0))
		var uploads atomic.Int32
		ctx := client.WithEvents(t.Context(), func(e client.Event) {
			if e.Phase == "upload block" && e.Done == 0 {
				uploads.Add(1)
			}
		})
		if err := u.brain.AskStream(ctx, y.forestStream(t, 20, 1)); err != nil || uploads.Load() != 1 {
			t.Errorf("changed rows took %d uploads; %v", uploads.Load(), err)
		}
	})
	t.Run("takes short blocks for the last units", func(t *testing.T) {
		u, y := r.sellForest(t, 1, "100"), new(tally)
		ctx, detail := details(t.Context())
		err := u.brain.AskStream(ctx, y.forestStream(t, 30, 0))
		if err == nil || y.rows < 8 || detail("upload block") != "<nil>" ||
			!strings.Contains(detail("short blocks"), "units") {
			t.Errorf("%d rows with the warning %q; %v", y.rows, detail("short blocks"), err)
		}
	})
	t.Run("takes short blocks if the Plan fails", func(t *testing.T) {
		wrong := func(b *blindtest.Brain) { b.LongFace.Linear = true }
		u := r.sellBrain(t, blindtest.New(t, blindtest.WithForest(t), wrong), 1, "0.01", 30)
		y := new(tally)
		if err := u.brain.AskStream(t.Context(), y.forestStream(t, 30, 0)); err != nil {
			t.Fatal(err)
		}
		r.checkBooks(t, u, y.cost, "0.3")
	})
	t.Run("uploads none for a member without memory", func(t *testing.T) {
		large := func(b *blindtest.Brain) { b.LongFace.Cost.Megabytes = 1e6 }
		u := r.sellBrain(t, blindtest.New(t, blindtest.WithForest(t), large), 1, "0.01", 1e6)
		ctx, detail := details(t.Context())
		err := u.brain.AskStream(ctx, new(tally).forestStream(t, 30, 0))
		if err != nil || detail("upload block") != "<nil>" ||
			!slices.Contains(strings.Fields(detail("short blocks")), "--seal-memory-bytes") {
			t.Errorf("got the warning %q; %v", detail("short blocks"), err)
		}
	})
}
