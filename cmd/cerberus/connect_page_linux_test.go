package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/plugins"
)

const connectPage = "docs/score/connect.md"

var printedTask = regexp.MustCompile(`task\W+([0-9a-f]{64})`)

// TestConnectPage follows the guide with curl, up to a proof that a stranger verifies.
func TestConnectPage(t *testing.T) {
	r := startConnectPage(t, quickStart(t))

	r.verifyBundleOf("curl")
	r.follow("Calling a node directly")
}

// TestConnectPageClients runs the examples that must be installed or compiled. The example in Java
// belongs to `make test-serve`.
func TestConnectPageClients(t *testing.T) {
	slowtest.Only(t)

	tools, err := filepath.Abs("../../bin/tools")
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", os.Getenv("PATH")+":"+tools)

	started := startConnectPage(t, strings.NewReplacer())
	started.follow("curl")

	for _, client := range []struct{ heading, program string }{
		{"grpcurl", "grpcurl"}, {"TypeScript", "npm"}, {"Go", "go"},
	} {
		t.Run(client.heading, func(t *testing.T) {
			needPrograms(t, client.program)

			r := *started
			r.t = t
			r.verifyBundleOf(client.heading)
		})
	}
}

// TestConnectPageExcerpts checks that the guide's excerpts are lines of the tested examples.
func TestConnectPageExcerpts(t *testing.T) {
	page := repositoryText(t, connectPage)

	for language, file := range map[string]string{
		"ts": "examples/typescript/src/main.ts", "go": "examples/go/main.go",
	} {
		_, rest, found := strings.Cut(page, "```"+language+"\n")
		if !found {
			t.Errorf("the page has no excerpt of %s", file)
		}

		source := repositoryText(t, file)
		excerpt, _, _ := strings.Cut(rest, "```")
		for line := range strings.Lines(excerpt) {
			if !strings.Contains(source, line) {
				t.Errorf("%s lacks the line %q", file, line)
			}
		}
	}
}

// quickStart returns edits that save `cerberus dev` most of its start. It then registers only the
// guide's Brain, and uses the setup of the other tests, which the server must be told to accept.
func quickStart(t *testing.T) *strings.Replacer {
	t.Helper()
	setup := developmentSetup(t)

	shipped, err := plugins.Shipped()
	if err != nil {
		t.Fatal(err)
	}
	i := slices.IndexFunc(shipped, func(b plugins.Brain) bool { return b.Name == "sentiment" })

	dir := t.TempDir()
	err = errors.Join(os.WriteFile(filepath.Join(dir, "sentiment.wasm"), shipped[i].Module, 0o600),
		os.WriteFile(filepath.Join(dir, "sentiment.model"), shipped[i].Model, 0o600))
	if err != nil {
		t.Fatal(err)
	}

	return strings.NewReplacer(
		"cerberus dev", fmt.Sprintf("cerberus dev --brains %q --setup-dir %q", dir, setup),
		"$ cerberus serve", "$ cerberus serve --allow-development-setup")
}

// startConnectPage starts the guide's node and server, in a directory that has the examples.
func startConnectPage(t *testing.T, edits *strings.Replacer) *pageReader {
	t.Helper()
	slowtest.Heavy(t)

	r := newPageReader(t, connectPage)
	r.page = edits.Replace(r.page)

	examples, err := filepath.Abs("../../examples")
	r.check(err)
	r.check(os.Symlink(examples, filepath.Join(r.dir, "examples")))

	r.follow("Start a node and a server")
	return r
}

// verifyBundleOf follows a client's section, and checks that a stranger accepts its bundle as the
// proof of the task that the client printed.
func (r *pageReader) verifyBundleOf(heading string) {
	r.t.Helper()
	for _, earlier := range []string{"answer.bundle", "stranger"} {
		r.check(os.RemoveAll(filepath.Join(r.dir, earlier)))
	}

	scored := printedTask.FindStringSubmatch(r.follow(heading))
	proven := printedTask.FindStringSubmatch(r.follow("Verify the bundle"))
	if scored == nil || proven == nil || scored[1] != proven[1] {
		r.t.Errorf("the result has %q, but its bundle has %q", scored, proven)
	}
}
