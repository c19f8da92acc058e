package host

import (
	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// A forgetter clears the caches of each module and Plan that the log no longer needs. The log
// removes a version only after its last task, and never while it is kept. Only the goroutine that
// follows the log calls the methods.
type forgetter struct {
	raft *raftstore.Node
	// forgetModule and forgetPlan clear the caches.
	forgetModule func(abi.Digest)
	forgetPlan   []func(abi.Digest)
	// freed tells the governor to return the memory. It has room for one signal.
	freed chan struct{}

	// modules and plans are those that were needed at the previous look.
	modules, plans map[abi.Digest]bool
}

// Hear implements chores.Listener.
func (f *forgetter) Hear(e state.Event) {
	// The state can be ahead of the events, so no look may have seen a short-lived version.
	if e.Kind == state.EventModule && f.modules != nil {
		f.modules[e.Module] = true
	}
	if e.Kind == state.EventModule || e.Kind == state.EventSeal {
		f.Wake()
	}
}

// Wake implements chores.Listener.
func (f *forgetter) Wake() {
	modules, plans, err := f.needed()
	if err != nil {
		return // The node is closed.
	}

	for plan := range f.plans {
		if !plans[plan] {
			for _, forget := range f.forgetPlan {
				forget(plan)
			}
		}
	}

	forgot := false
	for module := range f.modules {
		if !modules[module] {
			f.forgetModule(module)
			forgot = true
		}
	}
	f.modules, f.plans = modules, plans

	if forgot {
		select {
		case f.freed <- struct{}{}:
		default:
		}
	}
}

// needed returns the modules and Plans of the versions that are not removed, and the modules of
// sealed Brains.
func (f *forgetter) needed() (modules, plans map[abi.Digest]bool, err error) {
	modules, plans = make(map[abi.Digest]bool), make(map[abi.Digest]bool)
	err = f.raft.ReadStale(func(v *state.View) error {
		for _, brain := range v.Brains() {
			for _, version := range brain.Versions {
				if version.State == state.ModuleRemoved {
					continue
				}

				modules[version.Module] = true
				for _, variant := range version.Variants {
					plans[variant.Plan] = true
				}
			}
		}

		for _, seal := range v.Seals() {
			if !seal.IsList() {
				modules[seal.Subject] = true
			}
		}
		return nil
	})
	return modules, plans, err
}
