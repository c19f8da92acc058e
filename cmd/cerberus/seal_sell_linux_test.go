package main

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"
)

// TestSelling runs testdata/selling against a vendor's node over TLS. It then continues as the
// buyer at a terminal.
func TestSelling(t *testing.T) {
	vendor := t.TempDir()
	node := launch(t, []string{"CERBERUS_HOME=" + vendor}, "node", "--vendor",
		"--listen", "127.0.0.1:0", "--data-dir", filepath.Join(t.TempDir(), "node"))
	if err := node.await(); err != nil {
		node.stop(t)
		t.Fatalf("start node: %v\n%s", err, node.log)
	}
	url := strings.Replace(node.URL, "http:", "https:", 1)
	wine, err := filepath.Abs("../internal/author/importer/testdata/trained/wine")
	if err != nil {
		t.Fatal(err)
	}
	t.Run("scripts", func(t *testing.T) {
		testscript.Run(t, testscript.Params{
			Dir: filepath.Join("testdata", "selling"), RequireExplicitExec: true,
			Setup: func(e *testscript.Env) error {
				e.Vars = append(e.Vars, "HOME="+e.WorkDir, "VENDOR="+vendor, "CERBERUS_NODE="+url, "WINE="+wine)
				return nil
			},
			Cmds: map[string]func(*testscript.TestScript, bool, []string){
				"exits": cmdExits, "value": cmdValue, "keep": cmdKeep,
			},
		})
	})
	run := func(home string, args ...string) string {
		out, err := exec.CommandContext(t.Context(), "cerberus",
			append(args, "--home", home, "--node", url)...).CombinedOutput()
		if err != nil {
			t.Fatalf("%v: %v\n%s", args, err, out)
		}
		return string(out)
	}
	testCronJob(t, url, vendor, wine+"/rows.csv", run)
	buyer := t.TempDir()
	run(vendor, "seal", "sell", "wine", strings.TrimSpace(run(buyer, "role", "whoami")), "3")
	for _, step := range []struct{ reply, left string }{{"n", "3 questions"}, {"y", "0 questions"}} {
		cmd, screen := onTerminal(t, buyer, "cerberus", "ask", "wine", "@"+wine+"/rows.csv", "--row=1-5",
			"--max-price=1", "--node", url)
		awaitText(t, screen, "Ask the first 3? [y/N] ")
		if _, err := screen.(*os.File).WriteString(step.reply + "\n"); err != nil {
			t.Fatal(err)
		}
		_, _ = io.Copy(io.Discard, screen) // ends with EIO
		_ = cmd.Wait()
		if code, show := cmd.ProcessState.ExitCode(), run(buyer, "seal", "show", "wine"); code != 3 ||
			!strings.Contains(show, step.left+" left") {
			t.Errorf("after %q: exit code %d, want 3 and %s left:\n%s", step.reply, code, step.left, show)
		}
	}
}
