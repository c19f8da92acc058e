package tasks

import (
	"context"
	"fmt"
	"os"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/keybackup"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
)

const keysLong = `Secret keys are stored under --home with mode 0600 and are never sent to a node.
Ask generates one when it first needs it. Use these commands to manage several
keys, back them up, or delete your evaluation keys from the nodes.

Nodes compute with evaluation keys, which are generated for the levels that a
Brain uses and uploaded once. They are reused for every Brain that needs the
same keys at no more levels.`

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

Finish interrupted tables first, and restart running programs afterwards. The
keys for exact trees and most linear models are renewed automatically.`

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
		} else if env.JSON {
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

func exportKey(env *cli.Env, conn *cli.Conn, name, params, out, passFile string) error {
	raw, err := conn.ExportKey(name, params)
	if err != nil {
		return err
	}
	defer clear(raw)

	pass, err := passphrase(env, passFile, true)
	if err != nil {
		return err
	}

	sealed, err := keybackup.Seal(raw, pass, keybackup.Work)
	if err != nil {
		return err
	}
	return userfile.Create(out, sealed, 0o600)
}

func importKey(env *cli.Env, conn *cli.Conn, name, params, in, passFile string) error {
	data, err := userfile.Read(in, keybackup.BytesMax)
	if err != nil {
		return err
	}

	pass, err := passphrase(env, passFile, false)
	if err != nil {
		return err
	}

	raw, err := keybackup.Open(data, pass)
	if err != nil {
		return usage.Errorf("%s %w", in, err)
	}
	defer clear(raw)

	return conn.ImportKey(name, params, raw)
}

// passphrase reads a passphrase from a file's first line or from the terminal, there twice
// when it is a new one.
func passphrase(env *cli.Env, file string, isNew bool) (keybackup.Passphrase, error) {
	if file != "" {
		b, err := userfile.Read(file, 64<<10)
		if err != nil {
			return keybackup.Passphrase{}, err
		}
		return checkPassphrase(keybackup.NewPassphrase(b), isNew)
	}

	f, ok := env.In.(*os.File)
	if !ok || !term.IsTerminal(int(f.Fd())) {
		return keybackup.Passphrase{},
			usage.Errorf("cannot prompt for the passphrase without a terminal; " +
				"use --passphrase-file")
	}

	first, err := prompt(env, f, "passphrase: ")
	if err != nil || !isNew {
		return first, err
	}

	again, err := prompt(env, f, "confirm passphrase: ")
	if err != nil {
		return keybackup.Passphrase{}, err
	}
	if first != again {
		return keybackup.Passphrase{}, usage.Errorf("the passphrases do not match")
	}
	return checkPassphrase(first, isNew)
}

func checkPassphrase(p keybackup.Passphrase, isNew bool) (keybackup.Passphrase, error) {
	if err := p.Check(); isNew && err != nil {
		return keybackup.Passphrase{}, usage.Wrap(err)
	}
	return p, nil
}

func prompt(env *cli.Env, f *os.File, text string) (keybackup.Passphrase, error) {
	fmt.Fprint(env.Err, text)
	b, err := term.ReadPassword(int(f.Fd()))
	fmt.Fprintln(env.Err)
	if err != nil {
		return keybackup.Passphrase{}, fmt.Errorf("read passphrase: %w", err)
	}
	return keybackup.NewPassphrase(b), nil
}
