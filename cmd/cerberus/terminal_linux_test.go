package main

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// openTerminal returns both ends of a new pseudo-terminal. The caller closes tty.
func openTerminal(t *testing.T) (screen, tty *os.File) {
	t.Helper()
	screen, err := os.OpenFile("/dev/ptmx", os.O_RDWR|syscall.O_NOCTTY, 0)
	if err != nil {
		t.Skipf("no pseudo-terminal: %v", err)
	}
	t.Cleanup(func() { _ = screen.Close() })
	if err := unix.IoctlSetPointerInt(int(screen.Fd()), unix.TIOCSPTLCK, 0); err != nil {
		t.Fatal(err)
	}
	n, err := unix.IoctlGetInt(int(screen.Fd()), unix.TIOCGPTN)
	if err != nil {
		t.Fatal(err)
	}
	tty, err = os.OpenFile("/dev/pts/"+strconv.Itoa(n), os.O_RDWR|syscall.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	return screen, tty
}

// onTerminal starts a program in a new session with a pseudo-terminal, as a shell starts a command
// that a person typed, and returns the screen.
func onTerminal(t *testing.T, home string, args ...string) (*exec.Cmd, io.Reader) {
	t.Helper()
	screen, tty := openTerminal(t)
	defer tty.Close()
	ctx, stop := context.WithCancel(t.Context())
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	cmd.Env = append(os.Environ(), "CERBERUS_HOME="+home, "NO_COLOR=1", "LC_ALL=C")
	cmd.Stdin, cmd.Stdout, cmd.Stderr = tty, tty, tty
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { stop(); _ = cmd.Wait() })
	return cmd, screen
}

// runTyped runs cerberus on a terminal, and returns the text that stays on the screen and the exit
// code.
func runTyped(t *testing.T, home string, args ...string) (string, int) {
	t.Helper()
	cmd, screen := onTerminal(t, home, append([]string{"cerberus"}, args...)...)
	out, _ := io.ReadAll(screen) // ends with EIO
	_ = cmd.Wait()
	text := strings.ReplaceAll(string(out), "\r\n", "\n")
	return regexp.MustCompile(`.*\r\x1b\[K`).ReplaceAllString(text, ""), cmd.ProcessState.ExitCode()
}

// awaitText reads a screen until it shows one of the texts, and returns that one.
func awaitText(t *testing.T, screen io.Reader, texts ...string) string {
	t.Helper()
	var seen strings.Builder
	for r := bufio.NewReader(screen); ; {
		b, err := r.ReadByte()
		if err != nil {
			t.Fatalf("none of %q in %q", texts, seen.String())
		}
		seen.WriteByte(b)
		for _, text := range texts {
			if strings.HasSuffix(seen.String(), text) {
				return text
			}
		}
	}
}

