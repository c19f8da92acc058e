package serve

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/frontend/mcp"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
)

const mcpLong = mcp.Privacy + `

An agent's host starts this command and speaks the Model Context Protocol over
its standard input and output. The tools are find, describe and ask, and search
for the libraries that --library names. The command ends with its host.

The agent's key is in --home, which must not be your own default directory. It
pays only from an allowance (see "cerberus account allow"), and at most --budget
until the command ends. No tool trusts a setup, accepts a changed Brain, raises
a limit or moves units: do that on the command line, with the agent's --home.`

const mcpExample = `  cerberus --home ~/agent role whoami    # create the agent's key
  cerberus account allow 0x9a…41 --monthly 20 --max-price 0.05
  cerberus --home ~/agent mcp --budget 2 --library handbook`

// NewMCP returns "cerberus mcp".
func NewMCP(env *cli.Env) *cobra.Command {
	flags := cli.GatewayFlags{AllowanceOnly: true}
	o := mcp.Options{Version: env.Version, Now: time.Now}
	c := &cobra.Command{
		Use: "mcp", Short: "Let an AI agent ask Brains, over the Model Context Protocol",
		Annotations: cli.UsualFlags("budget", "library", "max-price", "payer"),
		Long:        mcpLong, Example: mcpExample, Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error { return serveMCP(c.Context(), env, &flags, o) },
	}

	flags.Add(env, c)
	c.Flags().StringArrayVar(&o.Libraries, "library", nil,
		"library that the agent may search (repeatable)")
	c.Flags().Lookup("max-price").Usage = "price limit per question (default: that of the allowance)"
	return c
}

func serveMCP(
	ctx context.Context, env *cli.Env, flags *cli.GatewayFlags, o mcp.Options,
) (err error) {
	for _, name := range o.Libraries {
		if !abi.ValidName(name) {
			return usage.Errorf("--library %.80q is not the name of a library; see `cerberus library list`",
				name)
		}
	}

	o.Libraries = slices.Compact(slices.Sorted(slices.Values(o.Libraries)))
	if len(o.Libraries) > 0 && len(flags.Open.Regions) > 0 {
		return usage.Errorf("--region does not limit where a library is searched; omit it or --library")
	}
	if len(o.Libraries) > 0 && len(flags.Open.Signers) > 0 {
		return usage.Errorf("--signer applies only to sealed Brains; omit it or --library")
	}

	if userfile.Same(env.Home, cli.DefaultHome()) {
		return usage.Errorf("%s holds your own key, and an agent needs a separate one; name another "+
			"directory, as in `cerberus --home ~/agent mcp`", env.Home)
	}
	if env.Identity != "" && env.Identity == os.Getenv("CERBERUS_IDENTITY") {
		return usage.Errorf("an agent needs a separate key, and must not inherit CERBERUS_IDENTITY; " +
			"unset it")
	}
	if strings.HasPrefix(env.Home, "~") {
		return usage.Errorf("--home %q was not expanded by a shell; write the path in full", env.Home)
	}

	ctx, cancel := cli.WithParent(ctx)
	defer cancel()

	gw, err := env.OpenGateway(ctx, flags)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, gw.Shutdown(ctx)) }()

	if !env.Quiet { // hosts keep standard error as the server's log
		fmt.Fprintf(env.Err, "serving MCP as %s, with a budget of %s units\n", gw.Client().Address(),
			gw.Budget().Limit)
	}

	var check sync.WaitGroup
	defer check.Wait()
	defer cancel()

	check.Go(func() { warnOfLibraries(ctx, env, gw.Client(), o.Libraries) })
	return mcp.Serve(ctx, gw, o, env.In, env.Out)
}

// warnOfLibraries reports the names that the cluster has no library for. It says nothing if the
// node does not answer, since the tools report that.
func warnOfLibraries(ctx context.Context, env *cli.Env, c *client.Client, names []string) {
	if len(names) == 0 || env.Quiet {
		return
	}

	published, err := c.Libraries(ctx)
	if err != nil {
		return
	}

	known := make(map[string]bool)
	for _, l := range published {
		known[l.GetName()] = true
	}

	for _, name := range names {
		if !known[name] {
			fmt.Fprintf(env.Err, "warning: the cluster has no library %q; see `cerberus library list`\n",
				name)
		}
	}
}
