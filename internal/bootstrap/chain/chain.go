// Package chain compiles a Plan that does little but bootstrap, for tests and benchmarks.
package chain

import (
	"errors"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
)

// Compile returns a Plan that bootstraps a full vector "x" count times with that bound, and returns
// it as "y". Products with 1 use up the levels after each bootstrap.
func Compile(p *fhe.Params, count, bound int) (*fhe.Compiled, error) {
	b := fhe.NewBuilder(p)
	var errs []error
	node := func(id fhe.NodeID, err error) fhe.NodeID {
		errs = append(errs, err)
		return id
	}
	one := node(b.Constant(slices.Repeat([]int64{1}, p.Slots()), 0))
	x := node(b.Input(abi.Input{Name: "x", Packing: abi.PackSlots, Length: p.Slots(), Bound: bound}))
	x = node(b.MulPlain(x, one))
	for range count {
		x = node(b.Bound(x, bound))
		for range fhe.BootstrapCeiling - fhe.BootstrapFloor {
			x = node(b.MulPlain(x, one))
		}
	}
	errs = append(errs, b.Output("y", x))
	prog, err := b.Finish()
	if err := errors.Join(append(errs, err)...); err != nil {
		return nil, fmt.Errorf("record a chain of bootstraps: %w", err)
	}
	return squeeze.CompileWith(prog, fhe.Model{}, encode.New(),
		squeeze.Options{Version: squeeze.Version6})
}
