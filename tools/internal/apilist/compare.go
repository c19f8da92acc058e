package apilist

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// ErrExcept is returned for a file of exceptions that cannot be read as one.
var ErrExcept = errors.New("apilist: bad exceptions")

// exceptFile is the one file of the folder api that lists no release.
const exceptFile = "except.txt"

// Lost returns the released lines that are not true of this API, in the order given.
func (a *API) Lost(released []string) []string {
	names := regexp.MustCompile(`[A-Za-z0-9_./-]+\.[A-Za-z0-9_]+`)
	var lost []string
	for _, line := range released {
		pkg, what, _ := strings.Cut(line, ", ")
		now := pkg + ", " + names.ReplaceAllStringFunc(what, func(name string) string {
			dots := name[:len(name)-len(strings.TrimLeft(name, "."))] // of a variadic parameter
			if to, ok := a.moved[name[len(dots):]]; ok {
				return dots + to
			}
			return name
		})
		if !a.lines[now] && !a.holds[now] {
			lost = append(lost, line)
		}
	}
	return lost
}

// Released returns the lines of all releases in a folder, each once; the file named skip
// is left out.
func Released(folder, skip string) ([]string, error) {
	names, err := filepath.Glob(filepath.Join(folder, "*.txt"))
	if err != nil {
		return nil, fmt.Errorf("apilist: %w", err)
	}
	var lines []string
	for _, name := range names {
		if base := filepath.Base(name); base == exceptFile || base == skip {
			continue
		}
		data, err := os.ReadFile(name)
		if err != nil {
			return nil, fmt.Errorf("apilist: %w", err)
		}
		for line := range strings.Lines(string(data)) {
			lines = append(lines, strings.TrimSuffix(line, "\n"))
		}
	}
	slices.Sort(lines)
	return slices.Compact(lines), nil
}

// Exceptions reads the lines that may be lost. A comment above a line, or above the lines
// before it, is its reason; an empty line ends what a reason covers.
func Exceptions(data []byte) ([]string, error) {
	var lines []string
	reason := false
	for scanner := bufio.NewScanner(bytes.NewReader(data)); scanner.Scan(); {
		switch line := scanner.Text(); {
		case line == "":
			reason = false
		case strings.HasPrefix(line, "#"):
			reason = reason || strings.Trim(line, "# ") != ""
		case !reason:
			return nil, fmt.Errorf("%w: no comment above %q says why", ErrExcept, line)
		default:
			lines = append(lines, line)
		}
	}
	return lines, nil
}
