package devnode

import (
	"bytes"
	"context"
	"fmt"
	"runtime/debug"
	"slices"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/startup"
	"github.com/cerberus-host/cerberus/plugins"
	"github.com/cerberus-host/cerberus/proofs/opening"
)

// Config says what a node is prepared with.
type Config struct {
	// Admin is the key of one of the node's admins, which registers the Brains.
	Admin *identity.Key
	// Brains take the place of active Brains of the same names only if Replace is set, because
	// clients have pinned those. Models come after them, and always do.
	Brains, Models []plugins.Brain
	Replace        bool
	// MakeSetup loads or generates the development setup. It is nil if the node has a setup in its
	// options, or proves nothing.
	MakeSetup func(context.Context) (*opening.Setup, error)
	// Compiler is the command line of a process that compiles a module, or nil.
	Compiler []string
}

// A Preparation gives one node its setup and its Brains. Its methods are called once each, in the
// order Guard, Serve and Finish. If one of them fails, the caller must close the node.
type Preparation struct {
	cfg  Config
	gate *startup.Gate

	// user and brains are set by Serve.
	user   *client.Client
	brains []placement
}

// New returns a preparation that has not begun.
func New(cfg Config) *Preparation {
	return &Preparation{cfg: cfg, gate: startup.NewGate(cfg.MakeSetup != nil)}
}

// Guard returns the context for [host.Open]. The node then holds its calls until they are admitted.
func (p *Preparation) Guard(ctx context.Context) context.Context {
	return startup.WithGate(ctx, p.gate)
}

// Serve reserves slots for the Brains, and lets the started node work with seals. user is a client
// of that node with the store of the person who runs it, and must stay open until Finish returns.
// It pins the node's cluster in place of the last one at this address.
func (p *Preparation) Serve(ctx context.Context, user *client.Client) ([]Brain, error) {
	ctx = p.gate.WithOwnPass(ctx)
	p.user = user

	_, err := user.Connect(ctx, true)
	if err == nil {
		err = p.asAdmin(ctx, func(c *client.Client) error { return p.placeBrains(ctx, c) })
	}
	if err != nil {
		p.gate.End(err)
		return nil, err
	}

	var list []Brain
	var names []string
	for _, b := range p.brains {
		list = append(list, b.Brain)
		names = append(names, b.Name)
	}
	p.gate.Open(names)
	return list, nil
}

func (p *Preparation) placeBrains(ctx context.Context, c *client.Client) error {
	used, err := usedSlots(ctx, c)
	if err != nil {
		return err
	}

	brains, err := used.placeAll(p.cfg.Brains, p.cfg.Replace)
	if err != nil {
		return err
	}
	models, err := used.placeAll(p.cfg.Models, true)
	p.brains = slices.Concat(brains, models)
	return err
}

// Finish gives the node its setup and its Brains, and releases the calls that wait for them. It
// returns the result of [Config.MakeSetup], or nil without that function.
func (p *Preparation) Finish(ctx context.Context, n *host.Node) (*opening.Setup, error) {
	work, stop := context.WithCancel(p.gate.WithOwnPass(ctx))
	defer stop()

	stopped := make(chan error, 1)
	go func() {
		stopped <- n.Wait(work)
		stop()
	}()

	setup, err := p.finish(work)
	stop()
	if cause := <-stopped; cause != nil {
		err = fmt.Errorf("node stopped: %w", cause)
	}

	// An interruption is no failure. The node then releases the calls as any stopping node does.
	if err == nil || ctx.Err() == nil {
		p.gate.End(err)
	}
	return setup, err
}

// finish takes its steps in turn, which leaves more of the processor and the memory to the seals.
func (p *Preparation) finish(ctx context.Context) (setup *opening.Setup, err error) {
	if p.cfg.MakeSetup != nil {
		if setup, err = p.makeSetup(ctx); err != nil {
			return nil, fmt.Errorf("development setup: %w", err)
		}
		if err := p.installSetup(ctx, setup); err != nil {
			return nil, err
		}
	}

	err = p.asAdmin(ctx, func(c *client.Client) error { return registerAll(ctx, c, p.brains) })
	if err != nil {
		return nil, err
	}

	// The files of a language model can take gigabytes.
	p.cfg.Brains, p.cfg.Models, p.brains = nil, nil, nil
	debug.FreeOSMemory()
	return setup, nil
}

// makeSetup returns as soon as ctx ends, although a step of the generation cannot be interrupted.
// That step ends in the background, or with the process.
func (p *Preparation) makeSetup(ctx context.Context) (*opening.Setup, error) {
	var setup *opening.Setup
	done := make(chan error, 1)
	go func() {
		var err error
		setup, err = p.cfg.MakeSetup(ctx)
		done <- err
	}()

	select {
	case err := <-done:
		return setup, err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// installSetup makes the node prove under a setup, and the user accept this cluster's proofs.
func (p *Preparation) installSetup(ctx context.Context, setup *opening.Setup) error {
	if err := p.gate.DeliverSetup(ctx, setup); err != nil {
		return fmt.Errorf("start node: %w", err)
	}

	var key bytes.Buffer
	if err := setup.WriteVerifier(&key); err != nil {
		return fmt.Errorf("development setup: %w", err)
	}
	return p.user.TrustOwnSetup(ctx, key.Bytes())
}
