package seal

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/seller"
)

const publishLong = `Publish seals a file from "cerberus seal build", or a module from "cerberus brain
import --sealed". The list's key or the model is encrypted to the members, whose
operators must have named you with --seals-of. It requires the author role, and
is experimental.

If the node says that it is the cluster's only one, it is the default member.
--own-nodes names the nodes that "cerberus cluster init --vendor" has recorded
in your --home, and connects to them unless you name a node.

Only you may ask until --allow gives quotas. A quota counts all questions under
one key or model, and is never renewed. Publishing a name again keeps its
members, quotas and price unless flags change them. A price takes effect a
moment after the quotas, so set it first if no question may be free.

A new model replaces the old one, and each client must accept it. With
--keep-previous, the old one stays available under a second name, which sales
and renewals then cover. Without it, a warning says if buyers had quota left, and
how to undo the replacement. Your --home keeps every published model on disk.

The command fails if a member has not confirmed the seal, which is published
nevertheless.`

func newPublish(env *cli.Env) *cobra.Command {
	var flags termsFlags
	var ownNodes bool
	source := seller.Source{Home: env.HomeDir}
	c := &cobra.Command{
		Use:   "publish FILE",
		Short: "Seal a list or a Brain to its members (authors)",
		Long:  publishLong,
		Example: "  cerberus seal publish watch.list\n" +
			"  cerberus seal publish risk.wasm --own-nodes --price 0.01\n" +
			"  cerberus seal publish risk.wasm --member 0x31…aa --member 0x5c…07 \\\n" +
			"    --allow 0x9e…41=200",
		Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			terms, err := flags.parse()
			if err != nil {
				return err
			}
			terms.Warn = func(text string) { fmt.Fprintln(env.Err, "warning:", display.Plain(text)) }

			if ownNodes {
				terms.Members, err = ownMembers(env, c)
				if err != nil {
					return err
				}
			}

			source.File = args[0]
			publication, err := seller.OpenPublication(source)
			if err != nil {
				return err
			}
			defer publication.Close()

			return withSealLock(env, func(ctx context.Context, conn *cli.Conn, _ []string) error {
				return publishFile(ctx, c, env, conn, publication, terms)
			})(c, nil)
		},
	}

	env.AddWait(c)
	flags.add(c)
	c.Flags().BoolVar(&ownNodes, "own-nodes", false, "make all nodes in your home's record members")
	c.Flags().StringVar(&flags.name, "name", "", "name of the seal (default: the list's or Brain's)")
	c.Flags().StringVar(&source.Model, "model", "",
		"model file (default: NAME.model next to the module)")
	c.Flags().StringVar(&source.KeepAs, "keep-previous", "",
		"go on offering the model that this one replaces, under this `name`")
	return c
}

func publishFile(
	ctx context.Context, c *cobra.Command, env *cli.Env, conn *cli.Conn,
	publication *seller.Publication, terms publish.SealTerms,
) error {
	published, err := publication.Publish(ctx, conn.Client, terms)
	if err != nil {
		return adviseOtherName(err)
	}

	if published.Replaced != nil {
		conn.Progress.Done()
		if err := env.NoticeLine(replacementText(published.Replaced)); err != nil {
			return err
		}
		if published.Replaced.Withdrawal != nil {
			warnOfWithdrawal(c, env, published)
		}
	}
	return printPublishedSeal(ctx, env, conn, published.Status)
}

func replacementText(r *seller.Replacement) string {
	text := fmt.Sprintf("replaced version %s; if the weights changed, the counts begin at 0; each "+
		"client must accept the new model with --accept-new", cmp.Or(r.Version, "unknown"))
	if r.KeptAs != "" {
		text += ", or ask " + r.KeptAs + " for the old one"
	}
	if r.SameVersion {
		text += "; to tell models apart, import each with its own --version"
	}
	return text
}

// adviseOtherName names the flag that resolves a node's refusal of a name.
func adviseOtherName(err error) error {
	refused, ok := errors.AsType[*client.RPCError](err)
	if !ok || (refused.Reason != "name_taken" && refused.Reason != "name_of_library") {
		return err
	}

	advised := *refused
	advised.Field = ""
	advised.Fix = "Publish the seal with another --name"
	return &advised
}
