package brain

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/plugins"
)

func TestModuleOfShippedName(t *testing.T) {
	t.Chdir(t.TempDir())
	shipped, err := plugins.Shipped()
	if err != nil {
		t.Fatal(err)
	}
	want := shipped[0]

	file, remove, err := moduleOf(t.Context(), quietEnv(), want.Name, "")
	if err != nil {
		t.Fatal(err)
	}
	got, err := plugins.ReadBrain(file)
	if err != nil || !bytes.Equal(got.Module, want.Module) || !bytes.Equal(got.Model, want.Model) {
		t.Errorf("%s is not the shipped %s: %v", file, want.Name, err)
	}

	remove()
	if _, err := os.Stat(filepath.Dir(file)); !os.IsNotExist(err) {
		t.Errorf("the directory of %s remains: %v", file, err)
	}
}

func TestModuleOfPrefersFilesAndDirectories(t *testing.T) {
	t.Chdir(t.TempDir())
	err := errors.Join(os.WriteFile("medical", nil, 0o600), os.Mkdir("digits", 0o700))
	if err != nil {
		t.Fatal(err)
	}

	file, _, err := moduleOf(t.Context(), quietEnv(), "medical", "")
	if file != "medical" || err != nil {
		t.Errorf("got %q, %v for a file", file, err)
	}

	_, _, err = moduleOf(t.Context(), quietEnv(), "digits", "")
	if err == nil || !strings.Contains(err.Error(), "build Brain") {
		t.Errorf("got %v for an empty directory", err)
	}
}

// TestCommandsExplainModuleNames also pins the released exit codes: only register takes a missing
// file for a usage error.
func TestCommandsExplainModuleNames(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, command := range []string{"check", "squeeze", "register"} {
		for args, want := range map[string]string{
			"medicl":                  "a shipped Brain: digits, emotion, medical, sentiment",
			"medical --model a.model": "leave out --model",
		} {
			c := New(quietEnv())
			c.SetArgs(strings.Fields(command + " " + args))
			c.SilenceErrors, c.SilenceUsage = true, true

			err := c.ExecuteContext(t.Context())
			if err == nil || !strings.Contains(err.Error(), want) ||
				errors.Is(err, client.ErrUsage) != (command == "register") {
				t.Errorf("%s %s: got %v, want %q", command, args, err, want)
			}
		}
	}
}

func quietEnv() *cli.Env {
	return &cli.Env{Streams: cli.Streams{Out: io.Discard, Err: io.Discard}}
}
