package brain

import (
	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
)

const brainLong = `A Brain is a WebAssembly plugin that computes on encrypted data. Create one from
a template or import a trained model, build it, and register it under one of
the cluster's Brain numbers. See docs/offer/write-a-brain.md and
docs/offer/import.md.`

// New returns "cerberus brain".
func New(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "brain",
		Short: "Create, build and manage Brains",
		Example: "  cerberus brain new greeting\n" +
			"  cerberus brain build greeting\n" +
			"  cerberus brain register greeting.wasm --activate",
		Long: brainLong,
		Args: cobra.NoArgs,
	}

	cli.AddGroup(c, "Create:", newNew(env), withEmbeddingFlags(newBrainImport(env)), newBuild(env))
	cli.AddGroup(c, "Examine:", newInspect(env), newCheck(env), newSqueeze(env))
	cli.AddGroup(c, "Deploy:",
		newList(env), newRegister(env), newActivate(env), newQuorum(env), newRetire(env))
	cli.AddGroup(c, "Licences and prices:",
		newMint(env), newPrice(env), newTransfer(env), newRelease(env), newReclaim(env))
	return c
}
