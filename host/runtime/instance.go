package runtime

import (
	"context"
	"fmt"
	"strings"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
	"github.com/tetratelabs/wazero/experimental"

	"github.com/cerberus-host/cerberus/host/admit/meter"
)

// exportInitialize sets up a guest's language runtime.
const exportInitialize = "_initialize"

// instance is an instantiated module. One run uses it at a time.
type instance struct {
	module api.Module
	memory api.Memory
	// linear holds the bytes of memory, and can outlast module.
	linear *linearMemory
	// from is the state to which the instance returns after a run, or nil.
	from *snapshot
	// gas and depth are the rewriting's own globals, globals the module's mutable ones.
	gas, depth api.MutableGlobal
	globals    []api.MutableGlobal
	// uses counts the runs that ended well.
	uses int
	// entries has the entry points while a series holds the instance, and is otherwise nil. Each
	// keeps its call stack, with data of the last run.
	entries map[string]api.Function
}

// instantiate makes an instance in which nothing has run yet.
func (p *program) instantiate(ctx context.Context) (*instance, error) {
	i := &instance{linear: new(linearMemory)}
	if err := i.link(ctx, p); err != nil {
		return nil, err
	}

	if err := writeData(i.memory, p.data); err != nil {
		i.close(ctx)
		return nil, fmt.Errorf("instantiate: %w", err)
	}
	return i, nil
}

// link gives the instance a new module, whose memory is in i.linear. It closes the instance if it
// fails.
func (i *instance) link(ctx context.Context, p *program) error {
	// The instance has no name, no arguments and no start function: the shim in package
	// hostcall is all that it can reach. Without a source of random bytes the runtime would
	// seed one, in half the time of all the rest.
	config := wazero.NewModuleConfig().WithName("").WithStartFunctions().
		WithRandSource(strings.NewReader(""))
	memory := experimental.WithMemoryAllocator(context.WithoutCancel(ctx), i.linear)
	module, err := p.runtime.InstantiateModule(memory, p.compiled, config)
	if err != nil {
		i.linear.release()
		return fmt.Errorf("instantiate: %w", err)
	}

	i.module, i.memory, i.globals = module, module.Memory(), nil
	for _, name := range append([]string{meter.ExportGas, meter.ExportDepth}, p.globals...) {
		g, ok := module.ExportedGlobal(name).(api.MutableGlobal)
		if !ok {
			i.close(ctx)
			return fmt.Errorf("instantiate: there is no mutable global %q", name)
		}
		i.globals = append(i.globals, g)
	}
	i.gas, i.depth, i.globals = i.globals[0], i.globals[1], i.globals[2:]
	return nil
}

// unlink closes the instance's module. That it may be closed already is no error.
func (i *instance) unlink(ctx context.Context) { _ = i.module.Close(context.WithoutCancel(ctx)) }

// close frees the instance. No view of its memory may be used afterwards.
func (i *instance) close(ctx context.Context) {
	i.unlink(ctx)
	i.linear.release()
}

// call runs an export of type () -> (). Outside of a series its stack is its own, so nothing of it
// is left for the next call.
func (i *instance) call(ctx context.Context, export string) error {
	f := i.entries[export]
	if f == nil {
		f = i.module.ExportedFunction(export)
		if i.entries != nil {
			i.entries[export] = f
		}
	}

	_, err := f.Call(ctx)
	return err
}

// deep reports whether a trap was that of calls nested too deep: it leaves the depth where no
// other does.
func (i *instance) deep() bool { return uint32(i.depth.Get()) > meter.DepthDefault }
