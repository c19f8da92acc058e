package seal

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/seller"
)

// lockSeals calls change while no other process changes the seals of this home.
func lockSeals(ctx context.Context, env *cli.Env, change func() error) error {
	home, err := env.HomeDir()
	if err != nil {
		return err
	}

	onWait := func() {
		_ = env.NoticeLine("waiting for another command that changes the seals in " + home)
	}
	return seller.WithLock(ctx, home, onWait, change)
}

// withSealLock is [cli.Env.WithClient] for a command that changes seals.
func withSealLock(
	env *cli.Env, body func(ctx context.Context, conn *cli.Conn, args []string) error,
) func(*cobra.Command, []string) error {
	return env.WithClient(func(ctx context.Context, conn *cli.Conn, args []string) error {
		return lockSeals(ctx, env, func() error { return body(ctx, conn, args) })
	})
}
