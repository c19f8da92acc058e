// Command upgrade tries what operators do when a new version comes: it starts a cluster of the
// released program, replaces it node by node while clients of both versions ask, goes back, and
// opens what the released program stored. `make test-upgrade` calls it.
//
// Nodes and clients are processes of their own, on ports of the loopback interface.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"github.com/cerberus-host/cerberus/internal/oldbuild"
)

// release is the commit of the released program that today's has to work with.
const release = oldbuild.Release

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, os.Args[1:])
	stop()
	if err != nil {
		fmt.Fprintf(os.Stderr, "upgrade: %v\n", err)
		os.Exit(1)
	}
}

// trial is one run of the program: what its steps hand on.
type trial struct {
	// folder is for the run alone, and removed at its end.
	folder string
	// old is the released program, today is that of the working tree, and next knows one more level:
	// it stands for the one that comes after.
	old, today, next string
	cluster          *cluster
	crowd            *crowd
}

// step is a part of the trial that says what it did.
type step struct {
	title string
	run   func(t *trial, ctx context.Context) error
}

func steps() []step {
	return []step{
		{"build the programs", (*trial).build},
		{"three nodes of " + release, (*trial).begin},
		{"every node becomes today's, and old again, while clients ask", (*trial).thereAndBack},
		{"every node becomes today's, and the level is raised", (*trial).raise},
		{"every node becomes the next program, and the level is raised again", (*trial).raiseNext},
		{"what " + release + " stored, and its client", (*trial).stored},
	}
}

func run(ctx context.Context, args []string) (err error) {
	flags := flag.NewFlagSet("upgrade", flag.ContinueOnError)
	count := flags.Int("steps", len(steps()), "how many steps to run")
	programs := flags.String("programs", filepath.Join("bin", "upgrade"),
		"folder for the programs; the released one is built only if it is not there")
	if err := flags.Parse(args); err != nil {
		return fmt.Errorf("read flags: %w", err)
	}
	if *count < 1 || *count > len(steps()) {
		return fmt.Errorf("there are steps 1 to %d, not %d", len(steps()), *count)
	}
	if !oldbuild.Known(ctx, ".", release) {
		fmt.Printf("upgrade: skipped: this clone has no commit %s, whose program it needs. "+
			"Get it with: git fetch --unshallow\n", release)
		return nil
	}
	t, err := newTrial(*programs)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, t.end(err != nil)) }()
	for i, s := range steps()[:*count] {
		start := time.Now()
		fmt.Printf("%d. %s\n", i+1, s.title)
		if err := s.run(t, ctx); err != nil {
			return fmt.Errorf("step %d: %w", i+1, err)
		}
		fmt.Printf("   done in %.1f s\n", time.Since(start).Seconds())
	}
	return nil
}

func newTrial(programs string) (*trial, error) {
	programs, err := filepath.Abs(programs)
	if err != nil {
		return nil, fmt.Errorf("find the programs: %w", err)
	}
	folder, err := os.MkdirTemp("", "cerberus-upgrade-")
	if err != nil {
		return nil, fmt.Errorf("make a folder: %w", err)
	}
	return &trial{
		folder: folder,
		old:    filepath.Join(programs, "cerberus-"+release),
		today:  filepath.Join(programs, "cerberus-today"),
		next:   filepath.Join(programs, "cerberus-next"),
	}, nil
}

// end stops what runs and removes the folder. After a failure it prints the ends of the nodes'
// logs first.
func (t *trial) end(failed bool) error {
	var errs []error
	if t.crowd != nil {
		t.crowd.stop()
	}
	if t.cluster != nil {
		errs = append(errs, t.cluster.stop())
		if failed {
			t.cluster.printLogs()
		}
	}
	return errors.Join(append(errs, os.RemoveAll(t.folder))...)
}
