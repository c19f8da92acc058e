package serve

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/frontend/pipe"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/modules"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

const pipeLong = `Pipe answers the calls of the program that started it, one JSON object a line on
standard input and output. It encrypts, verifies and decrypts as "cerberus ask"
does, and spends at most --budget. The Python and Node packages use it.

It cancels open calls and exits when its input or its parent process ends. For
the protocol, see docs/internals/pipe.md.`

// NewPipe returns the hidden "cerberus pipe".
func NewPipe(env *cli.Env) *cobra.Command {
	f := new(cli.GatewayFlags)
	c := &cobra.Command{
		Use:    "pipe",
		Hidden: true,
		Short:  "Answer a program's calls on standard input and output",
		Long:   pipeLong,
		Example: `  echo '{"id":1,"do":"hello"}' | cerberus pipe` + "\n" +
			"  cerberus pipe --budget 2 --max-price 0.05",
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error { return runPipe(env, c, f) },
	}

	f.Add(env, c)
	f.AddAccept(env, c)
	cli.AddNoLongBlocks(c, &f.Open.NoLongBlocks)
	c.Flags().Var(cli.AuthorFlag{Address: &f.Open.Author}, "author",
		"ask only Brains and lists that this address has sealed")
	// Not AddWait: all commands share its variable, and a program needs an error at once.
	c.Flags().Duration("wait", 0, "how long the first call waits for the node to be ready")
	return c
}

func runPipe(env *cli.Env, c *cobra.Command, f *cli.GatewayFlags) (err error) {
	ctx, stop := cli.WithParent(c.Context())
	defer stop()
	defer cli.PaceHeap(ctx)()

	env.Wait, err = c.Flags().GetDuration("wait")
	if err != nil {
		return usage.Wrap(err)
	}

	f.Warn = pipe.Warn
	if f.Budget != "" {
		f.OnSpend = pipe.ReportBudget
	}

	f.Open.AllowDevelopmentSetup = env.AllowDevelopment
	gw, err := env.OpenGateway(ctx, f)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, gw.Shutdown(ctx)) }()

	h := &pipeHandler{env: env, gateway: gw}
	err = pipe.Serve(ctx, env.In, env.Out, pipe.Config{
		Handle: h.handle, Version: env.Version, Budget: gw.Budget, Report: f.Budget != "",
	})
	if errors.Is(err, syscall.EPIPE) {
		return nil
	}
	return err
}

// pipeHandler adds to the gateway's calls the wait for the node, and register.
type pipeHandler struct {
	env     *cli.Env
	gateway *cli.GatewayConn
	// ready is set once --wait and --accept-new have been applied.
	ready atomic.Bool
	// registering keeps two calls from choosing the same free slot.
	registering sync.Mutex
}

func (h *pipeHandler) handle(ctx context.Context, c *pipe.Call) (any, error) {
	if !h.ready.Load() {
		if err := h.env.Await(ctx, h.gateway.Conn); err != nil {
			return nil, err
		}
		h.ready.Store(true)
	}

	if c.Do == "register" {
		return h.register(ctx, c)
	}

	defaults := client.ChatOptions{Temperature: gateway.ChatTemperature, TopP: gateway.ChatTopP}
	return pipe.Calls{Gateway: h.gateway.Gateway, Chat: defaults}.Handle(ctx, c)
}

// register installs a module, and makes the gateway forget the earlier version.
func (h *pipeHandler) register(ctx context.Context, c *pipe.Call) (any, error) {
	h.registering.Lock()
	defer h.registering.Unlock()

	choice := modules.Previous{Keep: c.KeepPrevious, Withdraw: c.WithdrawPrevious}
	installed, err := modules.Install(ctx, h.gateway.Conn.Client, c.File, c.Model, c.Brain, choice)
	if err != nil {
		return nil, err
	}

	h.gateway.Forget(installed.Name)
	return installed, nil
}
