package seal

import (
	"os"
	"path/filepath"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

// agree asks for confirmation of a text, or only shows it if yes is set. Long work follows, so a
// pipe gets the progress from then on.
func agree(env *cli.Env, conn *cli.Conn, yes bool, text string) error {
	if conn.Progress.Out == nil && !env.Quiet {
		conn.Progress.Log = env.Err
	}

	if !yes {
		return env.Confirm(text)
	}
	env.Note(text)
	return nil
}

// checkNew reports, before a long computation, that a file exists or that its directory does not.
// It accepts the empty name.
func checkNew(name string) error {
	if _, err := os.Lstat(name); err == nil {
		return usage.Errorf("%s already exists: remove it, or choose another name", display.Plain(name))
	}
	if _, err := os.Stat(filepath.Dir(filepath.Clean(name))); err != nil {
		return usage.Wrap(err)
	}
	return nil
}
