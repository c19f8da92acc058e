package hostile_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/test/hostile"
	"github.com/cerberus-host/cerberus/test/hostile/trial"
)

const (
	// deadline is how long a hostile guest may run.
	deadline = 100 * time.Millisecond
	// lateMax and beatMax are for a busy machine; what is promised, 100 ms, shows in the
	// test's log on a quiet one.
	lateMax = time.Second
	beatMax = time.Second
	// memoryMax is what the process may grow by: what a guest may have, and as much as a busy
	// test beside it may need.
	memoryMax = abi.MemoryPagesMax<<16 + 128<<20
)

// TestMain restores the runtime's default for the garbage collector, which `make test` changes,
// because the limits on resident memory include garbage.
func TestMain(m *testing.M) {
	debug.SetGCPercent(100)
	m.Run()
}

func newTrial(tb testing.TB, c runtime.Config) *trial.Trial {
	tb.Helper()
	tr, err := trial.New(tb.Context(), trial.Config{Sandbox: c, Now: time.Now})
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() {
		if err := tr.Close(context.Background()); err != nil {
			tb.Error(err)
		}
	})
	return tr
}

// caseName is how a case is called below its test.
func caseName(c hostile.Case) string {
	return fmt.Sprintf("%02d/%s", c.Group, strings.ReplaceAll(c.Name, "/", "-"))
}

// TestHostile runs every case against the whole sandbox: each ends as it must, soon, and the
// process goes on meanwhile.
func TestHostile(t *testing.T) {
	slowtest.Heavy(t)
	tr := newTrial(t, runtime.Config{RunTimeout: deadline})
	for _, c := range hostile.Cases() {
		if c.Large && !all() {
			continue
		}
		t.Run(caseName(c), func(t *testing.T) {
			r := tr.Run(t.Context(), c)
			if r.Err != nil {
				t.Error(r.Err)
			}
			if slowtest.Late(r.Late, lateMax) {
				t.Errorf("it ended %v after its deadline", r.Late)
			}
			if worst := r.Beats.Worst(); slowtest.Late(worst, beatMax) {
				t.Errorf("a heartbeat waited %v", worst)
			}
			if r.MemoryBytes > memoryMax {
				t.Errorf("the process grew by %d bytes", r.MemoryBytes)
			}
			t.Logf("%s: %d files, load %v, run %v, late %v, heartbeat %v, %d KB more: %.150s",
				r.Ended, r.Files, r.Load, r.Took, r.Late, r.Beats.Worst(), r.MemoryBytes>>10, r.Text)
		})
	}
}

// TestCasesAreNamedOnce: tables and other tests find a case by its name.
func TestCasesAreNamedOnce(t *testing.T) {
	seen := map[string]bool{}
	for _, c := range hostile.Cases() {
		if seen[c.Name] || c.Name == "" || c.Does == "" {
			t.Errorf("the name %q is there twice, or empty", c.Name)
		}
		seen[c.Name] = true
		if (c.Module == nil) == (c.Sweep == nil) {
			t.Errorf("%s: a case is one module or a family of files", c.Name)
		}
	}
}

// TestEveryGroupIsPlayed: by a case, or by the test that it names.
func TestEveryGroupIsPlayed(t *testing.T) {
	played := map[int]bool{}
	for _, c := range hostile.Cases() {
		played[c.Group] = true
	}
	sources := ""
	for _, pattern := range []string{
		"*_test.go", "../../host/admit/meter/*_test.go", "../../host/runtime/*_test.go",
	} {
		files, err := filepath.Glob(pattern)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range files {
			source, err := os.ReadFile(name)
			if err != nil {
				t.Fatal(err)
			}
			sources += string(source)
		}
	}
	for _, g := range hostile.Groups() {
		test, _, _ := strings.Cut(g.Test, " ")
		if played[g.Number] == (test != "") {
			t.Errorf("group %d has cases: %t, and names the test %q", g.Number, played[g.Number], test)
		}
		if test != "" && !strings.Contains(sources, "func "+test+"(t *testing.T)") {
			t.Errorf("group %d: there is no test %s", g.Number, test)
		}
	}
	if n := len(hostile.Groups()); n != 41 {
		t.Errorf("%d groups", n)
	}
}

// TestCasesAreRepeatable: a case is the same file each time, so that what it found can be
// found again.
func TestCasesAreRepeatable(t *testing.T) {
	for _, c := range hostile.Cases() {
		if c.Module != nil && !bytes.Equal(c.Module(), c.Module()) {
			t.Errorf("%s: two files of one case differ", c.Name)
		}
	}
}

// TestTrialSeesWhatIsWrong: a trial that could not fail would show nothing.
func TestTrialSeesWhatIsWrong(t *testing.T) {
	tr := newTrial(t, runtime.Config{RunTimeout: deadline})
	for _, c := range hostile.Cases() {
		if c.Name != "unreachable in encode" && c.Name != "table of 2^27" && c.Name != "no output" {
			continue
		}
		right := c.Want
		c.Want = hostile.Harmless
		if r := tr.Run(t.Context(), c); !errors.Is(r.Err, trial.ErrUnexpected) || r.Ended != right {
			t.Errorf("%s: %s, error %v", c.Name, r.Ended, r.Err)
		}
		c.Want, c.Says = right, "what no error says"
		if r := tr.Run(t.Context(), c); !errors.Is(r.Err, trial.ErrUnexpected) {
			t.Errorf("%s: error %v", c.Name, r.Err)
		}
	}
}
