package main

import (
	"bufio"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
)

// The default addresses, which a pageReader replaces with free ones.
const (
	pageNode   = "127.0.0.1:7411"
	pageServer = "127.0.0.1:7490"
)

var (
	loopbackAddress = regexp.MustCompile(`127\.0\.0\.1:\d+`)
	// erasedText matches what a terminal no longer shows, and its colours.
	erasedText = regexp.MustCompile(`.*\r\x1b\[K|\x1b\[[0-9;]*m`)
)

// A pageReader runs the commands of a page of the manual, as if in one terminal.
type pageReader struct {
	t    *testing.T
	page string
	dir  string
	env  []string

	// dev is the development node that the page has started, if any.
	dev *pageProcess
}

// newPageReader returns a reader with an empty directory and a new home.
func newPageReader(t *testing.T, page string) *pageReader {
	t.Helper()
	needPrograms(t, "bash", "curl", "jq", "openssl")

	r := &pageReader{t: t, page: repositoryText(t, page), dir: t.TempDir()}
	r.env = append(os.Environ(), "CERBERUS_HOME="+t.TempDir())
	return r
}

func (r *pageReader) check(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

// A pageStep is a command, and the lines that the page shows below it.
type pageStep struct {
	command string
	shown   []string
}

// steps returns the commands below a heading, or above the first one if the heading is empty. A
// block without prompts is one step.
func (r *pageReader) steps(heading string) []pageStep {
	r.t.Helper()
	_, section, _ := strings.Cut("\n## \n"+r.page, "\n## "+heading+"\n")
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
			command, _, _ := strings.Cut(lines[0], "  #")
			steps = append(steps, pageStep{command: command, shown: lines[1:]})
		}
	}

	if len(steps) == 0 {
		r.t.Fatalf("the page has no commands below %q", heading)
	}
	return steps
}

// follow runs the commands below some headings, and returns their output.
func (r *pageReader) follow(headings ...string) string {
	r.t.Helper()
	var output strings.Builder
	for _, heading := range headings {
		// A server's address replaces the documented one in the steps after it.
		for i := range r.steps(heading) {
			output.WriteString(r.take(r.steps(heading)[i]))
		}
	}
	return output.String()
}

// take runs a step and returns its output, or starts the server that it names.
func (r *pageReader) take(step pageStep) string {
	r.t.Helper()
	switch {
	case strings.HasPrefix(step.command, "cerberus dev"):
		r.dev = r.start(step, pageNode)
		r.env = append(r.env, "CERBERUS_NODE=http://"+r.dev.address)
	case strings.HasSuffix(step.command, "&"):
		r.start(step, pageServer)
	default:
		return r.run(step)
	}
	return ""
}

func (r *pageReader) shell(script string) *exec.Cmd {
	cmd := exec.CommandContext(r.t.Context(), "bash", "-euao", "pipefail", "-c", script)
	cmd.Dir = r.dir
	cmd.Env = r.env
	return cmd
}

// run runs a step on a terminal, keeps the variables that it sets, and returns its output.
func (r *pageReader) run(step pageStep) string {
	r.t.Helper()
	screen, tty := openTerminal(r.t)

	cmd := r.shell(step.command + "\nenv -0 >page.env")
	cmd.Stdout, cmd.Stderr = tty, tty
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	r.check(cmd.Start())
	r.check(tty.Close())

	if strings.Contains(step.command, "&\n") {
		r.t.Cleanup(func() {
			_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // The page may have stopped its jobs.
		})
	}

	printed, _ := io.ReadAll(screen) // It ends with EIO.
	output := erasedText.ReplaceAllString(strings.ReplaceAll(string(printed), "\r\n", "\n"), "")
	err := cmd.Wait()
	if err != nil {
		r.t.Fatalf("%s: %v\n%s", step.command, err, output)
	}
	r.expect(step, output)

	env, err := os.ReadFile(filepath.Join(r.dir, "page.env"))
	r.check(err)
	r.env = strings.Split(strings.TrimSuffix(string(env), "\x00"), "\x00")
	return output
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

// A pageProcess is a server that runs until the test ends.
type pageProcess struct {
	address string
	stdout  *bufio.Reader
}

// start runs a server at a free address, which replaces the documented one in the page.
func (r *pageReader) start(step pageStep, documented string) *pageProcess {
	r.t.Helper()
	cmd := r.shell("exec " + strings.TrimSuffix(step.command, "&") + " --listen 127.0.0.1:0")
	cmd.Stderr = r.t.Output()
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = stopWait

	stdout, err := cmd.StdoutPipe()
	r.check(err)
	r.check(cmd.Start())
	r.t.Cleanup(func() {
		_ = cmd.Wait() // It reports the end of the test's context.
	})

	p := &pageProcess{stdout: bufio.NewReader(stdout)}
	output, err := p.stdout.ReadString('\n')
	p.address = loopbackAddress.FindString(output)
	if p.address == "" {
		r.t.Fatalf("%s printed %q: %v", step.command, output, err)
	}

	output = strings.ReplaceAll(output, p.address, documented)
	if strings.HasPrefix(step.command, "cerberus dev") && len(step.shown) > 0 {
		output += r.awaitBuild(p)
	}
	r.expect(step, output)

	r.page = strings.ReplaceAll(r.page, documented, p.address)
	return p
}

// awaitBuild returns the output of a development node up to the steps of its next build.
func (r *pageReader) awaitBuild(p *pageProcess) string {
	r.t.Helper()
	var output strings.Builder
	for {
		line, err := p.stdout.ReadString('\n')
		output.WriteString(line)

		if err != nil || strings.HasPrefix(line, "  cause") {
			r.t.Fatalf("the Brain was not built: %v\n%s", err, output.String())
		}
		if strings.HasPrefix(line, "  steps") {
			return output.String()
		}
	}
}
