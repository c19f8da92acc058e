package runtime

import (
	"context"
	"errors"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/admit"
)

// TestCloseLeavesProgramsInUse: a program is not closed under the feet of a run.
func TestCloseLeavesProgramsInUse(t *testing.T) {
	dropped := 0
	c := newCompiledCache(1<<20,
		func(context.Context, *admit.Module) (*program, error) { return &program{bytes: 1}, nil },
		func(context.Context, *program) error { dropped++; return nil })
	used, idle := &admit.Module{Digest: abi.Digest{1}}, &admit.Module{Digest: abi.Digest{2}}
	var pins []*entry
	for _, m := range []*admit.Module{used, used, idle} {
		e, err := c.acquire(t.Context(), m)
		if err != nil {
			t.Fatal(err)
		}
		pins = append(pins, e)
	}
	c.release(pins[2])
	if err := c.close(t.Context()); err != nil || dropped != 1 {
		t.Errorf("%d programs dropped by close, %v", dropped, err)
	}
	for i, want := range []int{1, 2} {
		if c.release(pins[i]); dropped != want {
			t.Errorf("%d programs dropped after run %d, want %d", dropped, i, want)
		}
	}
	if _, err := c.acquire(t.Context(), idle); !errors.Is(err, ErrClosed) {
		t.Errorf("%v", err)
	}
}

// TestOtherRulesCheckAgain: what one check admitted is nothing to a program with other rules.
func TestOtherRulesCheckAgain(t *testing.T) {
	file := abi.SumDigest([]byte("module"))
	if admittedDir("", file, "old") == admittedDir("", file, "new") {
		t.Error("results of old rules are used")
	}
}

// Codes returns the number of compiled codes in memory that programs use.
func (r *Runtime) Codes() int {
	r.cache.mu.Lock()
	defer r.cache.mu.Unlock()

	codes := make(map[*code]bool)
	for _, e := range r.cache.entries {
		codes[e.program.code] = true
	}
	return max(len(codes), len(r.codes.codes))
}
