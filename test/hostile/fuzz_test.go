package hostile_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/test/hostile"
	"github.com/cerberus-host/cerberus/test/hostile/trial"
)

// FuzzSandbox gives the sandbox damaged modules: it must refuse them or run them to an end
// that a guest may cause.
func FuzzSandbox(f *testing.F) {
	for _, c := range hostile.Cases() {
		if c.Module == nil || c.Large {
			continue
		}
		if file := c.File(); len(file) < 4<<10 {
			f.Add(file)
		}
	}
	sandbox := newSandbox(f, runtime.Config{
		RunTimeout: 20 * time.Millisecond, CompiledBytesMax: 1 << 20,
	})
	f.Fuzz(func(t *testing.T, file []byte) {
		module, err := sandbox.Load(t.Context(), file)
		if err != nil {
			if ended, _ := trial.Ended(err); ended != hostile.Refused {
				t.Fatal(err)
			}
			return
		}
		for _, phase := range []abi.Phase{abi.PhaseEncode, abi.PhaseInfer, abi.PhaseDecode} {
			err := trial.Enter(t.Context(), module, phase)
			if _, ok := trial.Ended(err); !ok && !errors.Is(err, context.Canceled) {
				t.Fatal(err)
			}
		}
	})
}
