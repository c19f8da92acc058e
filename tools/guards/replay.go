package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
)

// An outcome completes the sentence "the test …".
type outcome string

const (
	passes   outcome = "passes"
	fails    outcome = "fails"
	skipped  outcome = "is skipped"
	crashes  outcome = "panics or times out"
	notBuilt outcome = "does not compile"
	notRun   outcome = "does not run"
)

// A replayer runs the tests of patches.
type replayer struct {
	root string
	// passed has the tests that are known to pass without a patch.
	passed map[target]bool
}

// assertionPattern matches a message of package testing.
var assertionPattern = regexp.MustCompile(`\w+\.go:\d+: .*`)

// replay checks one patch, and returns the first message of its failing test.
func (r *replayer) replay(ctx context.Context, file string) (string, error) {
	p, err := readPatch(r.root, file)
	if err != nil {
		return "", err
	}

	dir, err := os.MkdirTemp("", "guard")
	if err != nil {
		return "", err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	overlay, err := p.writeOverlay(ctx, r.root, dir)
	if err != nil {
		return "", err
	}

	if !r.passed[p.target] {
		if got, output := r.test(ctx, p.target, ""); got != passes {
			return "", fmt.Errorf("without the patch, %s %s:\n%s", p.test, got, output)
		}
		r.passed[p.target] = true
	}

	got, output := r.test(ctx, p.target, overlay)
	if got != fails {
		return "", fmt.Errorf("with the patch, %s %s, but an assertion must fail:\n%s", p.test, got,
			output)
	}

	return assertionPattern.FindString(output), nil
}

// test runs one test, with an overlay unless that is empty, and returns its outcome and output.
func (r *replayer) test(ctx context.Context, t target, overlay string) (outcome, string) {
	pattern := "^" + strings.ReplaceAll(regexp.QuoteMeta(t.test), "/", "$/^") + "$"
	command := exec.CommandContext(ctx, "go", "test", "-json", "-count=1", "-vet=off",
		"-tags="+t.tags, "-run="+pattern, t.pkg)
	command.Dir = r.root

	// Through the environment, the overlay also reaches the programs that a test builds.
	command.Env = append(command.Environ(), "CERBERUS_QUICK=")
	if overlay != "" {
		command.Env = append(command.Env, "GOFLAGS="+os.Getenv("GOFLAGS")+" '-overlay="+overlay+"'")
	}

	events, err := command.CombinedOutput()
	got, output := readEvents(events, t.test)
	if err != nil && (got == passes || got == notRun) {
		return notRun, output + err.Error()
	}
	return got, output
}

// crashPattern matches the runtime's last words. It does not match them in a test's own messages,
// which are indented.
var crashPattern = regexp.MustCompile(`(?m)^(panic|fatal error): `)

// readEvents finds the outcome of a test in the output of `go test -json`.
func readEvents(events []byte, test string) (outcome, string) {
	got := notRun
	var output strings.Builder
	for line := range bytes.Lines(events) {
		var event struct {
			Action string `json:"Action"`
			Test   string `json:"Test"`
			Output string `json:"Output"`
		}
		if json.Unmarshal(line, &event) != nil {
			output.Write(line)
			continue
		}
		output.WriteString(event.Output)

		switch {
		case event.Action == "build-fail":
			got = notBuilt
		case event.Test != test:
		case event.Action == "pass":
			got = passes
		case event.Action == "fail":
			got = fails
		case event.Action == "skip":
			got = skipped
		}
	}

	if crashPattern.MatchString(output.String()) {
		got = crashes
	}
	return got, output.String()
}
