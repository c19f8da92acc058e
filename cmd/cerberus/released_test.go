package main

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"math/big"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/cerberus-host/cerberus/internal/fixtures"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// TestReleased opens the data that each release stored, with one script per release in
// testdata/released. A script runs in the unpacked archive from package fixtures, with the node's
// data directory renamed to node-1. It has the commands of [TestClusterScripts], and also:
//
//	keeps FILE [PATH…]     compare the last output with older JSON; see [cmdKeeps]
//	cells FILE             compare the last output with an older CSV table
//	scores FILE EXPECTED   compare a table's scores with the trained model's; see [cmdScores]
//	begins FILE PREFIX     check that a file starts with the bytes of another
//	served URL             wait for a server, and print its reply to a GET request
//	call URL NAME […]      print a scoring server's reply to a request; see [cmdCall]
//	probe URL [ERROR]      print its reply to a probe; see [cmdProbe]
//	redis FILE             start Redis with a copy of a dump; $REDIS is then its URL
//	sum TOTAL PATH…        check the sum of amounts in the last output
//	within EXACT PATH ERR  check a number of the last output against its stated error
//	[before:YYYY-MM-DD]    a condition for checks of data that the cluster expires on that day
//	[toolchain:VERSION]    a condition for checks of digests, which depend on the version of Go
//
// $NEXT_WEEK is a date in the future, for the end of a new study.
func TestReleased(t *testing.T) {
	slowtest.Heavy(t)
	versions, err := fixtures.Versions()
	if err != nil {
		t.Fatal(err)
	}
	var files []string
	for _, v := range versions {
		files = append(files, filepath.Join("testdata", "released", v+".txt"))
	}
	commands := clusterCommands()
	commands["keeps"], commands["cells"], commands["sum"] = cmdKeeps, cmdCells, cmdSum
	commands["replace"], commands["scores"] = cmdReplace, cmdScores
	commands["begins"] = cmdBegins
	commands["served"] = cmdServed
	commands["call"] = cmdCall
	commands["probe"] = cmdProbe
	commands["redis"] = cmdRedis
	commands["within"] = cmdWithin
	toolchain := toolchainEnv(t)
	hostname, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}

	testscript.Run(t, testscript.Params{
		Files:               files,
		RequireExplicitExec: true,
		Condition:           releasedCondition,
		Setup: func(e *testscript.Env) error {
			version := filepath.Base(e.WorkDir)[len("script-"):]
			if err := fixtures.Unpack(version, e.WorkDir); err != nil {
				return err
			}
			if err := os.Rename(filepath.Join(e.WorkDir, "node"),
				filepath.Join(e.WorkDir, "node-1")); err != nil {
				return err
			}
			e.Vars = append(e.Vars, toolchain...)
			e.Setenv("HOSTNAME", hostname)
			e.Setenv("NEXT_WEEK", time.Now().AddDate(0, 0, 7).Format(time.DateOnly))
			return clusterSetup(t, e)
		},
		Cmds: commands,
	})
}

func releasedCondition(name string) (bool, error) {
	// `go test` puts its own go command first in PATH, so that one builds the Brains.
	if version, ok := strings.CutPrefix(name, "toolchain:"); ok {
		return runtime.Version() == version, nil
	}

	day, ok := strings.CutPrefix(name, "before:")
	if !ok {
		return slowCondition(name)
	}
	end, err := time.Parse(time.DateOnly, day)
	return time.Now().Before(end), err
}

// cmdSum checks that the decimal amounts at the given paths of the last output add up to a total.
func cmdSum(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: sum TOTAL PATH…")
	}
	parse := func(text string) *big.Rat {
		amount, ok := new(big.Rat).SetString(text)
		if !ok {
			ts.Fatalf("invalid amount %q", text)
		}
		return amount
	}
	sum := new(big.Rat)
	for _, path := range args[1:] {
		sum.Add(sum, parse(fmt.Sprint(find(ts, path))))
	}
	if sum.Cmp(parse(args[0])) != 0 {
		ts.Fatalf("the sum is %s, want %s", sum.FloatString(6), args[0])
	}
}

// cmdWithin checks that the number at a path of the last output differs from an exact value by at
// most the number at another path.
func cmdWithin(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 3 {
		ts.Fatalf("usage: within EXACT PATH ERR")
	}

	parse := func(value any) float64 {
		number, err := strconv.ParseFloat(fmt.Sprint(value), 64)
		ts.Check(err)
		return number
	}
	exact := parse(args[0])
	got := parse(find(ts, args[1]))
	stated := parse(find(ts, args[2]))

	if math.Abs(got-exact) > stated {
		ts.Fatalf("%s is %v, want %v within the stated error of %v", args[1], got, exact, stated)
	}
}

// cmdCells checks that the last output has the rows of the CSV table in a file. The output may have
// more columns after the old ones.
func cmdCells(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: cells FILE")
	}
	read := func(file string) [][]string {
		rows, err := csv.NewReader(strings.NewReader(ts.ReadFile(file))).ReadAll()
		ts.Check(err)
		return rows
	}
	want, got := read(args[0]), read("stdout")
	if len(got) != len(want) {
		ts.Fatalf("got %d rows, want %d", len(got), len(want))
	}
	for i, row := range want {
		if len(got[i]) < len(row) || !slices.Equal(got[i][:len(row)], row) {
			ts.Fatalf("row %d is %q, want the prefix %q", i+1, got[i], row)
		}
	}
}

