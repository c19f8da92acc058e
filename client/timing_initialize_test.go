package client

import (
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/effort"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/host/runtime"
	w "github.com/cerberus-host/cerberus/host/wasmtest"
)

// slowStarter returns a Brain whose _initialize takes two million units of gas, and whose runs take
// almost none.
func slowStarter(t *testing.T) *Brain {
	t.Helper()
	loop := func(times int) []byte {
		return w.Cat(w.I32Const(times), []byte("\x21\x00\x03\x40\x20\x00"), w.I32Const(1),
			[]byte("\x6b\x22\x00\x0d\x00\x0b"))
	}

	m := w.Brain(loop(1), loop(1), loop(1))
	m.Functions = append(m.Functions, w.Function{Body: loop(400_000)})
	m.Exports = append(m.Exports, w.Export{
		Name: "_initialize", Kind: w.Func, Index: len(m.Functions) - 1,
	})
	for i := range m.Functions {
		m.Functions[i].Locals = []byte{1, 1, 0x7f}
	}

	b := &Brain{client: newTestClient(t), manifest: hosttest.SquareManifest("slow")}
	var err error
	b.sandbox, err = b.client.sandbox.Load(t.Context(), hosttest.Attach(t, m.Bytes(), b.manifest))
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestRowIsPaddedOnlyForItsOwnWork(t *testing.T) {
	ctx, b := t.Context(), slowStarter(t)
	var padded time.Duration
	b.client.conn.Effort = func() effort.Meter {
		return countedEffort{func(gas uint64) time.Duration {
			return time.Duration(gas / gasPerNanosecond)
		}, &padded}
	}

	p, err := b.paceOf(ctx, nil)
	if err != nil {
		t.Fatal(err)
	}
	req, _, err := b.syntheticRequest(nil, numberedWords)
	if err != nil {
		t.Fatal(err)
	}

	// As in a later process, the budgets are known and the snapshot is not.
	b.client.sandbox.Expire()
	b.client.sandbox.Expire()

	timeOf := func(rows int) time.Duration {
		b.paced(ctx, p, series{phase: abi.PhaseEncode, count: rows}, func(s *share) {
			for range rows {
				if err := s.run(func(m *runtime.Module) error {
					_, err := m.RunEncode(ctx, nil, req)
					return err
				}); err != nil {
					t.Fatal(err)
				}
			}
			if s.charged > uint64(rows)*10_000 {
				t.Errorf("%d rows have worked for %d units within their padding", rows, s.charged)
			}
		})
		return padded
	}

	short, long := timeOf(10), timeOf(110)
	if row := (long - short) / 100; row <= tableRoom || row > tableRoom+10*time.Microsecond {
		t.Errorf("a further row is padded to %v", row)
	}
}
