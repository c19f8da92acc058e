package registry

import (
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
)

// Level returns the level that a cluster must have before a stored module can be registered. It
// follows from the manifest, the imported host functions and the parameter set. No level allows
// a sealed module.
func (r *Registry) Level(ctx context.Context, module abi.Digest) (int, error) {
	select {
	case r.checks <- struct{}{}:
		defer func() { <-r.checks }()
	case <-ctx.Done():
		return 0, ctx.Err()
	}
	guest, _, err := r.admit(ctx, module)
	if err != nil {
		return 0, err
	}
	if m := guest.Manifest(); m.IsSealed() {
		return 0, fmt.Errorf("%w: Brain %s is sealed, and cannot be registered: publish it with "+
			"`cerberus seal publish`", abi.ErrManifest, m.Name)
	}
	need := guest.Manifest().Level()
	for _, name := range guest.Facts().HostFunctions {
		need = max(need, abi.FunctionLevel(name))
	}
	if p, err := fhe.ParamsByName(guest.Manifest().Params); err == nil { // Check refuses other names
		need = max(need, squeeze.ParamsLevel(p))
	}
	return need, nil
}

// checkProgramLevel refuses a Program that members of a lower level cannot record. A module's
// imports do not tell, because it may import "diagonals" and never call it.
func checkProgramLevel(prog *fhe.Program, cluster int) error {
	need := squeeze.ProgramLevel(prog)
	if need <= cluster {
		return nil
	}

	return fmt.Errorf("%w: it needs the compiler %s and cluster level %d, but this cluster has level "+
		"%d: an admin can raise it with `cerberus cluster upgrade`", ErrPlan,
		squeeze.Version6.For(prog), need, cluster)
}
