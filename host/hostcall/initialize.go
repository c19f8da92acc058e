package hostcall

import (
	"slices"

	"github.com/cerberus-host/cerberus/abi"
)

// Initialized records the effects of _initialize that an entry point can observe: the number and
// price of host calls, the log, and the advance of the clock. It is immutable, so any number of
// runs can continue from it.
type Initialized struct {
	calls   int
	charged uint64
	log     runLog
	clock   uint64
	// shared is set once a run has used the instance.
	shared bool
}

// NewInitialize starts the run of _initialize, which comes before every entry point: neither
// the phase nor the arguments can be seen in it, so the state that it leaves serves every run
// of the module. Of the ABI's functions it may call log and fail, of the system interface all.
func NewInitialize(module abi.Digest, m *abi.Manifest) *Run {
	d := abi.LabelledDigest("cerberus/initialize-seed/v1", module[:])
	return &Run{manifest: m, wasi: newWASI(d)}
}

// Initialized returns the host-side state after initialization, for [Run.Continue]. The run must
// come from NewInitialize and have ended without an error.
func (r *Run) Initialized() Initialized {
	return Initialized{
		calls: r.calls, charged: r.charged, clock: r.wasi.clock,
		log: runLog{text: slices.Clone(r.log.text), dropped: r.log.dropped},
	}
}

// Continue makes a run that has not begun go on after _initialize: calls, price and log are
// counted together, and the clock does not go back. Random bytes are the run's own.
func (r *Run) Continue(i Initialized) {
	r.calls, r.charged, r.wasi.clock = i.calls, i.charged, i.clock
	r.log = runLog{text: slices.Clone(i.log.text), dropped: i.log.dropped}
	if i.shared {
		r.wasi.step = sharedClockStep
	}
}

// After returns the state for a run that follows r in the same instance, whose clock must not go
// back. It advances in smaller steps from then on.
func (i Initialized) After(r *Run) Initialized {
	i.clock, i.shared = r.wasi.clock, true
	return i
}

// mayCall reports whether a function with these phases can be called now. inInitialize says
// that it can be called in _initialize, which is no phase.
func (r *Run) mayCall(phases abi.Phase, inInitialize bool) bool {
	if r.phase == 0 {
		return inInitialize
	}
	return phases&r.phase != 0
}

// newWASI returns the world of a run with that seed.
func newWASI(seed abi.Digest) wasiState {
	return wasiState{clock: clockStart, step: clockStep, seed: seed}
}

// where names what runs, for errors.
func (r *Run) where() string {
	if r.phase == 0 {
		return "_initialize"
	}
	return r.phase.String()
}
