package seal

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/modules"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/seal/list"
)

const sealLong = `A seal gives your secret model, or the key of a secret list, to the nodes that
you choose. These nodes are its members, and you must trust them with the
secret. They score and count each buyer's rows, but cannot read them. As with
any scoring API, a buyer can train an imitation on enough scores.

Seals are experimental: no outside cryptographer has reviewed them. For details,
see docs/offer/seal.md.`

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

	c.AddCommand(newListBuild(env), newSealPublish(env), newSealSell(env), newSealShow(env),
		newSealSet(env),
		newSealReconcile(env), newSealRemove(env), newSealDisclose(env), newSealChallenge(env),
		newSealProve(env))
	c.AddCommand(newSealMove(env))
	return c
}

const sealPublishLong = `Publish seals a file from "cerberus seal build", or a module from "cerberus brain
import --sealed". The list's key or the model is encrypted to the members, whose
operators must have named you with --seals-of. It requires the author role, and
is experimental.

If the node says that it is the cluster's only one, it is the default member.
Only you may ask until --allow gives quotas. A quota counts all questions under
one key or model, and is never renewed. Publishing a name again keeps its
members, quotas and price unless flags change them. A price takes effect a
moment after the quotas, so set it first if no question may be free.

A new model replaces the old one, and each client must accept it. With
--keep-previous, the old one stays available under a second name, which sales
and renewals then cover.

The command fails if a member has not confirmed the seal, which is published
nevertheless.`

func newSealPublish(env *cli.Env) *cobra.Command {
	var flags sealFlags
	var model, previous string
	c := &cobra.Command{
		Use:   "publish FILE",
		Short: "Seal a list or a Brain to its members (authors)",
		Long:  sealPublishLong,
		Example: "  cerberus seal publish watch.list\n" +
			"  cerberus seal publish risk.wasm --member 0x31…aa --member 0x5c…07 \\\n" +
			"    --allow 0x9e…41=200",
		Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			terms, err := flags.parse()
			if err != nil {
				return err
			}
			terms.Warn = func(text string) { fmt.Fprintln(env.Err, "warning:", display.Plain(text)) }
			return publishSeal(env, c, args[0], model, previous, terms)
		},
	}

	env.AddWait(c)
	flags.add(c)
	c.Flags().StringVar(&flags.name, "name", "", "name of the seal (default: the list's or Brain's)")
	c.Flags().StringVar(&model, "model", "", "model file (default: NAME.model next to the module)")
	c.Flags().StringVar(&previous, "keep-previous", "",
		"go on offering the model that this one replaces, under this `name`")
	return c
}

// publishSeal opens the file before it connects, so that a wrong path is reported at once.
func publishSeal(
	env *cli.Env, c *cobra.Command, path, model, previous string, terms client.SealTerms,
) error {
	f, err := os.Open(path)
	if err != nil {
		return usage.Wrap(fmt.Errorf("open the file to publish: %w", err))
	}
	defer func() { _ = f.Close() }() // nothing was written

	head := make([]byte, 64)
	n, _ := io.ReadFull(f, head) // a short or unreadable file is neither kind
	var publish sealPublisher
	switch isList := list.IsFile(head[:n]); {
	case isList && (model != "" || previous != ""):
		err = usage.Wrap(errors.New("a list has no model: leave out --model and --keep-previous"))
	case isList:
		publish, err = listPublisher(env, f, terms)
	case string(head[:4]) == "\x00asm":
		publish, err = brainPublisher(env, path, model, previous, terms)
	default:
		err = usage.Wrap(fmt.Errorf("%s is neither a list nor a module: pass the file that `cerberus "+
			"seal build` or `cerberus brain import --sealed` writes", path))

	}
	if err != nil {
		return err
	}

	return withSealLock(env, func(ctx context.Context, conn *cli.Conn, _ []string) error {
		status, err := publish(ctx, conn)
		if err != nil {
			return sealAdvice(err)
		}
		return printPublishedSeal(ctx, env, conn, status)
	})(c, nil)
}

type sealPublisher func(ctx context.Context, conn *cli.Conn) (*client.SealStatus, error)

func listPublisher(env *cli.Env, f *os.File, terms client.SealTerms) (sealPublisher, error) {
	info, err := f.Stat()
	if err != nil {
		return nil, fmt.Errorf("open the list: %w", err)
	}

	edition, err := list.OpenFile(f, info.Size())
	if err != nil {
		return nil, usage.Wrap(err)
	}

	home, err := env.HomeDir()
	if err != nil {
		return nil, err
	}

	key, err := list.LoadKey(home, edition.Header)
	if err != nil {
		return nil, usage.Wrap(err)
	}

	return func(ctx context.Context, conn *cli.Conn) (*client.SealStatus, error) {
		return conn.PublishList(ctx, f, info.Size(), key.Bytes(), terms)
	}, nil
}

func brainPublisher(
	env *cli.Env, path, modelFile, previous string, terms client.SealTerms,
) (sealPublisher, error) {
	module, model, err := readSealed(path, modelFile)
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context, conn *cli.Conn) (*client.SealStatus, error) {
		notice, err := keepPrevious(ctx, conn, module, terms.Name, previous)
		if err != nil {
			return nil, err
		}

		status, err := conn.PublishSealedBrain(ctx, module, model, terms)
		if err != nil {
			return nil, err
		}

		conn.Progress.Done()
		return status, env.NoticeLine(notice)
	}, nil
}

