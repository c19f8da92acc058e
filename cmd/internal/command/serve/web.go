package serve

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/frontend/webui"
	"github.com/cerberus-host/cerberus/cmd/internal/library/rag"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

const webLong = `Web serves a local page for asking Brains and libraries, and for making a library
from your documents. This process encrypts your questions before they leave the
machine, and the page loads nothing from other hosts. Your other processes and
your browser's extensions can still read what the page shows.

The command opens your browser and prints a single-use sign-in link. When a link
is used, it prints the next. It exits after the page has been idle for --idle,
but not while an answer is waiting to be seen.

To use it over SSH, use the same port at both ends: run it with --port 8020 on
the remote host, and run "ssh -L 8020:127.0.0.1:8020 HOST" locally. Your input
is then encrypted for the cluster on the remote host.`

// webIdle is how long the page waits for somebody to use it, if nothing else is said.
const webIdle = 30 * time.Minute

// webMemory is above what a question needs: from there on garbage is collected sooner.
const webMemory = 112 << 20

// NewWeb returns "cerberus web".
func NewWeb(env *cli.Env) *cobra.Command {
	o := webui.Options{Now: time.Now}
	var answer cli.WriterFlags // who writes answers from the passages of libraries
	var stay bool
	c := &cobra.Command{
		Use:   "web",
		Short: "Serve a local web page for asking Brains",
		Example: "  cerberus web\n" +
			"  cerberus web --port 8020 --no-browser",
		Long: webLong, Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if o.Idle <= 0 {
				return usage.Errorf("--idle must be greater than 0, such as %s", webIdle)
			}

			write, err := answer.Writer(c.Context(), env)
			if err != nil {
				return err
			}

			o.Build.Home, err = env.HomeDir()
			if err != nil {
				return err
			}

			o.Write = write
			o.Trials = env.AllowDevelopment
			return web(c.Context(), env, o, !stay)
		},
	}

	c.Flags().Uint16Var(&o.Port, "port", 0, "port to listen on (default: any free port)")
	c.Flags().DurationVar(&o.Idle, "idle", webIdle, "exit after the page has been idle this long")
	answer.Add(c)
	c.Flags().StringVar(&o.Build.Encoder, "encoder", "",
		"sentence encoder for libraries made on the page, as in \"library build\"")
	c.Flags().BoolVar(&stay, "no-browser", false, "print the link without opening a browser")
	cli.AddOutsource(c, &o.Outsource)
	cli.AddNoLongBlocks(c, &o.NoLongBlocks)
	cli.AddLimitKeyUse(c, &o.LimitKeyUse)
	cli.AddSigner(c, &o.Signers)
	cli.AddGarbled(c, &o.Garbled)
	env.AddAccept(c)
	env.AddDevelopment(c)
	return c
}

func web(ctx context.Context, env *cli.Env, o webui.Options, browse bool) (err error) {
	// The program waits in the background most of the time: memory counts more than speed.
	debug.SetGCPercent(50)
	if _, loadsModel := o.Write.(*rag.Brain); !loadsModel {
		debug.SetMemoryLimit(webMemory)
	}

	quiet := *env
	quiet.Quiet, quiet.Small = true, true // the page shows the progress
	cl, err := quiet.Open(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, cl.Shutdown(ctx)) }()

	if env.AcceptNew {
		if _, err := env.Connect(ctx, cl); err != nil {
			return err
		}
	}

	var launcher webui.Launcher
	defer func() { err = errors.Join(err, launcher.Close()) }()

	o.Invite = func(links []string) error {
		if err := launcher.Close(); err != nil {
			return err
		}
		if browse {
			browse = false // Any later link is for another browser.
			if err := launcher.Open(ctx, links[0]); err != nil {
				fmt.Fprintf(env.Err, "cannot open a browser: %v\n", err)
			}
		}
		return printLinks(env, links)
	}

	return webui.Run(ctx, cl.Client, o)
}

// printLinks prints the links that let one browser in.
func printLinks(env *cli.Env, links []string) error {
	if env.JSON {
		return env.PrintJSON(struct {
			Links []string `json:"links"`
		}{links})
	}
	if err := env.Printf("open %s\n  or %s\n", links[0], links[1]); err != nil {
		return fmt.Errorf("print the link: %w", err)
	}
	return nil
}
