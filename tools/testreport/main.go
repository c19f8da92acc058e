// Command testreport reads the events of `go test -json` from standard input. It prints the output
// that `go test` prints without that flag, and then the slowest packages and tests, and those
// that failed, with their last messages. It exits with status 1 if a package has failed.
//
//	go test -json ./... | go run ./tools/testreport [-slowest N]
//
// With -heavy, it instead lists the tests that were skipped as heavy, for tools/run-listed.sh.
package main

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
)

const module = "github.com/cerberus-host/cerberus/"

// maxMessages is the number of messages that the summary repeats for a failed test.
const maxMessages = 3

// message matches the first line that t.Error or t.Log prints, and not the log of a test's node.
var message = regexp.MustCompile(`^\s+\S+\.go:\d+: `)

func main() {
	slowest := flag.Int("slowest", 30, "number of packages and of tests to list")
	heavy := flag.Bool("heavy", false, "list the tests that were skipped as heavy")
	allowNone := flag.Bool("allow-none", false, "with -heavy, accept a run that skipped no such test")
	flag.Parse()

	if *heavy {
		err := listHeavy(os.Stdin, os.Stdout)
		if *allowNone && errors.Is(err, errNoHeavy) {
			return
		}
		if err != nil {
			fmt.Fprintln(os.Stderr, "testreport:", err)
			os.Exit(1)
		}
		return
	}

	if !run(os.Stdin, os.Stdout, *slowest) {
		os.Exit(1)
	}
}

// A test identifies a test, or the whole package if name is empty.
type test struct{ pkg, name string }

func (t test) String() string {
	return strings.TrimSpace(strings.TrimPrefix(t.pkg, module) + " " + t.name)
}

// An event is a line of the input; see `go doc cmd/test2json`.
type event struct {
	Action  string  `json:"Action"`
	Package string  `json:"Package"`
	Test    string  `json:"Test"`
	Output  string  `json:"Output"`
	Elapsed float64 `json:"Elapsed"`
}

type report struct {
	out io.Writer
	// output has the lines of each package so far, and passed the tests whose lines are not printed.
	output  map[string][]event
	passed  map[test]bool
	seconds map[test]float64
	failed  []test
	// messages has the first line of each message of a failed test.
	messages map[test][]string
}

// run prints the report, and reports whether every package has finished without a failure.
func run(in io.Reader, out io.Writer, slowest int) bool {
	r := &report{
		out: out, output: make(map[string][]event), passed: make(map[test]bool),
		seconds: make(map[test]float64), messages: make(map[test][]string),
	}
	for lines := bufio.NewReader(in); ; {
		line, err := lines.ReadBytes('\n')
		var e event
		if json.Unmarshal(line, &e) == nil {
			r.add(e)
		} else {
			r.printf("%s", line) // a message of the go command
		}
		if err != nil {
			break
		}
	}
	for _, pkg := range slices.Sorted(maps.Keys(r.output)) { // The run was interrupted.
		r.add(event{Action: "fail", Package: pkg})
	}
	r.summarise(slowest)
	return len(r.failed) == 0
}

// printf ignores errors, since the exit status reports the outcome without the text.
func (r *report) printf(format string, args ...any) { _, _ = fmt.Fprintf(r.out, format, args...) }

func (r *report) add(e event) {
	t := test{e.Package, e.Test}
	switch e.Action {
	case "build-output":
		r.printf("%s", e.Output)
	case "output":
		r.output[t.pkg] = append(r.output[t.pkg], e)
	case "pass", "skip", "fail":
		if r.passed[t] = e.Action != "fail"; !r.passed[t] {
			r.failed = append(r.failed, t)
		}
		if r.seconds[t] += e.Elapsed; t.name == "" { // A package can run with several build tags.
			r.finish(t)
		}
	}
}

// finish prints the result line of a package that has passed. For any other it prints all output
// except that of passed tests, since a test that has panicked or timed out has no result.
func (r *report) finish(pkg test) {
	for _, e := range r.output[pkg.pkg] {
		show := e.Test == "" || !r.passed[test{e.Package, e.Test}]
		if r.passed[pkg] {
			show = e.Test == "" && strings.HasPrefix(e.Output, "ok  \t")
		}
		if show && !strings.HasPrefix(e.Output, "=== ") {
			r.printf("%s", e.Output)
		}
		if show && message.MatchString(e.Output) {
			t := test{e.Package, e.Test}
			r.messages[t] = append(r.messages[t], strings.TrimSpace(e.Output))
		}
	}
	delete(r.output, pkg.pkg)
}

// list prints the slowest of the tests or packages that are selected.
func (r *report) list(title string, most int, selected func(test) bool) {
	list := slices.DeleteFunc(slices.Collect(maps.Keys(r.seconds)), func(t test) bool {
		return !selected(t)
	})
	slices.SortFunc(list, func(a, b test) int {
		return cmp.Or(cmp.Compare(r.seconds[b], r.seconds[a]), cmp.Compare(a.String(), b.String()))
	})
	if list = list[:min(len(list), most)]; len(list) > 0 {
		r.printf("\n%s:\n", title)
	}
	for _, t := range list {
		r.printf("%8.1f s  %s\n", r.seconds[t], t)
	}
}

func (r *report) summarise(slowest int) {
	r.list("Slowest packages", slowest, func(t test) bool { return t.name == "" && r.seconds[t] > 0 })
	// The time of a test includes that of its subtests, unless they run in parallel.
	r.list("Slowest tests", slowest, func(t test) bool {
		return t.name != "" && r.seconds[t] > r.seconds[test{t.pkg, path.Dir(t.name)}]
	})
	if len(r.failed) > 0 {
		r.printf("\nFailed:\n")
	}
	for _, t := range r.failed {
		r.printf("  %s\n", t)

		messages := r.messages[t]
		for _, m := range messages[max(len(messages)-maxMessages, 0):] {
			r.printf("    %s\n", m)
		}
	}
}
