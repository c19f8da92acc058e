package devnode

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/plugins"
)

// A Brain is one that the node offers once it is prepared.
type Brain struct {
	Number abi.BrainID `json:"number"`
	Name   string      `json:"name"`
	Module abi.Digest  `json:"module"`
	// Chat reports whether the Brain's task is chat.
	Chat bool `json:"-"`
}

// A placement is a Brain with its files.
type placement struct {
	Brain

	file plugins.Brain
	// registered reports that the data directory has the Brain from an earlier start.
	registered bool
}

// slots are those that are taken in the cluster, or by earlier placements.
type slots struct {
	number map[string]abi.BrainID
	active map[abi.BrainID]abi.Digest
}

func usedSlots(ctx context.Context, c *client.Client) (*slots, error) {
	brains, err := c.Brains(ctx)
	if err != nil {
		return nil, err
	}

	s := &slots{number: make(map[string]abi.BrainID), active: make(map[abi.BrainID]abi.Digest)}
	for _, b := range brains {
		id := abi.BrainID(b.GetNumber())
		s.number[b.GetName()] = id
		s.active[id] = abi.Digest{}
		if d := b.GetActiveModule(); len(d) == abi.DigestBytes {
			s.active[id] = abi.Digest(d)
		}
	}
	return s, nil
}

// placeAll gives each Brain the slot that it had, or a free one. A Brain that is active already
// stays unless it is to be replaced.
func (s *slots) placeAll(files []plugins.Brain, replace bool) ([]placement, error) {
	// Programs find the other Brains at their usual places in the list.
	last := slices.IndexFunc(files, takesLastSlot)
	if last >= 0 {
		files = slices.Concat(files[:last], files[last+1:], files[last:last+1])
	}

	var placed []placement
	for i, file := range files {
		p, err := s.place(file, replace, last >= 0 && i == len(files)-1)
		if err != nil {
			return nil, fmt.Errorf("register %s: %w", file.Name, err)
		}
		placed = append(placed, p)
	}
	return placed, nil
}

// takesLastSlot reports whether b is a shipped Brain that earlier releases lacked. It must
// neither move their Brains, nor take a low number that a user's script registers.
func takesLastSlot(b plugins.Brain) bool {
	if b.Name != "emotion" {
		return false
	}

	shipped, err := plugins.Shipped()
	return err == nil && slices.ContainsFunc(shipped, func(s plugins.Brain) bool {
		return bytes.Equal(s.Module, b.Module)
	})
}

func (s *slots) place(file plugins.Brain, replace, last bool) (placement, error) {
	m, err := abi.ModuleManifest(file.Module)
	if err != nil {
		return placement{}, usage.Wrap(err)
	}
	if m.Model != nil && file.Model == nil {
		err := fmt.Errorf("%s.model is missing: it must be next to the module", file.Name)
		return placement{}, usage.Wrap(err)
	}

	number, err := s.take(m.Name, last)
	if err != nil {
		return placement{}, err
	}

	p := placement{file: file, Brain: Brain{
		Number: number, Name: m.Name, Module: abi.SumDigest(file.Module), Chat: m.Task == abi.TaskChat,
	}}
	if active := s.active[number]; active == p.Module || !active.IsZero() && !replace {
		p.Module = active
		p.registered = true
	}
	return p, nil
}

// take returns the slot of a name: the one that it has, or else the first or the last free one.
func (s *slots) take(name string, last bool) (abi.BrainID, error) {
	if id, ok := s.number[name]; ok {
		return id, nil
	}

	for i := range abi.BrainID(abi.BrainsMax) {
		id := 1 + i
		if last {
			id = abi.BrainsMax - i
		}
		if _, taken := s.active[id]; !taken {
			s.number[name] = id
			s.active[id] = abi.Digest{}
			return id, nil
		}
	}
	return 0, usage.Errorf("all %d slots are taken", abi.BrainsMax)
}
