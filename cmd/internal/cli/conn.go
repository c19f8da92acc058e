package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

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

	// MemoryNotice warns that the store cannot keep what the client learns.
	MemoryNotice = "new keys and pins stay in memory: --home is not a private, writable directory"
)

// A Conn is an open client with all that must be closed with it. [Conn.Shutdown] does that.
type Conn struct {
	*client.Client

	// Gateway is nil unless [Env.SetGateway] was called.
	Gateway *gateway.Gateway
	// Store has the client's keys and pins. It is a [client.DirStore] if they are saved in --home.
	Store client.Store
	// Key is that of --identity, or nil if the client uses the one in its store.
	Key *client.IdentityKey
	// Progress shows the client's events. Call its Done before printing.
	Progress *Progress
	// Sandbox runs the client's guests.
	Sandbox *runtime.Runtime

	// stopTracing exports the remaining spans.
	stopTracing func(context.Context)
	closed      bool
}

// Shutdown ends the client in order, also when ctx has ended. Further calls do nothing.
func (conn *Conn) Shutdown(ctx context.Context) error {
	conn.Progress.Done()
	if conn.closed {
		return nil
	}

	conn.closed = true
	conn.Close()
	ctx = context.WithoutCancel(ctx)
	// The node has just seen the connection close, so the time of the export reveals nothing new.
	conn.stopTracing(ctx)
	if err := conn.Sandbox.Close(ctx); err != nil {
		return fmt.Errorf("close sandbox: %w", err)
	}
	return nil
}

// With [Env.Small], the sandbox keeps the code of about two Brains, and an instance of one.
const (
	smallCompiledBytes = 16 << 20
	smallPoolBytes     = 8 << 20
)

// openStore returns the client's store, and the key of --identity or nil.
func (env *Env) openStore() (store client.Store, key *client.IdentityKey, err error) {
	if env.Identity != "" {
		key, err = home.ReadIdentity(env.Identity)
		if err != nil {
			return nil, nil, usage.Errorf("--identity: %w", err)
		}
	}

	// Other commands save data that must not be lost, such as a seal's secret.
	group, _, _ := strings.Cut(env.command, " ")
	job := env.command == "seal show" ||
		slices.Contains([]string{"account", "ask", "brains", "doctor", "pipe", "role", "status"}, group)
	if job && key != nil {
		store, err = home.Open(env.Home)
		return store, key, err
	}

	dir, err := env.HomeDir()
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

// Open returns a client for the global flags. It contacts no node.
func (env *Env) Open(ctx context.Context) (*Conn, error) {
	store, key, err := env.openStore()
	if err != nil {
		return nil, err
	}

	config := runtime.Config{Compiler: CompilerCommand()}
	if dir, ok := store.(*client.DirStore); ok {
		config.CacheDir = home.CompiledDir(dir.Root())
	} else if !home.Writable(os.TempDir()) {
		config.Compiler = nil // A child process needs a directory for its output.
	}
	if config.CacheDir == "" && !env.Quiet && env.command == "ask" {
		_, _ = fmt.Fprintln(env.Err, MemoryNotice)
	}

	if env.Small {
		config.CompiledBytesMax = smallCompiledBytes
		config.PoolBytesMax = smallPoolBytes
	}

	sandbox, err := runtime.New(ctx, config)
	if err != nil {
		return nil, fmt.Errorf("open sandbox: %w", err)
	}

	p := NewProgress(env)
	tracer, stopTracing := env.clientTracing(ctx)
	c, err := client.New(client.Config{
		Node: env.Node, Store: store, Identity: key, Sandbox: sandbox, OnEvent: p.Event,
		RetryTimeout:          env.retryTimeout(),
		AllowDevelopmentSetup: env.AllowDevelopment, MaxStaleness: env.staleness, TracerProvider: tracer,
	})
	if err != nil {
		stopTracing(ctx)
		return nil, errors.Join(err, sandbox.Close(ctx))
	}

	return &Conn{
		Client: c, Store: store, Key: key, Progress: p, Sandbox: sandbox, stopTracing: stopTracing,
	}, nil
}

// OpenReady is [Env.Open] followed by [Env.Await].
func (env *Env) OpenReady(ctx context.Context) (*Conn, error) {
	if env.staleness != 0 && (env.staleness < time.Millisecond || env.staleness > staleMax) {
		return nil, usage.Errorf("--max-staleness must be from 1ms to %s", staleMax)
	}

	conn, err := env.Open(ctx)
	if err != nil {
		return nil, err
	}
	if err := env.Await(ctx, conn); err != nil {
		return nil, errors.Join(err, conn.Shutdown(ctx))
	}
	return conn, nil
}

// Await waits until the node is ready, and applies --accept-new. With a --wait of 0, or with
// --max-staleness, it takes the node as it is.
func (env *Env) Await(ctx context.Context, conn *Conn) error {
	if env.AcceptNew {
		// Waiting would refuse another node's certificate. One that is starting is asked again.
		if _, err := conn.Connect(ctx, true); err != nil && !errors.Is(err, client.ErrUnreachable) {
			return err
		}
	}

	if env.Wait > 0 && env.staleness == 0 {
		if err := env.waitReady(ctx, conn); err != nil {
			return err
		}
	}
	if !env.AcceptNew {
		return nil
	}

	_, err := env.Connect(ctx, conn)
	return err
}

// Connect pins the cluster and returns a node's status. With --accept-new it first pins the node at
// every address, because a later failover or redirect would reject a node that has changed.
func (env *Env) Connect(ctx context.Context, conn *Conn) (*cerberusv1.GetStatusResponse, error) {
	if addresses := strings.Split(env.Node, ","); env.AcceptNew && len(addresses) > 1 {
		for _, a := range addresses {
			_, _ = env.Contact(ctx, strings.TrimSpace(a)) // an unreachable node keeps its old pin
		}
	}
	defer env.showStarting(conn)()
	return conn.Connect(ctx, env.AcceptNew)
}

// WithClient returns the RunE of a command whose body needs a client of a ready node. It shuts the
// client down afterwards.
func (env *Env) WithClient(
	body func(ctx context.Context, conn *Conn, args []string) error,
) func(*cobra.Command, []string) error {
	return func(c *cobra.Command, args []string) (err error) {
		conn, err := env.OpenReady(c.Context())
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, conn.Shutdown(c.Context())) }()
		return body(c.Context(), conn, args)
	}
}

// WithStore is like [Env.WithClient], but does not wait for a node. It is for commands that can
// work on the store alone.
func (env *Env) WithStore(
	body func(ctx context.Context, conn *Conn, args []string) error,
) func(*cobra.Command, []string) error {
	return func(c *cobra.Command, args []string) error {
		conn, err := env.Open(c.Context())
		if err != nil {
			return err
		}
		return errors.Join(body(c.Context(), conn, args), conn.Shutdown(c.Context()))
	}
}
