package tasks

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
)

const keysLong = `Secret keys are stored under --home with mode 0600 and are never sent to a node.
Ask generates one when it first needs it. Use these commands to manage several
keys, back them up, or delete your evaluation keys from the nodes.

Nodes compute with evaluation keys, which are generated for the levels that a
Brain uses and uploaded once. They are reused for every Brain that needs the
same keys at no more levels.`

// NewKeys returns the command "cerberus keys".
func NewKeys(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "keys", Short: "Manage your secret keys", Long: keysLong,
		Example: "  cerberus keys list\n" +
			"  cerberus keys export key.backup",
	}

	var name, params, file string
	addKey := func(c *cobra.Command) *cobra.Command {
		c.Flags().StringVar(&name, "key", client.DefaultKey, "name of the key")
		c.Flags().StringVar(&params, "params", "ckks-13", "parameter set of the key")
		return c
	}

	addFile := func(c *cobra.Command) *cobra.Command {
		c.Flags().StringVar(&file, "passphrase-file", "",
			"read the passphrase from the first line of this file instead of prompting")
		return c
	}

	c.AddCommand(
		addKey(&cobra.Command{
			Use: "new", Short: "Generate a secret key", Args: cobra.NoArgs,
			Example: "  cerberus keys new --key work",
			RunE: env.WithStore(func(_ context.Context, conn *cli.Conn, _ []string) error {
				return conn.NewKey(name, params)
			}),
		}),
		&cobra.Command{
			Use: "list", Short: "List your secret keys", Args: cobra.NoArgs,
			Example: "  cerberus keys list",
			RunE: env.WithStore(func(_ context.Context, conn *cli.Conn, _ []string) error {
				return listKeys(env, conn)
			}),
		},
		addFile(addKey(&cobra.Command{
			Use: "export FILE", Short: "Export a key to a passphrase-encrypted file",
			Example: "  cerberus keys export key.backup",
			Args:    cobra.ExactArgs(1),
			RunE: env.WithStore(func(_ context.Context, conn *cli.Conn, args []string) error {
				return exportKey(env, conn, name, params, args[0], file)
			}),
		})),
		addFile(addKey(&cobra.Command{
			Use: "import FILE", Short: "Import a key from an exported file", Args: cobra.ExactArgs(1),
			Example: "  cerberus keys import key.backup",
			RunE: env.WithStore(func(_ context.Context, conn *cli.Conn, args []string) error {
				return importKey(env, conn, name, params, args[0], file)
			}),
		})),
		addKey(&cobra.Command{
			Use: "rm", Args: cobra.NoArgs,
			Short:   "Delete a key; results encrypted under it become unreadable",
			Example: "  cerberus keys rm --key work",
			RunE: env.WithStore(func(_ context.Context, conn *cli.Conn, _ []string) error {
				return conn.RemoveKey(name, params)
			}),
		}),
		addKey(newKeysRevoke(env, &name, &params)),
		newKeysReplace(env),
	)

	return c
}

const keysReplaceLong = `Replace deletes your secret key for a sealed Brain, and its evaluation keys on
the nodes. The next question generates a new key. Use it if the Brain's members
may have seen your results; it does not protect the rows that you have sent.

Finish interrupted tables first, and restart running programs afterwards. Keys
of up to 256 MiB, and those for exact trees, are renewed automatically.`

func newKeysReplace(env *cli.Env) *cobra.Command {
	var name string
	c := &cobra.Command{
		Use: "replace NAME", Short: "Replace your key for a sealed Brain", Long: keysReplaceLong,
		Args: cobra.ExactArgs(1), Example: "  cerberus keys replace risk",
	}

	c.RunE = env.WithClient(func(ctx context.Context, conn *cli.Conn, args []string) error {
		brain, err := conn.Open(ctx, args[0], client.OpenOptions{Key: name, AcceptNew: env.AcceptNew})
		if err != nil {
			return err
		}

		deleted, err := brain.ReplaceKeys(ctx)
		conn.Progress.Done()
		if err != nil {
			return err
		}

		if env.JSON {
			return env.PrintJSON(append([]client.KeyInfo{}, deleted...))
		}

		return env.Printf("deleted %s for %s; the next question gets a new one\n",
			display.Counted(len(deleted), "key"), display.Plain(brain.Name()))
	})

	c.Flags().StringVar(&name, "key", client.DefaultKey, "name of the key")
	env.AddWait(c)
	return c
}

func listKeys(env *cli.Env, conn *cli.Conn) error {
	list, err := conn.Keys()
	if err != nil {
		return err
	}
	if env.JSON {
		return env.PrintJSON(append([]client.KeyInfo{}, list...))
	}

	t := cli.NewTable("key", "params", "key sets")
	for _, k := range list {
		t.Row(k.Name, k.Params, k.KeySets)
	}

	return t.Print(env)
}

const revokeLong = `Revoke deletes the evaluation keys derived from one of your secret keys from
every node. Each node signs a deletion receipt. The secret key is not deleted,
and the next ask that needs evaluation keys uploads them again. To delete both,
run revoke and then "cerberus keys rm".`

func newKeysRevoke(env *cli.Env, name, params *string) *cobra.Command {
	c := &cobra.Command{
		Use: "revoke", Short: "Delete a key's evaluation keys on every node", Long: revokeLong,
		Example: "  cerberus keys revoke --key work",
		Args:    cobra.NoArgs,
		RunE: env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
			p, err := conn.RevokeKeys(ctx, *name, *params)
			if err != nil {
				return err
			}
			conn.Progress.Done()
			return printPlacement(env, p, "the cluster does not have it")
		}),
	}
	env.AddWait(c)
	return c
}
