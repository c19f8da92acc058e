package proof

import (
	"bytes"
	"crypto/rand"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/proofs/ceremony"
)

// TestLateCeremonyNamesTheNextStep: after a missed deadline, contribute, finish and verify all say
// that the phase failed, and how to go on.
func TestLateCeremonyNamesTheNextStep(t *testing.T) {
	var out bytes.Buffer
	env := &cli.Env{Streams: cli.Streams{Out: &out, Err: &out}}
	start, value := time.Date(2021, 1, 1, 0, 0, 0, 0, time.UTC), strings.Repeat("5a", 32)
	home := t.TempDir()
	for parties, next := range map[int]string{2: "begin again", 3: "--from"} {
		dir := filepath.Join(t.TempDir(), "late")
		err := beginCeremony(t.Context(), env, dir, ceremonyFlags{
			rules: ceremony.Rules{Size: 16}, operators: []string{"0x" + strings.Repeat("01", 20)},
		}, start)
		if err != nil {
			t.Fatal(err)
		}
		for range parties {
			key, err := identity.GenerateKey(rand.Reader)
			if err != nil {
				t.Fatal(err)
			}
			if _, err := ceremony.Contribute(t.Context(), dir, contributor{key}, start); err != nil {
				t.Fatal(err)
			}
		}
		if parties == ceremony.ContributionsMin {
			if err := finishCeremony(t.Context(), env, dir, value, start.Add(24*time.Hour)); err != nil {
				t.Fatal(err)
			}
		}
		for command, want := range map[string]int{
			"contribute":              gateway.KindRefused.ExitCode(),
			"finish --value " + value: gateway.KindRefused.ExitCode(), "verify": 0,
		} {
			out.Reset()
			args := append(strings.Fields("ceremony "+command), dir, "--home", home)
			code := runCommand(t, args, &out)
			if text := out.String(); code != want || !strings.Contains(text, next) ||
				!strings.Contains(text, " failed at 2021-") || strings.Contains(text, "is open") {
				t.Errorf("%d parties, %s: exit %d\n%s", parties, command, code, text)
			}
		}
	}
}
