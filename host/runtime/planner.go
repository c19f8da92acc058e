package runtime

import (
	"context"
	"time"

	"github.com/tetratelabs/wazero/api"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/admit"
	"github.com/cerberus-host/cerberus/host/hostcall"
)

const (
	// plannerTimeout is so long that only gas ends a planner, also on a slow or busy machine.
	plannerTimeout = 30 * time.Minute
	// plannerEnvironment tells Go how much memory there is. It would otherwise let its heap grow to
	// twice what is in use, and so fail with half of the memory being garbage.
	plannerEnvironment = "GOMEMLIMIT=80MiB\x00"
)

// RunPlanner runs encode for an author's own build, with that much gas. Unlike [Module.RunEncode],
// it returns only the vectors that the module has written to.
func (m *Module) RunPlanner(
	ctx context.Context, req *hostcall.Request, gas int64,
) (map[string][]float64, error) {
	run, err := hostcall.NewPlanner(m.admitted.Digest, m.admitted.Manifest, req)
	if err != nil {
		return nil, m.failed(abi.PhaseEncode, "", err)
	}

	planner := *m
	planner.plannerGas = min(max(gas, 1), gasMaxMax)
	if err := planner.run(ctx, run, abi.ExportEncode); err != nil {
		return nil, err
	}
	return run.Written(), nil
}

// limits returns the time and the gas of a run.
func (m *Module) limits(phase abi.Phase) (time.Duration, int64) {
	if m.plannerGas > 0 {
		return plannerTimeout, m.plannerGas
	}
	return m.runtime.config.RunTimeout, m.runtime.config.gasMax(phase)
}

// withEnvironment makes a host function show a planner its environment, which is empty for every
// other guest.
func withEnvironment(b hostcall.Binding, f api.GoModuleFunc) api.GoModuleFunc {
	sizes := b.Name == "environ_sizes_get"
	if b.Module != admit.WASIModule || !sizes && b.Name != "environ_get" {
		return f
	}

	return func(ctx context.Context, mod api.Module, stack []uint64) {
		first, second := api.DecodeU32(stack[0]), api.DecodeU32(stack[1])
		f(ctx, mod, stack)
		if c, ok := ctx.Value(callKey{}).(*call); !ok || !c.planner {
			return
		}

		// A write beyond the memory does nothing, and only spoils the planner's own environment.
		if sizes {
			mod.Memory().WriteUint32Le(first, 1)
			mod.Memory().WriteUint32Le(second, uint32(len(plannerEnvironment)))
		} else {
			mod.Memory().WriteUint32Le(first, second)
			mod.Memory().WriteString(second, plannerEnvironment)
		}
	}
}
