package seal

import (
	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
)

const sealLong = `A seal gives your secret model, or the key of a secret list, to the nodes that
you choose. These nodes are its members, and you must trust them with the
secret. They score and count each buyer's rows, but cannot read them. As with
any scoring API, a buyer can train an imitation on enough scores.

Seals are experimental: no outside cryptographer has reviewed them. For details,
see docs/offer/seal.md.`

// New returns the command "cerberus seal".
func New(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "seal",
		Short: "Publish lists and Brains that stay secret (experimental)",
		Long:  sealLong,
		Example: "  cerberus brain import model.onnx --data rows.csv --name risk --sealed\n" +
			"  cerberus seal publish risk.wasm --price 0.01\n" +
			"  cerberus seal sell risk 0x31…aa 10000\n\n" +
			"  cerberus seal build watch.csv --key name=name --value reason\n" +
			"  cerberus seal publish watch.list --allow 0x31…aa=10000\n" +
			"  cerberus ask watch \"Acme Trading\"",
	}

	c.AddCommand(
		newBuild(env), newPublish(env), newSell(env), newShow(env), newSet(env), newReconcile(env),
		newRemove(env), newDisclose(env), newChallenge(env), newProve(env), newMove(env),
	)
	return c
}
