package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/home"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/runtime"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const (
	defaultNode = client.DefaultNode
	// staleMax is the most that nodes let a reader ask for.
	staleMax = api.StalenessMax

	memoryNotice = "new keys and pins stay in memory: --home is not a private, writable directory"
)

// opened is a client and what has to be closed with it.
type opened struct {
	*client.Client
	// gateway is nil unless [globals.setGateway] was called.
	gateway  *gateway.Gateway
	store    client.Store
	key      *client.IdentityKey
	progress *progress
	sandbox  *runtime.Runtime
	// stopTracing exports the remaining spans.
	stopTracing func(context.Context)
	closed      bool
}

// close ends the client in order, also when ctx has ended. Further calls do nothing.
func (o *opened) close(ctx context.Context) error {
	o.progress.done()
	if o.closed {
		return nil
	}
	o.closed = true
	o.Close()
	ctx = context.WithoutCancel(ctx)
	// The node has just seen the connection close, so the time of the export reveals nothing new.
	o.stopTracing(ctx)
	if err := o.sandbox.Close(ctx); err != nil {
		return fmt.Errorf("close sandbox: %w", err)
	}
	return nil
}

// What the sandbox of a small program keeps: the code of about two Brains, and an instance of one.
const (
	smallCompiledBytes = 16 << 20
	smallPoolBytes     = 8 << 20
)

// openStore returns the client's store, and the key of --identity or nil.
func (g *globals) openStore() (store client.Store, key *client.IdentityKey, err error) {
	if g.identity != "" {
		if key, err = home.ReadIdentity(g.identity); err != nil {
			return nil, nil, usage.Errorf("--identity: %w", err)
		}
	}
	// Other commands save data that must not be lost, such as a seal's secret.
	group, _, _ := strings.Cut(g.command, " ")
	job := g.command == "seal show" ||
		slices.Contains([]string{"account", "ask", "brains", "doctor", "pipe", "role", "status"}, group)
	if job && key != nil {
		store, err = home.Open(g.home)
		return store, key, err
	}
	dir, err := g.homeDir()
	if err == nil {
		store, err = client.NewDirStore(dir)
	}
	if job && err == nil && !home.Writable(dir) {
		_, err = store.Read("identity.key") // A new identity would be lost.
		store = home.Overlay(store)
	}
	if job && err != nil {
		err = fmt.Errorf("%w; in a container, pass your key with --identity FILE", err)
	}
	return store, key, err
}

// open makes the client of the command line's globals.
func (g *globals) open(ctx context.Context) (*opened, error) {
	store, key, err := g.openStore()
	if err != nil {
		return nil, err
	}
	config := runtime.Config{Compiler: compilerCommand()}
	if dir, ok := store.(*client.DirStore); ok {
		config.CacheDir = home.CompiledDir(dir.Root())
	} else if !home.Writable(os.TempDir()) {
		config.Compiler = nil // A child process needs a directory for its output.
	}
	if config.CacheDir == "" && !g.quiet && g.command == "ask" {
		_, _ = fmt.Fprintln(g.err, memoryNotice)
	}
	if g.small {
		config.CompiledBytesMax, config.PoolBytesMax = smallCompiledBytes, smallPoolBytes
	}
	sandbox, err := runtime.New(ctx, config)
	if err != nil {
		return nil, fmt.Errorf("open sandbox: %w", err)
	}
	p := newProgress(g)
	tracer, stopTracing := g.clientTracing(ctx)
	c, err := client.New(client.Config{
		Node: g.node, Store: store, Identity: key, Sandbox: sandbox, OnEvent: p.event,
		RetryTimeout:          g.retryTimeout(),
		AllowDevelopmentSetup: g.development, MaxStaleness: g.stale, TracerProvider: tracer,
	})
	if err != nil {
		stopTracing(ctx)
		return nil, errors.Join(err, sandbox.Close(ctx))
	}
	return &opened{
		Client: c, store: store, key: key, progress: p, sandbox: sandbox, stopTracing: stopTracing,
	}, nil
}

// openReady makes the client and waits until the node is ready; a --wait of 0 takes the
// node as it is, and so does --max-staleness.
func (g *globals) openReady(ctx context.Context) (*opened, error) {
	if g.stale != 0 && (g.stale < time.Millisecond || g.stale > staleMax) {
		return nil, usage.Errorf("--max-staleness must be from 1ms to %s", staleMax)
	}
	o, err := g.open(ctx)
	if err != nil {
		return nil, err
	}
	if err := g.await(ctx, o); err != nil {
		return nil, errors.Join(err, o.close(ctx))
	}
	return o, nil
}

func (g *globals) await(ctx context.Context, o *opened) error {
	if g.accept {
		// Waiting would refuse another node's certificate. One that is starting is asked again.
		if _, err := o.Connect(ctx, true); err != nil && !errors.Is(err, client.ErrUnreachable) {
			return err
		}
	}
	if g.wait > 0 && g.stale == 0 {
		if err := g.waitReady(ctx, o); err != nil {
			return err
		}
	}
	if !g.accept {
		return nil
	}
	_, err := g.connect(ctx, o)
	return err
}

// connect pins the cluster and returns a node's status. With --accept-new it first pins the node at
// every address, because a later failover or redirect would reject a node that has changed.
func (g *globals) connect(ctx context.Context, o *opened) (*cerberusv1.GetStatusResponse, error) {
	if addresses := strings.Split(g.node, ","); g.accept && len(addresses) > 1 {
		for _, a := range addresses {
			_, _ = g.contact(ctx, strings.TrimSpace(a)) // an unreachable node keeps its old pin
		}
	}
	return o.Connect(ctx, g.accept)
}

// printJSON prints one value as indented JSON.
func (g *globals) printJSON(v any) error {
	enc := json.NewEncoder(g.out)
	enc.SetIndent("", "  ")
	enc.SetEscapeHTML(false)
	if err := enc.Encode(v); err != nil {
		return fmt.Errorf("write output: %w", err)
	}
	return nil
}
