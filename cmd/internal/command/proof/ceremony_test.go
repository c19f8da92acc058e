package proof

import (
	"bytes"
	"crypto/rand"
	"io"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/proofs/ceremony"
)

// contributor is an identity that contributes.
type contributor struct{ *identity.Key }

func (p contributor) Sign(d abi.Digest) [identity.SignatureBytes]byte { return p.Key.Sign(d) }

// TestCeremonyEndsInASetup: three parties, two phases and two beacons give a setup whose
// digest everybody computes, and whose key can be trusted as a ceremony's.
func TestCeremonyEndsInASetup(t *testing.T) {
	folder := filepath.Join(t.TempDir(), "talk")
	parties := make([]contributor, ceremony.ContributionsMin)
	for i := range parties {
		key, err := identity.GenerateKey(rand.Reader)
		if err != nil {
			t.Fatal(err)
		}
		parties[i] = contributor{key}
	}
	clock := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	var out bytes.Buffer
	env := &cli.Env{Streams: cli.Streams{Out: &out, Err: &out}}
	err := beginCeremony(t.Context(), env, folder, ceremonyFlags{
		rules:     ceremony.Rules{Size: 16, Beacon: "a public value"},
		operators: []string{parties[0].Address().String()},
		end1:      "2026-01-02T00:00:00Z", end2: "2026-01-03T00:00:00Z",
	}, clock)
	if err != nil {
		t.Fatal(err)
	}
	for range 2 {
		for _, p := range parties {
			if _, err := ceremony.Contribute(t.Context(), folder, p, clock); err != nil {
				t.Fatal(err)
			}
		}
		clock = clock.Add(24 * time.Hour)
		err := finishCeremony(t.Context(), env, folder, strings.Repeat("5a", 32), clock)
		if err != nil {
			t.Fatal(err)
		}
	}
	home := t.TempDir()
	key := filepath.Join(folder, "setup", "setup.vk")
	for _, args := range [][]string{
		{"ceremony", "verify", folder}, {"setup", "trust", key}, {"setup", "list"},
	} {
		code := runCommand(t, append(args, "--home", home), &out)
		if code != 0 {
			t.Fatalf("%v: %d\n%s", args, code, &out)
		}
	}
	text := out.String()
	_, digest, ok := strings.Cut(text, "the ceremony has ended: setup ")
	if !ok {
		t.Fatalf("no setup:\n%s", text)
	}
	digest, _, _ = strings.Cut(digest, "\n")
	for _, want := range []string{
		"phase 1 has ended, phase 2 is open", "ended, setup " + digest, "5a ended phase 2",
		"setup " + digest + ", kind ceremony, vectors of 16",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is missing in\n%s", want, text)
		}
	}
}

// runCommand executes a command line of this package, and returns its exit code.
func runCommand(t *testing.T, args []string, out io.Writer) int {
	t.Helper()
	root := &cobra.Command{Use: "cerberus"}
	env := cli.NewEnv(root, cli.Streams{Out: out, Err: out}, "")
	root.AddCommand(NewCeremony(env), NewSetup(env))
	env.Prepare(root)

	return cli.Run(t.Context(), root, args)
}
