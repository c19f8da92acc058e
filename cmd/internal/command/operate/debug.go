package operate

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const profileLong = `Profile writes a node's CPU, heap or goroutine profile to a new file, which
"go tool pprof FILE" opens. A profile has stacks and counts, but no contents of
memory. It requires the admin role, and works without a leader.

If --node lists several nodes, the first one that answers is profiled.`

// NewDebug returns the command "cerberus debug".
func NewDebug(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "debug", Short: "Collect profiles and support bundles (admins)", Args: cobra.NoArgs,
		Example: "  cerberus debug bundle support.zip",
	}
	c.AddCommand(newDebugProfile(env), newDebugBundle(env))
	return c
}

func newDebugProfile(env *cli.Env) *cobra.Command {
	kinds := map[string]cerberusv1.ProfileKind{
		"cpu":       cerberusv1.ProfileKind_PROFILE_KIND_CPU,
		"heap":      cerberusv1.ProfileKind_PROFILE_KIND_HEAP,
		"goroutine": cerberusv1.ProfileKind_PROFILE_KIND_GOROUTINE,
	}

	var duration time.Duration
	c := &cobra.Command{
		Use: "profile cpu|heap|goroutine FILE", Short: "Write a node's profile for go tool pprof",
		Example: "  cerberus debug profile cpu cpu.pprof --duration 30s",
		Long:    profileLong, Args: cobra.ExactArgs(2),
		RunE: func(c *cobra.Command, args []string) error {
			kind, ok := kinds[args[0]]
			if !ok {
				return usage.Errorf("unknown profile %.40q; choose cpu, heap or goroutine", args[0])
			}
			if err := checkAbsent(args[1]); err != nil {
				return err
			}

			return env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
				profile, node, err := admin.New(conn.Client).Profile(ctx, kind, duration)
				if err != nil {
					return err
				}
				if err := userfile.Create(args[1], profile, 0o600); err != nil {
					return err
				}
				if env.JSON {
					return env.PrintJSON(map[string]any{"file": args[1], "node": node, "bytes": len(profile)})
				}

				return env.Printf("wrote the %s profile of node %s to %s\n", args[0], node, args[1])
			})(c, nil)
		},
	}

	c.Flags().DurationVar(&duration, "duration", 10*time.Second,
		"how long to sample the CPU, at most 1m")
	return c
}

// checkAbsent fails early if slow work would end at a file that exists.
func checkAbsent(name string) error {
	_, err := os.Lstat(name)
	switch {
	case err == nil:
		return usage.Errorf("%s already exists: choose another file", name)
	case errors.Is(err, fs.ErrNotExist):
		return nil
	default:
		return usage.Wrap(err)
	}
}
