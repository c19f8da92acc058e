package operate

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/doctor"
	"github.com/cerberus-host/cerberus/cmd/internal/support"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
)

const bundleLong = `Bundle writes a zip file for a bug report. It has the findings of "cerberus
doctor" and, for each node in --node, the status, settings, metrics, latest log
messages, and heap and goroutine profiles. All but the findings and the status
require the admin role. Parts that cannot be collected are listed in errors.txt.

The bundle has no keys, tokens, credentials, values of environment variables
other than settings, requests or answers. It does name hosts, paths, accounts,
Brains and tasks, so read it before you publish it.`

func newDebugBundle(env *cli.Env) *cobra.Command {
	return &cobra.Command{
		Use: "bundle FILE.zip", Short: "Write a support bundle without secrets",
		Example: "  cerberus debug bundle support.zip",
		Long:    bundleLong, Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if err := checkAbsent(args[0]); err != nil {
				return err
			}

			b := collectBundle(c.Context(), env)
			data, err := b.Zip()
			if err := errors.Join(err, c.Context().Err()); err != nil {
				return err
			}
			if err := userfile.Create(args[0], data, 0o600); err != nil {
				return err
			}

			if env.JSON {
				return env.PrintJSON(map[string]any{"file": args[0], "bytes": len(data), "errors": b.Errors})
			}

			for _, text := range b.Errors {
				fmt.Fprintf(env.Err, "not collected: %s\n", text)
			}

			return env.Printf("wrote %s (%d files, %s)\n", args[0], b.Files(),
				display.Kilobytes(int64(len(data))))
		},
	}
}

// collectBundle collects a bundle about the nodes of the command line, without any output.
func collectBundle(ctx context.Context, env *cli.Env) *support.Bundle {
	silent := *env
	silent.Out = io.Discard
	silent.Err = io.Discard
	silent.JSON = true
	silent.Quiet = true

	return support.Collect(ctx, support.Config{
		Version: env.Version,
		Nodes:   env.Node,
		Environ: os.Environ(),
		Now:     time.Now,
		Findings: func(ctx context.Context) ([]byte, error) {
			// A bundle runs no task, so the doctor asks no question.
			findings := doctor.Diagnose(ctx, doctorConfig(&silent))

			var text bytes.Buffer
			buffered := silent
			buffered.Out = &text
			err := buffered.PrintJSON(findings)
			return text.Bytes(), err
		},
		WithNode: func(ctx context.Context, address string, use func(*client.Client) error) error {
			one := silent
			one.Node = address
			conn, err := one.Open(ctx)
			if err != nil {
				return err
			}

			err = use(conn.Client)
			return errors.Join(err, conn.Shutdown(ctx))
		},
	})
}
