package watch

import (
	"context"
	"fmt"
	"io/fs"
	"path/filepath"
	"time"

	"github.com/cerberus-host/cerberus/client"
)

// pollInterval is also the time for which a directory must be quiet before it is built.
const pollInterval = 250 * time.Millisecond

// Config says what to watch, and where to install it.
type Config struct {
	// Dir is the Brain's directory. Scratch receives the output of builds, including secret models.
	Dir, Scratch string
	// Skip has files and directories that change without being sources, such as the node's data.
	Skip []fs.FileInfo
	// Client may register and publish at the node, and has the store in Home. Its pin of the Brain
	// follows each new version.
	Client *client.Client
	Home   string
	// Compiler is the command line of a process that compiles a module, or nil.
	Compiler []string
	// Now is the clock that times the attempts.
	Now func() time.Time
}

// A Watcher installs the versions of one directory.
type Watcher struct {
	cfg Config

	// seen is the result of the last poll, and built has the sources of the last report. Both are nil
	// at first.
	seen, built sources
	// live is the version that the node runs, or nil.
	live *version

	// prepare and install are the two halves of an attempt. Tests replace them.
	prepare func(context.Context, Config) *version
	install func(context.Context, Config, *version) error
}

// New returns a watcher that has built nothing yet.
func New(cfg Config) (_ *Watcher, err error) {
	// An absolute path finds the working directory again after it was deleted and restored.
	if cfg.Dir, err = filepath.Abs(cfg.Dir); err != nil {
		return nil, fmt.Errorf("find the Brain's directory: %w", err)
	}
	if cfg.Scratch, err = filepath.Abs(cfg.Scratch); err != nil {
		return nil, fmt.Errorf("find the temporary directory: %w", err)
	}
	return &Watcher{cfg: cfg, prepare: prepare, install: install}, nil
}

// Run passes the report of each attempt to show, until ctx ends or show fails.
func (w *Watcher) Run(ctx context.Context, show func(*Report) error) error {
	for {
		if report := w.poll(ctx); report != nil {
			if err := show(report); err != nil {
				return err
			}
		}

		select {
		case <-ctx.Done():
			return nil
		case <-time.After(pollInterval):
		}
	}
}

// poll looks at the directory once, and tries its sources if they are new and quiet. It returns nil
// if there is nothing to report.
func (w *Watcher) poll(ctx context.Context) *Report {
	before := scan(w.cfg.Dir, w.cfg.Skip)
	quiet := w.seen != nil && before.equal(w.seen)
	w.seen = before
	if !quiet || w.built != nil && before.equal(w.built) {
		return nil
	}

	began := w.cfg.Now()
	v := w.prepare(ctx, w.cfg)

	// A build that overlaps a save may have read a mixture of old and new files.
	w.seen = scan(w.cfg.Dir, w.cfg.Skip)
	if !w.seen.withoutGenerated().equal(before.withoutGenerated()) {
		return nil
	}
	w.built = w.seen

	if v.report.Problem == "" {
		if err := w.replace(ctx, v); err != nil {
			v.report.Problem = err.Error()
		}
	}
	if ctx.Err() != nil {
		return nil
	}

	v.report.Milliseconds = w.cfg.Now().Sub(began).Milliseconds()
	return w.conclude(v)
}

// replace installs a version. A seal and a public Brain cannot share a name, so if the author has
// made one into the other, the live version must go first.
func (w *Watcher) replace(ctx context.Context, v *version) error {
	if old := w.live; old != nil && old.report.Name == v.report.Name &&
		old.report.Sealed != v.report.Sealed {
		if err := withdraw(ctx, w.cfg, old.report.Brain); err != nil {
			return err
		}
		w.live = nil
	}
	return w.install(ctx, w.cfg, v)
}

// conclude completes the report of a version, and remembers the version if the node now runs it.
func (w *Watcher) conclude(v *version) *Report {
	r := &v.report
	if w.live != nil {
		r.Previous = &w.live.report.Brain
		r.Compared, r.Changed = compare(w.live.answers, v.answers)
	}

	r.Live = r.Problem == ""
	if r.Live {
		// The copy keeps no chain of earlier versions in memory.
		w.live = &version{report: Report{Brain: r.Brain}, answers: v.answers}
	}
	return r
}