func TestWithoutANode(t *testing.T) {
	t.Parallel()
	const (
		node    = "http://127.0.0.1:1"
		failure = "cerberus: node unreachable"
		waiting = "wait for the node"
		notice  = "(waiting up to 1m0s"
	)
	t.Run("person", func(t *testing.T) {
		t.Parallel()
		text, code := runTyped(t, t.TempDir(), "ask", "mood", "yes", "--node", node)
		if code != exitUnreachable || strings.Count(text, "\n") != 1 ||
			!strings.Contains(text, "no node runs at "+node+"; start one with `cerberus dev`") {
			t.Errorf("exit code %d: %s", code, text)
		}
	})
	const ask = "cerberus ask mood yes --node " + node
	for name, c := range map[string]struct{ script, want string }{
		"wait":     {"exec " + ask + " --wait 1m", waiting},
		"script":   {ask + "; true", notice},
		"starting": {"exec " + ask, waiting},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			env := &cli.Env{Home: t.TempDir()}
			if name == "starting" {
				defer env.MarkStarting("127.0.0.1:1")()
			}
			_, screen := onTerminal(t, env.Home, "sh", "-c", c.script)
			if got := awaitText(t, screen, failure, waiting, notice); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

// expectTyped runs cerberus on a terminal, and compares its output with a regular expression.
func expectTyped(t *testing.T, home string, code int, pattern string, args ...string) string {
	t.Helper()
	text, got := runTyped(t, home, args...)
	if got != code || !regexp.MustCompile(pattern).MatchString(text) {
		t.Errorf("%q: exit code %d, want %d and %s:\n%s", args, got, code, pattern, text)
	}
	return text
}

func TestOnATerminal(t *testing.T) {
	home := t.TempDir()
	t.Setenv("CERBERUS_NODE", startDev(t, "CERBERUS_HOME="+home).URL)
	// The first question shows progress, which a notice must clear.
	expectTyped(t, home, 0, `^"main.go" is a file`, "ask", "mood", "main.go")
	expectTyped(t, home, 0, `^\w+ +confidence .*\n  computed on encrypted data; attestation: rerun\n$`,
		"ask", "mood", "yes")
	expectTyped(t, home, 0, `(?s)^no part .*  task [0-9a-f]{64}\n.*decrypt`, "ask", "mood",
		"yes", "-v")
	list := expectTyped(t, home, 0, `\n[0-9a-f]{12}  mood`, "tasks")
	id := strings.Split(list, "\n")[1][:8]
	expectTyped(t, home, 0, `"id": "`+id, "tasks", "show", strings.ToUpper(id))
	expectTyped(t, home, exitUsage, "no task's id begins with", "tasks", "show",
		strings.Repeat("0", 16))

	docs := t.TempDir()
	page := "# Bread\n\nKnead the dough for ten minutes.\n"
	if err := os.WriteFile(filepath.Join(docs, "bread.md"), []byte(page), 0o600); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "recipes.library")
	expectTyped(t, home, 0, "", "library", "build", docs, "--name", "recipes", "--out", file,
		"--encoder", "builtin")
	expectTyped(t, home, 0, "", "library", "publish", file)
	expectTyped(t, home, 0, `^name +description\n(?s:.*)\nrecipes +Library`, "brains")
	expectTyped(t, home, 0, `^  1  Bread \(bread.md\)\n     matched: .*dough`, "ask", "recipes",
		"knead the dough")

	checkWrittenAnswers(t, home)
	checkConfirmations(t, home)
}

// checkConfirmations runs the commands that admit a client, which tell a person what they did.
func checkConfirmations(t *testing.T, home string) {
	t.Helper()

	account := "0x" + strings.Repeat("1", 40)
	expectTyped(t, home, 0, "^granted the role author to "+account+"\n$",
		"role", "grant", account, "Author")
	expectTyped(t, home, 0, "^revoked the role author from "+account+"\n$",
		"role", "revoke", account, "author")
	expectTyped(t, t.TempDir(), exitRefused, "^cerberus: ", "role", "grant", account, "author")

	setup := "sha256:" + strings.Repeat("1", 64)
	expectTyped(t, t.TempDir(), 0, "^trusted setup "+setup+"\n", "setup", "trust", setup)
}

// checkWrittenAnswers has a model write answers from the library "recipes".
func checkWrittenAnswers(t *testing.T, home string) {
	t.Helper()
	var questions atomic.Int32
	model := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch body, _ := io.ReadAll(r.Body); {
		case r.URL.Path != "/api/show":
			questions.Add(1)
			_, _ = io.WriteString(w, `{"choices":[{"finish_reason":"length",`+
				`"message":{"content":"<think>[7]?</think>Knead [1], but"}}]}`)
		case strings.Contains(string(body), "renamed"):
			_, _ = io.WriteString(w, `{"remote_host":"https://models.example"}`)
		}
	}))
	defer model.Close()
	with := []string{"ask", "recipes", "knead the dough", "--answer-with", model.URL, "--model"}
	expectTyped(t, home, exitUsage, "^cerberus: .* runs on https://models.example",
		append(with, "renamed")...)
	if questions.Load() != 0 {
		t.Error("a forwarded model got the question")
	}
	expectTyped(t, home, 0, `^Knead \[1\], but\n\[cut off: .*\n\n  1  Bread`, append(with, "small")...)
	expectTyped(t, home, 0, `"text": "Knead \[1\], but",\s+"cut": true`,
		append(with, "small", "--json")...)
}

func TestDevLogsLittleOnATerminal(t *testing.T) {
	slowtest.Heavy(t)
	const log, ready = "level=INFO", "serving seals at"

	for flag, want := range map[string]string{"--verbose=false": ready, "--log-level=info": log} {
		_, screen := onTerminal(t, t.TempDir(), "cerberus", "dev", "--listen", "127.0.0.1:0",
			"--setup-dir=", "--brains", brains(t).dir, flag)

		got := awaitText(t, screen, log, ready)
		if got != want {
			t.Errorf("with %s, %q came before %q", flag, got, want)
		}
	}
}

func TestDevKeepsARedirectedLog(t *testing.T) {
	slowtest.Heavy(t)
	path := filepath.Join(t.TempDir(), "dev.log")

	const script = `exec cerberus dev --listen 127.0.0.1:0 --setup-dir= --brains "$0" 2>"$1"`
	_, screen := onTerminal(t, t.TempDir(), "sh", "-c", script, brains(t).dir, path)
	awaitText(t, screen, "node listens on")

	log, err := os.ReadFile(path)
	if err != nil || !strings.Contains(string(log), "level=INFO") {
		t.Errorf("the log has no line of the level INFO: %q, %v", log, err)
	}
}

// TestFirstContact follows the client's tutorial, with the shipped Brains and a setup that dev
// generates. The question is typed while the node still starts.
func TestFirstContact(t *testing.T) {
	slowtest.Only(t)
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	home, address := t.TempDir(), l.Addr().String()
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	t.Setenv("CERBERUS_NODE", "http://"+address)
	launch(t, []string{"CERBERUS_HOME=" + home}, "dev", "--listen", address)
	ask := []string{"ask", "sentiment", "a joy from start to end", "--wait=5m"}
	expectTyped(t, home, 0, `^positive .*\n(.*\n)?.*verified \(development setup\)\n$`, ask...)
	expectTyped(t, t.TempDir(), exitVerification, "--allow-development-setup", ask...)

	// A setup that is named, even this one, is not the node's own.
	other := startDevWith(t, filepath.Join(home, "cache", "development-setup"), "CERBERUS_HOME="+home)
	expectTyped(t, home, exitVerification, "--allow-development-setup", "ask", "mood", "yes",
		"--node", other.URL)
}
