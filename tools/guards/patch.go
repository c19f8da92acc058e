package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
)

// A target is a test or a subtest, with the build tags that it needs.
type target struct{ pkg, test, tags string }

// A patch removes one guard.
type patch struct {
	target

	diff []byte
}

// patchPattern matches a description, the fields, a blank line and the diff.
var patchPattern = regexp.MustCompile(
	`\A.+\nPackage: (\./\S+)\nTest: (\S+)\n(?:Tags: (\S+)\n)?\n((?s:diff --git .+))\z`)

// readPatch parses a patch, and checks that its package declares its test.
func readPatch(root, file string) (*patch, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	match := patchPattern.FindStringSubmatch(string(text))
	if match == nil {
		return nil, errors.New(`want a line that names the guard, "Package: ./PATH", "Test: NAME", ` +
			`optionally "Tags: TAGS", a blank line, and the output of git diff`)
	}
	p := &patch{target{pkg: match[1], test: match[2], tags: match[3]}, []byte(match[4])}

	function, _, _ := strings.Cut(p.test, "/")
	testFiles, _ := filepath.Glob(filepath.Join(root, p.pkg, "*_test.go"))
	for _, name := range testFiles {
		source, err := os.ReadFile(name)
		if err != nil {
			return nil, err
		}
		if bytes.Contains(source, []byte("\nfunc "+function+"(")) {
			return p, nil
		}
	}
	return nil, fmt.Errorf("%s has no test %s", p.pkg, function)
}

// writeOverlay patches copies of the files in an empty directory, and returns the name of a file
// for the go command's flag -overlay.
func (p *patch) writeOverlay(ctx context.Context, root, dir string) (string, error) {
	root, err := filepath.Abs(root)
	if err != nil {
		return "", err
	}
	names, err := p.files(ctx, dir)
	if err != nil {
		return "", err
	}

	replace := make(map[string]string)
	for _, name := range names {
		original, patched := filepath.Join(root, name), filepath.Join(dir, name)
		if err := copyFile(patched, original); err != nil {
			return "", err
		}
		replace[original] = patched
	}
	if _, err := p.gitApply(ctx, dir); err != nil {
		return "", err
	}

	text, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	overlay := filepath.Join(dir, "overlay.json")
	return overlay, os.WriteFile(overlay, text, 0o600)
}

// files returns the names of the files that the patch changes.
func (p *patch) files(ctx context.Context, dir string) ([]string, error) {
	statistics, err := p.gitApply(ctx, dir, "--numstat")
	if err != nil {
		return nil, err
	}

	var names []string
	for line := range strings.Lines(statistics) {
		name := strings.TrimSpace(line[strings.LastIndexByte(line, '\t')+1:])
		if !filepath.IsLocal(name) || strings.HasSuffix(name, "_test.go") {
			return nil, fmt.Errorf("the patch changes %s, but may change only the product", name)
		}
		names = append(names, name)
	}
	return names, nil
}

func (p *patch) gitApply(ctx context.Context, dir string, flags ...string) (string, error) {
	command := exec.CommandContext(ctx, "git", append([]string{"apply"}, flags...)...)
	command.Dir = dir
	command.Stdin = bytes.NewReader(p.diff)
	// Inside a repository, git would take the paths as relative to its root.
	command.Env = append(os.Environ(), "GIT_DIR="+os.DevNull)

	var stderr bytes.Buffer
	command.Stderr = &stderr
	output, err := command.Output()
	if err != nil {
		return "", fmt.Errorf("the patch does not apply (%w); remove the guard again, and replace "+
			"the diff with that of `git diff -U2`:\n%s", err, &stderr)
	}
	return string(output), nil
}

func copyFile(to, from string) error {
	data, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(to), 0o700); err != nil {
		return err
	}
	return os.WriteFile(to, data, 0o600)
}
