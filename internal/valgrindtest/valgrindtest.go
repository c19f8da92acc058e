// Package valgrindtest tests that no branch and no memory address depends on a secret.
//
// Valgrind's memcheck follows undefined bits through a program, and reports when they decide a
// branch or form an address. A test marks its secrets as undefined with [Secret], and passes the
// code that uses them to [Checker.Check]. That sees only the instructions that ran, and not whether
// one of them, such as a division, takes a variable time.
//
// The tests run only on linux/amd64, and only if CERBERUS_VALGRIND names the program, as it does in
// `make test-constant-time`. The code under test must not start goroutines.
package valgrindtest

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"testing"
)

const (
	programVariable = "CERBERUS_VALGRIND"
	// logVariable tells the test inside Valgrind where its reports are written.
	logVariable = "CERBERUS_VALGRIND_LOG"
)

// A Checker runs code inside Valgrind.
type Checker struct {
	t          *testing.T
	log        string
	exceptions []Exception
}

// Run starts the current test again inside Valgrind, where it calls body. The test fails if
// Valgrind overlooks a deliberate leak, or if one of the exceptions is not needed.
func Run(t *testing.T, body func(*Checker), exceptions ...Exception) {
	t.Helper()
	if !running() {
		restart(t)
		return
	}

	c := &Checker{t: t, log: os.Getenv(logVariable), exceptions: slices.Clone(exceptions)}
	onLargeStack(func() {
		if err := clearMarks(); err != nil {
			t.Fatal(err)
		}

		c.checkItself()
		body(c)
	})

	for _, e := range c.exceptions {
		if !e.used {
			t.Errorf("nothing needs the exception for %s; remove it", e.Function)
		}
	}
}

// restart runs the current test in a new process inside Valgrind, and adopts its outcome.
func restart(t *testing.T) {
	t.Helper()
	program := os.Getenv(programVariable)
	switch {
	case os.Getenv(logVariable) != "":
		t.Fatalf("%s=%s did not start Valgrind", programVariable, program)
	case program == "" || runtime.GOOS != "linux" || runtime.GOARCH != "amd64":
		t.Skip("run `make test-constant-time` on linux/amd64")
	}

	log := filepath.Join(t.TempDir(), "valgrind.log")
	//nolint:gosec // The developer names the program.
	command := exec.CommandContext(t.Context(), program,
		"--quiet", "--log-file="+log, "--error-limit=no", "--max-stackframe=131072", "--vgdb=no",
		os.Args[0], "-test.v", "-test.run=^"+regexp.QuoteMeta(t.Name())+"$")

	// The garbage collector and signals would inspect stacks and registers that hold secrets.
	command.Env = append(os.Environ(), logVariable+"="+log, "VALGRIND_OPTS=",
		"GOGC=off", "GOMEMLIMIT=off", "GOMAXPROCS=1", "GODEBUG=asyncpreemptoff=1")

	output, err := command.CombinedOutput()
	if err != nil || !bytes.Contains(output, []byte("--- PASS: "+t.Name())) {
		t.Fatalf("the test did not pass inside %s (%v):\n%s", program, err, output)
	}
}

// Check fails the test if a branch or an address in f depends on a secret. Valgrind reports each
// place only once, so a leak fails only the first step that reaches it.
func (c *Checker) Check(step string, f func()) {
	c.t.Helper()
	for _, r := range c.watch(f) {
		i := slices.IndexFunc(c.exceptions, r.matches)
		if i < 0 {
			c.t.Errorf("%s: %s", step, r)
			continue
		}
		c.exceptions[i].used = true
	}
}

// watch returns the reports that Valgrind writes while f runs.
func (c *Checker) watch(f func()) []report {
	before := len(c.readLog())
	f()
	return parseReports(c.readLog()[before:])
}

func (c *Checker) readLog() string {
	data, err := os.ReadFile(c.log)
	if err != nil {
		c.t.Fatal(err)
	}
	return string(data)
}

// checkItself leaks a secret in both ways, and requires a report of each that no exception covers.
func (c *Checker) checkItself() {
	secret := make([]byte, 32)
	Secret(secret)

	leaks := map[string]func([]byte) bool{branch: leakByBranch, address: leakByIndex}
	for kind, leak := range leaks {
		reports := c.watch(func() { leak(secret) })
		noticed := slices.ContainsFunc(reports, func(r report) bool {
			return r.kind == kind && !slices.ContainsFunc(c.exceptions, r.matches)
		})
		if !noticed {
			c.t.Fatalf("Valgrind did not report that %s; its reports are %v", kind, reports)
		}
	}
}

//go:noinline
func leakByBranch(secret []byte) bool { return bytes.Equal(secret, make([]byte, len(secret))) }

//go:noinline
func leakByIndex(secret []byte) bool { return "0123456789abcdef"[secret[0]%16] == '0' }
