package main

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestLeaveAsksAPersonButNoScript(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	runIn(t, home, 0, "study key 0x"+strings.Repeat("1", 40))
	folder := filepath.Join(home, "studies", strings.Repeat("0", 64))
	os.Mkdir(folder, 0o700)
	os.WriteFile(filepath.Join(folder, "ballot.json"), []byte(`{"name": "agm"}`), 0o600)
	const (
		leave        = "cerberus study leave agm --wait 0 --node http://127.0.0.1:1"
		asks, states = "cannot join agm again. Leave? [y/N]", "cannot join agm again.\r\n"
	)
	for script, want := range map[string]string{
		"exec " + leave: asks, "exec " + leave + " --yes": states, leave + "; true": states,
	} {
		cmd, screen := onTerminal(t, home, "sh", "-c", script)
		if got := awaitText(t, screen, asks, states); got != want {
			t.Fatalf("%s: got %q, want %q", script, got, want)
		}
		if want == asks {
			io.WriteString(screen.(io.Writer), "\n")
			awaitText(t, screen, "you declined")
		}
		cmd.Wait()
	}
}
