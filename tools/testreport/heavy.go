package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/internal/slowtest"
)

var errNoHeavy = errors.New("the last run skipped no heavy test: run `make test` first")

// listHeavy prints a line for each package in which slowtest.Heavy skipped a test, with the
// package's directory and a -run pattern.
//
// The pattern selects whole top-level tests, because a subtest may depend on its siblings. It also
// selects the examples, which TestMain can skip only without an event.
func listHeavy(in io.Reader, out io.Writer) error {
	events, err := io.ReadAll(in)
	if err != nil {
		return err
	}

	heavy := make(map[string][]string)
	for line := range strings.Lines(string(events)) {
		var e event
		if json.Unmarshal([]byte(line), &e) != nil || !strings.Contains(e.Output, slowtest.HeavyMessage) {
			continue
		}

		dir := "./" + strings.TrimPrefix(e.Package, module)
		name, _, _ := strings.Cut(e.Test, "/")
		if !slices.Contains(heavy[dir], name) {
			heavy[dir] = append(heavy[dir], name)
		}
	}
	if len(heavy) == 0 {
		return errNoHeavy
	}

	for _, dir := range slices.Sorted(maps.Keys(heavy)) {
		_, err := fmt.Fprintf(out, "%s ^(%s|Example.*)$\n", dir, strings.Join(heavy[dir], "|"))
		if err != nil {
			return err
		}
	}
	return nil
}
