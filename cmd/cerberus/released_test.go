package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/cerberus-host/cerberus/internal/fixtures"
)

// TestReleased opens what users stored with released versions: for each of them there is a script
// in testdata/released. It runs in a copy of what package released has, with the data directory of
// the node as node-1, and has the commands of [TestClusterScripts].
func TestReleased(t *testing.T) {
	versions, err := fixtures.Versions()
	if err != nil {
		t.Fatal(err)
	}
	var files []string
	for _, v := range versions {
		files = append(files, filepath.Join("testdata", "released", v+".txt"))
	}
	commands := clusterCommands()
	commands["keeps"] = cmdKeeps
	testscript.Run(t, testscript.Params{
		Files:               files,
		RequireExplicitExec: true,
		Condition:           slowCondition,
		Setup: func(e *testscript.Env) error {
			version := filepath.Base(e.WorkDir)[len("script-"):]
			if err := fixtures.Unpack(version, e.WorkDir); err != nil {
				return err
			}
			if err := os.Rename(filepath.Join(e.WorkDir, "node"),
				filepath.Join(e.WorkDir, "node-1")); err != nil {
				return err
			}
			return clusterSetup(t, e)
		},
		Cmds: commands,
	})
}

// cmdKeeps compares the last output with an older one, in a file: it has every member of that
// one's JSON object, of the same type, and at the given paths the same value.
func cmdKeeps(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 1 {
		ts.Fatalf("usage: keeps FILE [PATH…]")
	}
	was, is := leaves(ts, args[0]), leaves(ts, "stdout")
	for _, path := range slices.Sorted(maps.Keys(was)) {
		now, ok := is[path]
		switch {
		case !ok:
			ts.Fatalf("%s is gone", path)
		case fmt.Sprintf("%T", now) != fmt.Sprintf("%T", was[path]):
			ts.Fatalf("%s was %v and is %v", path, was[path], now)
		}
	}
	for _, path := range args[1:] {
		before, ok := was[path]
		if !ok || is[path] != before {
			ts.Fatalf("%s was %v and is %v", path, before, is[path])
		}
	}
}

// leaves returns the values of a JSON object in a file, however deep, by their paths (a.b).
func leaves(ts *testscript.TestScript, file string) map[string]any {
	var object map[string]any
	if err := json.Unmarshal([]byte(ts.ReadFile(file)), &object); err != nil {
		ts.Fatalf("%s: %v", file, err)
	}
	found := make(map[string]any)
	var walk func(prefix string, object map[string]any)
	walk = func(prefix string, object map[string]any) {
		for name, value := range object {
			if inner, ok := value.(map[string]any); ok {
				walk(prefix+name+".", inner)
				continue
			}
			found[prefix+name] = value
		}
	}
	walk("", object)
	return found
}
