package runtime

import (
	"context"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/hostcall"
)

// plannerTimeout is so long that only gas ends a planner, also on a slow or busy machine.
const plannerTimeout = 5 * time.Minute

// RunPlanner runs encode for an author's own build. Unlike [Module.RunEncode], it returns only the
// vectors that the module has written to, and does not depend on the machine's speed.
func (m *Module) RunPlanner(ctx context.Context, req *hostcall.Request) (map[string][]float64, error) {
	run, err := hostcall.NewEncode(m.admitted.Digest, m.admitted.Manifest, nil, req)
	if err != nil {
		return nil, m.failed(abi.PhaseEncode, "", err)
	}

	patient := *m
	patient.timeout = plannerTimeout
	if err := patient.run(ctx, run, abi.ExportEncode); err != nil {
		return nil, err
	}
	return run.Written(), nil
}
