package tasks

import (
	"fmt"
	"os"

	"golang.org/x/term"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/keybackup"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
)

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
		return keybackup.Passphrase{}, usage.Errorf(
			"cannot prompt for the passphrase without a terminal; use --passphrase-file")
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
