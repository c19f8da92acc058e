package devnode

import (
	"context"
	"net/http/httptrace"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/compileonce"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/plugins"
	"github.com/cerberus-host/cerberus/proofs/opening"
)

func TestMain(m *testing.M) { os.Exit(compileonce.Main(m)) }

// A rig is a node that serves, and whose preparation is held until the test calls release.
type rig struct {
	node   *host.Node
	url    string
	user   *client.Client
	brains []Brain

	// release lets the making of the setup end, with a setup if its argument is nil.
	release   func(error)
	interrupt context.CancelFunc
	// finish waits for the result of [Preparation.Finish].
	finish func() error
}

// A machine is what outlasts a restart.
type machine struct {
	dir   string
	admin *identity.Key
	home  client.Store
}

func newMachine(t *testing.T) machine {
	t.Helper()
	slowtest.Heavy(t)
	return machine{dir: t.TempDir(), admin: hosttest.Key(t), home: client.NewMemStore()}
}

func squares(t *testing.T, names ...string) (list []plugins.Brain) {
	t.Helper()
	for _, name := range names {
		list = append(list, plugins.Brain{Name: name, Module: hosttest.Square(t, name)})
	}
	return list
}

func (m machine) client(t *testing.T, url string) *client.Client {
	t.Helper()
	sandbox, err := runtime.New(t.Context(), runtime.Config{Compiler: compileonce.Command()})
	check(t, err)
	t.Cleanup(func() { check(t, sandbox.Close(context.WithoutCancel(t.Context()))) })

	c, err := client.New(client.Config{
		Node: url, Store: m.home, Sandbox: sandbox, AllowInsecureParams: true,
	})
	check(t, err)
	t.Cleanup(c.Close)
	return c
}

func (m machine) serve(t *testing.T, cfg Config) *rig {
	t.Helper()
	setup := hosttest.Setup(t)
	outcome := make(chan error, 1)
	cfg.Admin, cfg.Compiler = m.admin, compileonce.Command()
	cfg.MakeSetup = func(context.Context) (*opening.Setup, error) {
		select { // Like the real generation, this ignores an interruption.
		case err := <-outcome:
			return setup, err
		case <-t.Context().Done():
			return nil, t.Context().Err()
		}
	}
	p := New(cfg)

	opts := hosttest.Options(m.dir, m.admin, time.Now)
	user := m.client(t, client.DefaultNode).Address()
	opts.Config.Admins = append(opts.Config.Admins, user)
	opts.Config.SealsOf = append(opts.Config.SealsOf, user)
	n, err := host.Open(p.Guard(t.Context()), opts)
	check(t, err)
	t.Cleanup(func() { check(t, n.Close()) })
	check(t, n.Start(t.Context()))
	check(t, n.WaitReady(t.Context()))

	r := &rig{node: n, url: "http://" + n.Addr().String(), release: func(err error) { outcome <- err }}
	r.user = m.client(t, r.url)
	r.brains, err = p.Serve(t.Context(), m.client(t, r.url))
	check(t, err)

	ctx, cancel := context.WithCancel(t.Context())
	finished := make(chan error, 1)
	go func() {
		_, err := p.Finish(ctx, n)
		finished <- err
	}()
	r.interrupt = cancel
	r.finish = sync.OnceValue(func() error { return <-finished })
	t.Cleanup(func() { _ = r.finish() })
	return r
}

// send begins a call, and returns once its first request is on its way. The function that it
// returns waits for the call's error.
func send(ctx context.Context, call func(context.Context) error) func() error {
	sent := make(chan struct{})
	markSent := sync.OnceFunc(func() { close(sent) })
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		WroteRequest: func(httptrace.WroteRequestInfo) { markSent() },
	})

	result := make(chan error, 1)
	go func() {
		defer markSent()
		result <- call(ctx)
	}()
	<-sent
	return func() error { return <-result }
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
