package rollback

import (
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	kindBrain    = "brain"
	kindKept     = "kept version"
	kindInactive = "inactive version"
)

// brains returns the Brains of one state, and those of their kept and inactive versions that the
// other state lacks. A fix asks for a module's file only if the other state has no such version.
func brains(v, other *state.View) (list []record) {
	for _, b := range v.Brains() {
		if b.Retired {
			continue
		}

		list = append(list, brainRecord(v.Owner(&b), &b, other))
		for _, version := range b.Versions {
			if r, differs := versionRecord(v.Owner(&b), &b, &version, other); differs {
				list = append(list, r)
			}
		}
	}
	return list
}

func brainRecord(owner abi.Address, b *state.Brain, other *state.View) record {
	r := record{
		kind: kindBrain, name: b.Name, id: fmt.Sprint(b.ID), value: "no active version",
		remove: fmt.Sprintf("To retire it again: `cerberus brain retire %d`", b.ID),
	}

	if active, ok := b.Active(); ok {
		r.value = "version " + active.Name + " " + active.Module.Short()
		r.redo = activationFix(owner, b.ID, active.Module, len(b.InService()) > 1, other)
	}
	return r
}

// versionRecord reports false for the active version, and for one that the other state has too.
func versionRecord(
	owner abi.Address, b *state.Brain, version *state.Version, other *state.View,
) (r record, differs bool) {
	r = record{
		name: b.Name + "@" + version.Name, id: version.Module.String(),
		value: "module " + version.Module.Short(),
	}

	offered, registered := standing(other, b.ID, version.Module)
	switch {
	case version.State == state.ModuleKept && !offered:
		r.kind = kindKept
		r.redo = activationFix(owner, b.ID, version.Module, true, other) +
			", and then activate the newest version with --keep-previous"
		r.remove = fmt.Sprintf("To retire it again: `cerberus brain retire %d@%.6x`", b.ID,
			version.Module[:])
	case version.State == state.ModuleVerified && !registered:
		r.kind = kindInactive
		r.redo = registrationFix(owner, b.ID, "")
	default:
		return record{}, false
	}
	return r, true
}

// standing reports whether a module takes tasks in a state, and whether it can be activated there.
func standing(v *state.View, id abi.BrainID, module abi.Digest) (offered, registered bool) {
	found, _ := v.ModuleState(id, module)
	offered = found == state.ModuleActive || found == state.ModuleKept
	return offered, offered || found == state.ModuleVerified
}

// activationFix says how to make a module the active version after a restore of the backup.
func activationFix(
	owner abi.Address, id abi.BrainID, module abi.Digest, keep bool, backup *state.View,
) string {
	flag := ""
	if keep {
		flag = " --keep-previous"
	}

	if _, registered := standing(backup, id, module); !registered {
		return registrationFix(owner, id, " --activate"+flag)
	}
	return fmt.Sprintf("Its owner %s must activate it again: `cerberus brain activate %d@%.6x%s`",
		owner, id, module[:], flag)
}

func registrationFix(owner abi.Address, id abi.BrainID, flags string) string {
	return fmt.Sprintf("Its owner %s must register it again: `cerberus brain register FILE "+
		"--brain %d%s`", owner, id, flags)
}
