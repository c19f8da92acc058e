// Package rollback lists the records that restoring a backup drops, reverts or brings back.
package rollback

import (
	"cmp"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// The effects of a restore on a record.
const (
	Dropped  = "dropped"
	Reverted = "reverted"
	Returned = "returned"
)

// Change is the effect of a restore on one record, or on Count records of one kind.
type Change struct {
	Kind   string      `json:"kind"`
	Name   string      `json:"name,omitempty"`
	Count  uint64      `json:"count,omitempty"`
	Owner  abi.Address `json:"owner,omitzero"`
	Effect string      `json:"effect"`
	// From and To describe the record before and after the restore.
	From string `json:"from,omitempty"`
	To   string `json:"to,omitempty"`
	// Fix says how to undo the effect.
	Fix string `json:"fix,omitempty"`
}

// String returns the change as one line.
func (c Change) String() string {
	if c.Count > 0 {
		return fmt.Sprintf("%ss %s: %d", c.Kind, c.Effect, c.Count)
	}
	text := c.Kind + " " + c.Name
	if c.Kind == kindBrain {
		text = "Brain " + c.Name
	}
	if !c.Owner.IsZero() {
		text += " of " + c.Owner.String()
	}
	switch {
	case c.Effect == Dropped:
		text += " is dropped (" + c.From + ")"
	case c.Effect == Returned && c.Kind == kindKept:
		text += " is offered again (" + c.To + ")"
	case c.Effect == Returned:
		text += " returns (" + c.To + ")"
	case c.From == c.To:
		text += " goes back to an earlier state"
	default:
		text += " goes back from " + c.From + " to " + c.To
	}
	if c.Fix != "" {
		text += ". " + c.Fix
	}
	return text
}

// record is the part of the state that one [Change] describes.
type record struct {
	// kind, name, owner and id identify the record in both states.
	kind, name string
	owner      abi.Address
	id         string
	// value is compared and shown. content is only compared.
	value, content string
	// redo is the fix for a dropped record, and remove for a returned one. update replaces redo for a
	// reverted record whose content is unchanged.
	redo, update, remove string
}

func (r *record) key() [4]string { return [4]string{r.kind, r.name, string(r.owner[:]), r.id} }

func (r *record) change(effect, from, to, fix string) Change {
	return Change{
		Kind: r.kind, Name: r.name, Owner: r.owner, Effect: effect, From: from, To: to, Fix: fix,
	}
}

// Between returns the changes when a backup replaces the current state of its own cluster.
func Between(now, backup *state.View) []Change {
	var tasks uint64
	for _, t := range now.Tasks(state.TaskFilter{}, now.Counts().Tasks) {
		if _, kept := backup.Task(t.ID); !kept {
			tasks++
		}
	}
	changes := appendCount([]Change{}, "task", tasks)
	receipts := now.Receipts().Size
	changes = appendCount(changes, "receipt", receipts-min(receipts, backup.Receipts().Size))
	add := func(lists ...func(*state.View) []record) {
		for _, list := range lists {
			changes = append(changes, compare(list(now), list(backup))...)
		}
	}
	add(balances, limits, roles, nodes, settings)
	changes = append(changes, compare(brains(now, backup), brains(backup, now))...)
	add(libraries, seals, slots, studies, pools, members)
	return append(changes, erasures(now, backup)...)
}

// IntoNewCluster returns the records of a backup that a new cluster does not take over.
func IntoNewCluster(backup *state.View) []Change {
	changes := appendCount([]Change{}, "task", uint64(backup.Counts().Tasks))
	changes = appendCount(changes, "node", uint64(backup.Counts().Nodes))
	return append(changes, compare(append(studies(backup), pools(backup)...), nil)...)
}

func appendCount(changes []Change, kind string, dropped uint64) []Change {
	if dropped == 0 {
		return changes
	}
	return append(changes, Change{Kind: kind, Count: dropped, Effect: Dropped})
}

func compare(before, after []record) []Change {
	unmatched := make(map[[4]string]*record, len(after))
	for i := range after {
		unmatched[after[i].key()] = &after[i]
	}
	var changes []Change
	for _, r := range before {
		switch old := unmatched[r.key()]; {
		case old == nil:
			changes = append(changes, r.change(Dropped, r.value, "", r.redo))
		case old.content != r.content:
			changes = append(changes, r.change(Reverted, r.value, old.value, r.redo))
		case old.value != r.value:
			changes = append(changes, r.change(Reverted, r.value, old.value, cmp.Or(r.update, r.redo)))
		}
		delete(unmatched, r.key())
	}
	for _, r := range after {
		if unmatched[r.key()] != nil {
			changes = append(changes, r.change(Returned, "", r.value, r.remove))
		}
	}
	return changes
}

// erasures reports that erased names return to receipts. The state forgets a completed erasure, so
// only the audit log shows it.
func erasures(now, backup *state.View) []Change {
	_, saved := backup.Audit(0, 0)
	later, _ := now.Audit(saved, 2*state.AuditMax)
	var changes []Change
	for _, r := range later {
		if r.Action == "erase_names" {
			changes = append(changes, Change{
				Kind: "erasure", Name: "of names", Effect: Dropped,
				From: fmt.Sprintf("audit record %d", r.Number),
				Fix:  "An admin must repeat it: `cerberus account forget ADDRESS`",
			})
		}
	}
	return changes
}