// cmdBegins checks that a file starts with the bytes of another.
func cmdBegins(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 2 {
		ts.Fatalf("usage: begins FILE PREFIX")
	}
	if !strings.HasPrefix(ts.ReadFile(args[0]), ts.ReadFile(args[1])) {
		ts.Fatalf("%s does not start with %s", args[0], args[1])
	}
}

// cmdScores checks that two tables have the same ids and scores. Each argument is FILE:COLUMN, or a
// file whose scores are in the column "default". The default tolerance suits probabilities.
func cmdScores(ts *testscript.TestScript, neg bool, args []string) {
	if len(args) == 2 {
		args = append(args, "0.002")
	}
	if neg || len(args) != 3 {
		ts.Fatalf("usage: scores FILE[:COLUMN] EXPECTED[:COLUMN] [TOLERANCE]")
	}
	tolerance, err := strconv.ParseFloat(args[2], 64)
	ts.Check(err)

	got, want := readScores(ts, args[0]), readScores(ts, args[1])
	if len(got) != len(want) {
		ts.Fatalf("got %d rows, want %d", len(got), len(want))
	}
	for i, row := range want {
		if got[i].id != row.id || math.Abs(got[i].score-row.score) > tolerance {
			ts.Fatalf("row %d is %v, want %v", i+1, got[i], row)
		}
	}
}

type scoredRow struct {
	id    string
	score float64
}

// readScores reads a column of a table in JSON Lines or CSV.
func readScores(ts *testscript.TestScript, source string) (rows []scoredRow) {
	file, column, ok := strings.Cut(source, ":")
	if !ok {
		column = "default"
	}
	add := func(id, cell string) {
		score, err := strconv.ParseFloat(cell, 64)
		ts.Check(err)
		rows = append(rows, scoredRow{id, score})
	}

	text := ts.ReadFile(file)
	if strings.HasPrefix(text, "{") {
		for line := range strings.Lines(text) {
			var row map[string]json.RawMessage
			ts.Check(json.Unmarshal([]byte(line), &row))
			add(strings.Trim(string(row["id"]), `"`), string(row[column]))
		}
		return rows
	}

	table, err := csv.NewReader(strings.NewReader(text)).ReadAll()
	ts.Check(err)
	for _, cells := range table[1:] {
		add(cells[slices.Index(table[0], "id")], cells[slices.Index(table[0], column)])
	}
	return rows
}

// cmdKeeps checks that the last output has every member of the JSON value in a file, with the same
// type. The remaining arguments refine the check:
//
//	PATH     the values at and below PATH must be equal; . selects all values
//	-PATH    the values at and below PATH may differ
//	?PATH    the members at and below PATH may differ or be absent
//	~LIMIT   numbers count as equal if they differ by at most LIMIT
//
// A path is a list of member names and array indices, separated by dots, in which * matches any one
// element. The length of an array is its member "length". If several paths match, the last applies.
func cmdKeeps(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 1 {
		ts.Fatalf("usage: keeps FILE [PATH…]")
	}
	want, got := leaves(ts, args[0]), leaves(ts, "stdout")
	rules := make(map[string]byte) // the first byte of the last argument that matches a path
	tolerance := 0.0
	for _, arg := range args[1:] {
		if limit, ok := strings.CutPrefix(arg, "~"); ok {
			var err error
			tolerance, err = strconv.ParseFloat(limit, 64)
			ts.Check(err)
			continue
		}

		matched := false
		for path := range want {
			if pathSelects(strings.TrimLeft(arg, "-?"), path) {
				rules[path], matched = arg[0], true
			}
		}
		if !matched {
			ts.Fatalf("%s matches nothing in %s", arg, args[0])
		}
	}
	for _, path := range slices.Sorted(maps.Keys(want)) {
		value, present := got[path]
		rule, selected := rules[path]
		switch {
		case rule == '?':
		case !present:
			ts.Fatalf("%s is missing", path)
		case fmt.Sprintf("%T", value) != fmt.Sprintf("%T", want[path]),
			selected && rule != '-' && !equalWithin(value, want[path], tolerance):
			ts.Fatalf("%s is %#v, want %#v", path, value, want[path])
		}
	}
}

// equalWithin compares two scalars of the same type. The tolerance applies to JSON numbers.
func equalWithin(a, b any, tolerance float64) bool {
	if x, ok := a.(float64); ok {
		return math.Abs(x-b.(float64)) <= tolerance
	}
	return a == b
}

// pathSelects reports whether path is at or below pattern.
func pathSelects(pattern, path string) bool {
	if pattern == "." {
		return true
	}
	prefix, names := strings.Split(pattern, "."), strings.Split(path, ".")
	return len(prefix) <= len(names) && slices.EqualFunc(prefix, names[:len(prefix)],
		func(p, name string) bool { return p == "*" || p == name })
}

// leaves flattens the first JSON value in a file to a map from paths to scalars. An object adds an
// entry of its own, so that an empty one is checked too.
func leaves(ts *testscript.TestScript, file string) map[string]any {
	var root any
	if err := json.NewDecoder(strings.NewReader(ts.ReadFile(file))).Decode(&root); err != nil {
		ts.Fatalf("%s: %v", file, err)
	}
	found := make(map[string]any)
	var walk func(prefix string, value any)
	walk = func(prefix string, value any) {
		path := strings.TrimSuffix(prefix, ".")
		switch v := value.(type) {
		case map[string]any:
			found[path] = struct{}{}
			for name, member := range v {
				walk(prefix+name+".", member)
			}
		case []any:
			found[prefix+"length"] = len(v)
			for i, element := range v {
				walk(prefix+strconv.Itoa(i)+".", element)
			}
		default:
			found[path] = v
		}
	}
	walk("", root)
	return found
}
