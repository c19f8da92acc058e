package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/modules"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/plugins"
)

const brainsUsage = "directory of built Brains to use instead of the shipped ones"

// devBrain is one Brain that dev registered.
type devBrain struct {
	Number abi.BrainID `json:"number"`
	Name   string      `json:"name"`
	Module abi.Digest  `json:"module"`
	// chat reports whether the Brain's task is chat.
	chat bool
}

// readBrains returns the Brains of a folder, or without one those that ship.
func readBrains(dir string, mayBeEmpty bool) ([]plugins.Brain, error) {
	if dir == "" {
		return plugins.Shipped()
	}
	list, err := plugins.Read(dir)
	if errors.Is(err, plugins.ErrNone) {
		if info, err := os.Stat(dir); mayBeEmpty && err == nil && info.IsDir() {
			return nil, nil
		}
		return nil,
			usage.Errorf("%w: create one with `cerberus brain build`, or omit --brains to use the "+
				"shipped Brains", err)
	}
	return list, err
}

// registerAll registers and activates Brains, in their order, each in the slot that it had or a
// free one: by the calls that any author makes, signed by key. A Brain that is active already
// stays unless it is to be replaced.
func registerAll(
	ctx context.Context, node string, key *identity.Key, brains []plugins.Brain, replace bool,
) (out []devBrain, err error) {
	sandbox, err := runtime.New(ctx, runtime.Config{Compiler: cli.CompilerCommand()})
	if err != nil {
		return nil, fmt.Errorf("open sandbox: %w", err)
	}
	defer func() { err = errors.Join(err, sandbox.Close(context.WithoutCancel(ctx))) }()
	store := client.NewMemStore()
	if err := client.UseIdentity(store, key); err != nil {
		return nil, err
	}
	c, err := client.New(client.Config{Node: node, Store: store, Sandbox: sandbox})
	if err != nil {
		return nil, err
	}
	defer c.Close()
	slots, err := usedSlots(ctx, c)
	if err != nil {
		return nil, err
	}
	slots.replace = replace

	// Programs find the other Brains at their usual places in the list.
	if i := slices.IndexFunc(brains, takesLastSlot); i >= 0 {
		brains = slices.Concat(brains[:i], brains[i+1:], brains[i:i+1])
	}
	return registerEach(ctx, c, slots, brains)
}

// registersAtOnce keeps two cores busy: a part of a registration has one thread.
const registersAtOnce = 2

func registerEach(
	ctx context.Context, c *client.Client, used *slots, brains []plugins.Brain,
) ([]devBrain, error) {
	out, errs := make([]devBrain, len(brains)), make([]error, len(brains))
	busy := make(map[abi.BrainID]bool)
	room := make(chan struct{}, registersAtOnce)
	var group sync.WaitGroup
	for i, file := range brains {
		b, needed, err := used.place(file)
		if out[i], errs[i] = b, err; err != nil {
			break
		}
		if !needed {
			continue
		}
		if busy[b.Number] { // two versions of one Brain: the last one stays
			group.Wait()
		}
		busy[b.Number] = true
		room <- struct{}{}
		group.Go(func() {
			defer func() { <-room }()
			errs[i] = retryBusy(func() error {
				_, err := c.Register(ctx, b.Number, file.Module, file.Model)
				return err
			})
			if errs[i] == nil {
				errs[i] = retryBusy(func() error { return c.Activate(ctx, b.Number, b.Module) })
			}
		})
	}
	group.Wait()
	for i, err := range errs {
		if err != nil {
			return nil, fmt.Errorf("register %s: %w", brains[i].Name, err)
		}
	}
	return out, nil
}

// busyAttempts bounds the attempts of retryBusy.
const busyAttempts = 4

// retryBusy repeats a call, and so signs it again, while the node lacks the time for it. The node
// shares the caller's clock, so an expired request has no other cause.
func retryBusy(call func() error) error {
	reasons := []string{"request_expired", "signature_expired", "busy", "deadline_exceeded"}
	for attempt := 1; ; attempt++ {
		err := call()
		refused, ok := errors.AsType[*client.RPCError](err)
		if !ok || !slices.Contains(reasons, refused.Reason) {
			return err
		}
		if attempt == busyAttempts {
			return fmt.Errorf("%s: %s; retry when this machine is less busy", refused.Doing, refused.Message)
		}
	}
}

// slots tells which slots of a data directory that was used before are taken.
type slots struct {
	number map[string]abi.BrainID
	active map[abi.BrainID]abi.Digest
	// replace says that another module takes the place of the active one.
	replace bool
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

// takesLastSlot reports whether b is a shipped Brain that earlier releases lacked. It must
// neither move their Brains, nor take a low number that a user's script registers.
func takesLastSlot(b plugins.Brain) bool {
	if b.Name != "emotion" {
		return false
	}
	_, err := modules.ShippedSource(abi.SumDigest(b.Module), 0)
	return err == nil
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
			s.number[name], s.active[id] = id, abi.Digest{}
			return id, nil
		}
	}
	return 0, usage.Errorf("all %d slots are taken", abi.BrainsMax)
}

// place tells in which slot a Brain is or belongs, and whether it still has to be registered.
func (s *slots) place(file plugins.Brain) (b devBrain, needed bool, err error) {
	m, err := abi.ModuleManifest(file.Module)
	if err != nil {
		return b, false, usage.Wrap(err)
	}
	if m.Model != nil && file.Model == nil {
		return b, false, usage.Errorf("%s.model is missing: it must be next to the module", file.Name)
	}
	number, err := s.take(m.Name, takesLastSlot(file))
	if err != nil {
		return b, false, err
	}
	b = devBrain{Number: number, Name: m.Name, Module: abi.SumDigest(file.Module)}
	b.chat = m.Task == abi.TaskChat
	if active := s.active[number]; active == b.Module || !active.IsZero() && !s.replace {
		b.Module = active
		return b, false, nil
	}
	return b, true, nil
}
