package watch

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// desk is a watched directory whose Brain has the text of main.c as its version.
type desk struct {
	*Watcher

	t         *testing.T
	builds    int
	installed []string
	// duringBuild runs once, after the next build has read its source.
	duringBuild func()
}

func newDesk(t *testing.T) *desk {
	t.Helper()
	w, err := New(Config{Dir: filepath.Join(t.TempDir(), "brain"), Now: time.Now})
	d := &desk{Watcher: w, t: t}
	d.must(err)

	w.prepare = func(context.Context, Config) *version {
		d.builds++
		v := new(version)
		code, err := os.ReadFile(d.path("main.c"))
		v.report.Version = string(code)
		if err != nil || string(code) == "broken" {
			v.report.Problem = "does not compile"
		}

		if during := d.duringBuild; during != nil {
			d.duringBuild = nil
			during()
		}
		return v
	}
	w.install = func(_ context.Context, _ Config, v *version) error {
		if v.report.Version == "refused" {
			return errors.New("the name is taken")
		}
		d.installed = append(d.installed, v.report.Version)
		return nil
	}
	return d
}

func (d *desk) must(err error) {
	d.t.Helper()
	if err != nil {
		d.t.Fatal(err)
	}
}

func (d *desk) path(name string) string { return filepath.Join(d.cfg.Dir, name) }

func (d *desk) save(name, text string) {
	d.t.Helper()
	d.must(os.MkdirAll(filepath.Dir(d.path(name)), 0o700))
	d.must(os.WriteFile(d.path(name), []byte(text), 0o600))
}

// settle polls more often than any change needs, and returns the text of the reports.
func (d *desk) settle() (text string) {
	for range 5 {
		if r := d.poll(d.t.Context()); r != nil {
			text += r.Text()
		}
	}
	return text
}

func (d *desk) want(builds int, installed ...string) {
	d.t.Helper()
	d.settle()
	if d.builds != builds || !slices.Equal(d.installed, installed) {
		d.t.Errorf("%d builds installed %q; want %d and %q", d.builds, d.installed, builds, installed)
	}
}

func TestSeveralSavesMakeOneBuild(t *testing.T) {
	d := newDesk(t)
	for _, name := range []string{"main.c", "manifest.json", "src/more.c"} {
		d.save(name, "one")
		d.poll(t.Context())
	}
	d.want(1, "one")

	d.must(os.Remove(d.path("src/more.c")))
	d.want(2, "one", "one")
}

func TestSaveByRenameWithTheSameSizeAndTime(t *testing.T) {
	d := newDesk(t)
	d.save("main.c", "one")
	d.want(1, "one")

	old, err := os.Stat(d.path("main.c"))
	d.must(err)
	d.save("main.c.tmp", "two")
	d.must(os.Chtimes(d.path("main.c.tmp"), old.ModTime(), old.ModTime()))
	d.must(os.Rename(d.path("main.c.tmp"), d.path("main.c")))
	d.want(2, "one", "two")
}

func TestOtherFilesStartNoBuild(t *testing.T) {
	d := newDesk(t)
	d.save("main.c", "one")
	d.save("node/raft.db", "")
	data, err := os.Stat(d.path("node"))
	d.must(err)
	d.cfg.Skip = append(d.cfg.Skip, data)

	d.duringBuild = func() {
		d.save("rules_gen.h", "generated")
		d.save("Cargo.lock", "generated")
	}
	d.want(1, "one")

	for _, name := range []string{
		".main.c.swp", "main.c~", "#main.c#", ".#main.c", "4913", "main.c___jb_tmp___", ".git/index",
		"target/debug/brain", "brain.wasm", "dev.log", "node/raft.db",
	} {
		d.save(name, "other")
	}
	d.want(1, "one")

	d.must(os.Remove(d.path("rules_gen.h")))
	d.want(2, "one", "one")
}

func TestSaveDuringABuildDiscardsIt(t *testing.T) {
	d := newDesk(t)
	d.save("main.c", "one")
	d.duringBuild = func() { d.save("main.c", "second") }
	d.want(2, "second")
}

func TestFailuresKeepTheLastGoodVersion(t *testing.T) {
	d := newDesk(t)
	says := func(parts ...string) {
		t.Helper()
		text := d.settle()
		for _, part := range parts {
			if strings.Count(text, part) != 1 {
				t.Errorf("%q is not once in:\n%s", part, text)
			}
		}
	}

	d.save("main.c", "broken")
	says("does not compile", "waits for the next save")
	d.save("main.c", "first")
	says("first", "is live")
	d.save("main.c", "refused")
	says("the name is taken", "first", "keeps running")
	d.must(os.RemoveAll(d.cfg.Dir))
	says("first", "keeps running")
	d.save("main.c", "back")
	d.want(5, "first", "back")
}

func TestAnswersAreComparedByRequest(t *testing.T) {
	before := []answer{{"2", "a", "low"}, {"3", "b", "low"}}
	after := []answer{{"2", "inserted", "high"}, {"3", "a", "low"}, {"4", "b", "high"}}

	compared, changed := compare(before, after)
	if compared != 2 || !slices.Equal(changed, []Change{{"4", "low", "high"}}) {
		t.Errorf("of %d answers, %v changed", compared, changed)
	}
}

func TestBoundsAreRoundedUp(t *testing.T) {
	if got := roundUp(0.01201); got < 0.0129 || got > 0.0131 {
		t.Errorf("0.01201 is shown as %g", got)
	}
}
