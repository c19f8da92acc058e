package devnode

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/host/runtime"
)

const (
	// registersAtOnce keeps two cores busy, because a part of each registration has one thread.
	registersAtOnce = 2
	// busyAttempts bounds the attempts of retryBusy.
	busyAttempts = 4
)

// asAdmin calls use with a client that signs with the admin's key and stores nothing.
func (p *Preparation) asAdmin(ctx context.Context, use func(*client.Client) error) (err error) {
	sandbox, err := runtime.New(ctx, runtime.Config{Compiler: p.cfg.Compiler})
	if err != nil {
		return fmt.Errorf("open sandbox: %w", err)
	}
	defer func() { err = errors.Join(err, sandbox.Close(context.WithoutCancel(ctx))) }()

	store := client.NewMemStore()
	if err := client.UseIdentity(store, p.cfg.Admin); err != nil {
		return err
	}
	c, err := client.New(client.Config{Node: p.user.Node(), Store: store, Sandbox: sandbox})
	if err != nil {
		return err
	}
	defer c.Close()

	return use(c)
}

// registerAll registers and activates the missing Brains, by the calls that any author makes.
func registerAll(ctx context.Context, c *client.Client, brains []placement) error {
	errs := make([]error, len(brains))
	begun := make(map[abi.BrainID]bool)
	room := make(chan struct{}, registersAtOnce)

	var group sync.WaitGroup
	for i, b := range brains {
		if b.registered {
			continue
		}
		if begun[b.Number] {
			group.Wait() // Of two versions of one Brain, the last one must stay.
		}
		begun[b.Number] = true

		room <- struct{}{}
		group.Go(func() {
			defer func() { <-room }()
			errs[i] = register(ctx, c, b)
		})
	}
	group.Wait()

	for i, err := range errs {
		if err != nil {
			return fmt.Errorf("register %s: %w", brains[i].file.Name, err)
		}
	}
	return nil
}

func register(ctx context.Context, c *client.Client, b placement) error {
	err := retryBusy(func() error {
		_, err := admin.New(c).Register(ctx, b.Number, b.file.Module, b.file.Model)
		return err
	})
	if err != nil {
		return err
	}
	return retryBusy(func() error {
		return admin.New(c).ActivateWithdrawingPrevious(ctx, b.Number,
			b.Module)
	})
}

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
