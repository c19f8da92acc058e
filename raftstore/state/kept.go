package state

import (
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/level"
)

// keptVersionsMax bounds the kept versions of one Brain, because each retains its blobs and Plans.
const keptVersionsMax = 3

// InService returns the versions that take tasks: the active one, and then the kept ones.
func (b *Brain) InService() []Version {
	active, ok := b.Active()
	if !ok {
		return nil
	}
	return append([]Version{active}, b.kept()...)
}

func (b *Brain) kept() (list []Version) {
	for _, v := range b.Versions {
		if v.State == ModuleKept {
			list = append(list, v)
		}
	}
	return list
}

// keepVersion keeps the active version in service while the next one takes its place. Both are
// given by their positions, and the Brain must be an unshared copy.
func (c *call) keepVersion(brain *Brain, active, next int) *Error {
	previous, successor := &brain.Versions[active], &brain.Versions[next]

	// Calls and vouchers of a language Brain are valid only for its active version.
	if previous.IsLanguage() || successor.IsLanguage() {
		return refuse(CodeUnsupported, "keep_previous", causeKeptLanguage)
	}

	// A rollback to a kept version frees the place that it needs.
	if len(brain.kept()) >= keptVersionsMax && successor.State != ModuleKept {
		return refuse(CodeVersionLimit, "keep_previous", causeKeptLimit+": %q keeps %d", brain.Name,
			keptVersionsMax)
	}

	previous.State = ModuleKept
	c.emitModule(brain.ID, previous)
	return nil
}

// retireVersion drains one version of a Brain, which must be an unshared copy. Another version must
// be active, so that new clients always find one, and only a retired Brain is without versions.
func (c *call) retireVersion(brain Brain, digest []byte) *Error {
	module, err := parseDigest("module_digest", digest)
	if err != nil {
		return err
	}
	c.note("retire_version", "brain", brain.ID, "name", brain.Name, "module", module)

	i := brain.version(module)
	if i < 0 {
		return refuse(CodeUnknownModule, "module_digest", "slot %d has no version %s", brain.ID,
			module)
	}
	if s := brain.Versions[i].State; s == ModuleDraining || s == ModuleRemoved {
		c.resp.Existing = true
		return nil
	}
	if active, ok := brain.Active(); !ok || active.Module == module {
		return refuse(CodeInvalidArgument, "module_digest", causeNoOtherActive)
	}

	c.drain(&brain, i)
	c.putBrain(brain)
	return nil
}

// checkKept verifies the invariants of a Brain's kept versions.
func (s *State) checkKept(b *Brain) error {
	kept := b.kept()
	if len(kept) == 0 {
		return nil
	}

	_, hasActive := b.Active()
	language := slices.ContainsFunc(kept, func(v Version) bool { return v.IsLanguage() })
	if s.level < level.KeptVersions || len(kept) > keptVersionsMax || !hasActive || language {
		return broken("slot %d cannot keep its %d versions", b.ID, len(kept))
	}
	return nil
}

// LastTaskMS returns when the newest task of a version was submitted. It searches only the recent
// tasks that have not been pruned, and returns 0 if the version has none of them.
func (v *View) LastTaskMS(brain abi.BrainID, module abi.Digest) int64 {
	order := v.s.order
	for _, r := range slices.Backward(order[max(0, len(order)-timesLooked):]) {
		if t := v.s.tasks[r.id]; t.Brain == brain && t.Module == module {
			return t.SubmittedMS
		}
	}
	return 0
}

// LastActiveTasksMS returns when the newest task of each Brain's active version was submitted. It
// searches all tasks that have not been pruned, so that a busy Brain cannot hide another's use.
func (v *View) LastActiveTasksMS() map[abi.BrainID]int64 {
	wanted := make(map[versionKey]bool)
	for id, brain := range v.s.brains {
		if active, ok := brain.Active(); ok {
			wanted[versionKey{id, active.Module}] = true
		}
	}

	last := make(map[abi.BrainID]int64)
	for _, r := range slices.Backward(v.s.order) {
		if len(wanted) == 0 {
			break
		}

		t := v.s.tasks[r.id]
		if key := (versionKey{t.Brain, t.Module}); wanted[key] {
			last[t.Brain] = t.SubmittedMS
			delete(wanted, key)
		}
	}
	return last
}
