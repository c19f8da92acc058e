package main

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/plugins"
)

const (
	connectPage = "docs/score/connect.md"

	// The addresses on that page, which the tests replace with free ones.
	pageNode   = "127.0.0.1:7411"
	pageServer = "127.0.0.1:7490"
)

var (
	loopbackAddress = regexp.MustCompile(`127\.0\.0\.1:\d+`)
	printedTask     = regexp.MustCompile(`task\W+([0-9a-f]{64})`)
)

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
		"cerberus serve", "cerberus serve --allow-development-setup")
}

// A pageReader runs the commands of the guide, as if in one terminal.
type pageReader struct {
	t    *testing.T
	page string
	dir  string
	env  []string
}

// startConnectPage starts the guide's node and server, in a directory that has the examples.
func startConnectPage(t *testing.T, edits *strings.Replacer) *pageReader {
	t.Helper()
	slowtest.Heavy(t)
	needPrograms(t, "bash", "curl", "jq", "openssl")

	r := &pageReader{t: t, page: repositoryText(t, connectPage), dir: t.TempDir()}
	r.env = append(os.Environ(), "CERBERUS_HOME="+t.TempDir())

	examples, err := filepath.Abs("../../examples")
	r.check(err)
	r.check(os.Symlink(examples, filepath.Join(r.dir, "examples")))

	for _, step := range r.steps("Start a node and a server") {
		step.command = edits.Replace(step.command)

		switch {
		case strings.HasPrefix(step.command, "cerberus dev"):
			node := r.start(step, pageNode)
			r.env = append(r.env, "CERBERUS_NODE=http://"+node)
		case strings.HasSuffix(step.command, "&"):
			r.start(step, pageServer)
		default:
			r.run(step)
		}
	}
	return r
}

func (r *pageReader) check(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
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

// A pageStep is a command, and the lines that the page shows below it.
type pageStep struct {
	command string
	shown   []string
}

// steps returns the commands below a heading. A block without prompts is one step.
func (r *pageReader) steps(heading string) []pageStep {
	r.t.Helper()
	_, section, _ := strings.Cut(r.page, "\n## "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n## ")
	section = strings.ReplaceAll(section, "\\\n", " ")

	var steps []pageStep
	for _, block := range codeBlock.FindAllStringSubmatch(section, -1) {
		language, code := block[1], strings.TrimSpace(block[2])
		if language == "sh" {
			steps = append(steps, pageStep{command: code})
			continue
		}

		for text := range strings.SplitSeq(strings.TrimPrefix(code, "$ "), "\n$ ") {
			lines := strings.Split(text, "\n")
			steps = append(steps, pageStep{command: lines[0], shown: lines[1:]})
		}
	}

	if len(steps) == 0 {
		r.t.Fatalf("the page has no commands below %q", heading)
	}
	return steps
}

// follow runs the commands below a heading, and returns their output.
func (r *pageReader) follow(heading string) string {
	r.t.Helper()
	var output strings.Builder
	for _, step := range r.steps(heading) {
		output.WriteString(r.run(step))
	}
	return output.String()
}

func (r *pageReader) shell(script string) *exec.Cmd {
	cmd := exec.CommandContext(r.t.Context(), "bash", "-euao", "pipefail", "-c", script)
	cmd.Dir = r.dir
	cmd.Env = r.env
	cmd.Stderr = r.t.Output()
	return cmd
}

// run runs a step, keeps the variables that it sets, and returns its output.
func (r *pageReader) run(step pageStep) string {
	r.t.Helper()
	output, err := r.shell(step.command + "\nenv -0 >page.env").Output()
	if err != nil {
		r.t.Fatalf("%s: %v\n%s", step.command, err, output)
	}
	r.expect(step, string(output))

	env, err := os.ReadFile(filepath.Join(r.dir, "page.env"))
	r.check(err)
	r.env = strings.Split(strings.TrimSuffix(string(env), "\x00"), "\x00")
	return string(output)
}

// start runs a server until the test ends. It returns the server's address, which replaces the
// given one in the rest of the page.
func (r *pageReader) start(step pageStep, documented string) string {
	r.t.Helper()
	cmd := r.shell("exec " + strings.TrimSuffix(step.command, "&") + " --listen 127.0.0.1:0")
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = stopWait

	stdout, err := cmd.StdoutPipe()
	r.check(err)
	r.check(cmd.Start())
	r.t.Cleanup(func() {
		_ = cmd.Wait() // It reports the end of the test's context.
	})

	ready, err := bufio.NewReader(stdout).ReadString('\n')
	address := loopbackAddress.FindString(ready)
	if address == "" {
		r.t.Fatalf("%s printed %q: %v", step.command, ready, err)
	}

	r.expect(step, strings.ReplaceAll(ready, address, documented))
	r.page = strings.ReplaceAll(r.page, documented, address)
	return address
}

// expect checks that an output has the lines that the page shows, in which "…" matches any text.
func (r *pageReader) expect(step pageStep, output string) {
	r.t.Helper()
	for _, line := range step.shown {
		pattern := strings.ReplaceAll(regexp.QuoteMeta(line), "…", ".*")
		if !regexp.MustCompile("(?m)^" + pattern + "$").MatchString(output) {
			r.t.Fatalf("%s did not print %q:\n%s", step.command, line, output)
		}
	}
}