// readSealed is like [modules.Open], but reads the model too.
func readSealed(path, modelFile string) (module, model []byte, _ error) {
	module, weights, err := modules.Open(path, modelFile)
	if err != nil {
		return nil, nil, err
	}
	defer func() { _ = weights.Close() }() // nothing was written

	model, err = io.ReadAll(io.LimitReader(weights, abi.ModelBytesMax+1))
	if err != nil {
		err = fmt.Errorf("read the model: %w", err)
	}
	return module, model, err
}

// keepPrevious copies the seal that a module will replace to the name keep, unless that is empty.
// It returns a notice about the replacement, or "" if there will be none.
func keepPrevious(
	ctx context.Context, conn *cli.Conn, module []byte, name, keep string,
) (notice string, _ error) {
	manifest, err := abi.ModuleManifest(module)
	if err != nil {
		return "", usage.Wrap(err)
	}

	name = cmp.Or(name, manifest.Name)
	seals, err := conn.Seals(ctx)
	i := slices.IndexFunc(seals, func(s *client.Seal) bool {
		return s.Name == name && s.Kind == client.SealBrain && s.Subject != abi.SumDigest(module)
	})
	switch {
	case err != nil:
		return "", err
	case i < 0 && keep != "":
		return "", usage.Errorf("%s has no other model to keep: leave out --keep-previous", name)
	case i < 0:
		return "", nil
	}

	old := conn.SealVersion(ctx, seals[i])
	notice = fmt.Sprintf("replaced version %s; if the weights changed, the counts begin at 0; each "+
		"client must accept the new model with --accept-new", cmp.Or(old, "unknown"))
	if keep != "" {
		if err := conn.KeepSeal(ctx, name, keep); err != nil {
			return "", fmt.Errorf("--keep-previous: %w", err)
		}
		notice += ", or ask " + keep + " for the old one"
	}

	if old == manifest.Version {
		notice += "; to tell models apart, import each with its own --version"
	}
	return notice, nil
}

// sealAdvice names the flag that resolves a node's refusal of a name.
func sealAdvice(err error) error {
	refused, ok := errors.AsType[*client.RPCError](err)
	if !ok || (refused.Reason != "name_taken" && refused.Reason != "name_of_library") {
		return err
	}
	advised := *refused
	advised.Field = ""
	advised.Fix = "Publish the seal with another --name"
	return &advised
}

const sealSetLong = `Set changes the members, quotas or price of your seal, and renews it in any case.
It also renews the seal's kept versions. It needs the --home with which the seal
was published, or a backup of it: the members supply newer quotas.

A quota is a total that includes the questions already asked. Removing a member
of a list needs a new key: run "cerberus seal build" with --new-key, and publish
that file. A former member of a Brain keeps its model.

When the members change, each quota is divided again and new members count from
0, so buyers gain or lose questions. The command shows each buyer's remainder
before and after. With --keep-remainders, it sets the quotas that keep them; this
also works after the change. If a running member leaves, the flag stops buyers
for a moment, to read that member's final counts.

The command fails if a member has not confirmed the change, because that member
may still apply the earlier quotas. Seals are experimental.`

func newSealSet(env *cli.Env) *cobra.Command {
	var flags sealFlags
	var keepRemainders bool
	c := &cobra.Command{
		Use:   "set NAME",
		Short: "Renew a seal, or change its members, quotas or price (authors)",
		Long:  sealSetLong,
		Example: "  cerberus seal set watch\n" +
			"  cerberus seal set watch --allow 0x9e…41=20000 --allow anybody=100",
		Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			terms, err := flags.parse()
			if err != nil {
				return err
			}
			terms.KeepRemainders = keepRemainders
			return withSealLock(env, func(ctx context.Context, conn *cli.Conn, _ []string) error {
				return setSeal(ctx, env, conn, args[0], terms)
			})(c, nil)
		},
	}

	env.AddWait(c)
	flags.add(c)
	c.Flags().BoolVar(&keepRemainders, "keep-remainders", false,
		"set quotas that leave each buyer as many questions as before the members changed")
	return c
}

const sealShowLong = `Show lists the cluster's seals, or describes one. A client sees the remainder of
its quota. The author sees all quotas, which members have confirmed the seal, and
how many questions they have counted. Seals are experimental.`

func newSealShow(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "show [NAME]", Short: "List the seals, or describe one", Long: sealShowLong,
		Example: "  cerberus seal show\n  cerberus seal show watch",
		Args:    cobra.MaximumNArgs(1),
		RunE: env.WithClient(func(ctx context.Context, conn *cli.Conn, args []string) error {
			if len(args) == 0 {
				return listSeals(ctx, env, conn)
			}
			status, err := conn.SealStatus(ctx, args[0])
			if err != nil {
				return err
			}
			return printSeal(ctx, env, conn, status)
		}),
	}
	env.AddWait(c)
	return c
}

const sealRemoveLong = `Remove takes a seal out of service and frees its name and number. Only its author
or an admin may remove it. Former members may keep the secret, and they keep
their counts in case it is published again.

With the --home that published the seal, the command first sets all quotas to 0
and names the members that have not confirmed this. Those members stop when they
receive the removal from the log. Seals are experimental.`

func newSealRemove(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "remove NAME", Short: "Remove a seal from the cluster (authors, admins)",
		Long: sealRemoveLong, Example: "  cerberus seal remove watch", Args: cobra.ExactArgs(1),
		RunE: withSealLock(env, func(ctx context.Context, conn *cli.Conn, args []string) error {
			unconfirmed, err := conn.RemoveSeal(ctx, args[0])
			if err != nil {
				return err
			}
			conn.Progress.Done()
			return printRemovedSeal(env, args[0], unconfirmed)
		}),
	}
	env.AddWait(c)
	return c
}
