// Command upgrade tests upgrades from releases to the working tree. It starts a cluster of the
// released binary, upgrades it, raises the cluster level, and opens the data that the release
// stored. A cluster of the latest release is upgraded node by node while clients of both versions
// send questions, and is rolled back. One of an earlier release is stopped as a whole.
// `make test-upgrade` runs it.
//
// Usage:
//
//	go run ./test/upgrade [-from COMMIT] [-steps N] [-programs DIR]
//
// Nodes and clients are separate processes on loopback ports.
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

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/oldbuild"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, os.Args[1:])
	stop()
	if err != nil {
		fmt.Fprintf(os.Stderr, "upgrade: %v\n", err)
		os.Exit(1)
	}
}

// trial is the state that the steps share while they test the upgrade from one release.
type trial struct {
	from release
	// dir is a temporary directory, which is removed when the trial ends.
	dir string
	// old is the released binary and current that of the working tree. next supports one more
	// cluster level, and stands in for a future release.
	old, current, next string
	// built records the binaries of the working tree that are up to date. All trials share it.
	built    map[string]bool
	cluster  *cluster
	workload *workload
	// kept is the version of the Brain that stays in service beside the active one.
	kept abi.Digest
}

// step is one stage of a trial. It depends on the steps before it.
type step struct {
	title string
	run   func(t *trial, ctx context.Context) error
}

// stepsFrom returns the steps of the upgrade from a release.
func stepsFrom(r release) []step {
	if !r.rolls() {
		return []step{
			{"build the binaries", (*trial).build},
			{"start three nodes of the release", (*trial).begin},
			{"stop all nodes, replace the program and raise the level", (*trial).replaceAll},
			{"open the release's stored data", (*trial).openStored},
		}
	}

	return []step{
		{"build the binaries", (*trial).build},
		{"start three nodes of the release", (*trial).begin},
		{"upgrade every node and roll it back, under load", (*trial).upgradeAndRollBack},
		{"upgrade every node and raise the level, if there is a higher one", (*trial).raise},
		{"update a Brain and keep its previous version", (*trial).keepVersion},
		{"upgrade every node to the next binary and raise the level", (*trial).raiseNext},
		{"open the release's stored data, and prove a result to its client", (*trial).stored},
	}
}

func run(ctx context.Context, args []string) error {
	flags := flag.NewFlagSet("upgrade", flag.ContinueOnError)
	from := flags.String("from", "", "`commit` of the release to upgrade from, latest or all "+
		"(default: the oldest, 0.7.0 and the latest)")
	count := flags.Int("steps", 0, "number of steps to run (default: all)")
	binaries := flags.String("programs", filepath.Join("bin", "upgrade"),
		"`directory` for the binaries; released ones are cached there")
	if err := flags.Parse(args); err != nil {
		return fmt.Errorf("parse flags: %w", err)
	}
	if *count < 0 {
		return fmt.Errorf("-steps must not be negative, but is %d", *count)
	}
	selected, err := selectReleases(*from)
	if err != nil {
		return err
	}
	built := make(map[string]bool)
	for _, r := range selected {
		if !oldbuild.Known(ctx, ".", r.commit) {
			fmt.Printf("upgrade from %s: skipped: this clone lacks the commit. "+
				"Get it with: git fetch --unshallow\n", r.commit)
			continue
		}
		fmt.Printf("upgrade from %s\n", r.commit)
		t, err := newTrial(r, *binaries, built)
		if err != nil {
			return err
		}
		list := stepsFrom(r)
		if *count > 0 {
			list = list[:min(*count, len(list))]
		}
		if err := t.run(ctx, list); err != nil {
			return fmt.Errorf("from %s: %w", r.commit, err)
		}
	}
	return nil
}

func newTrial(from release, binaries string, built map[string]bool) (*trial, error) {
	binaries, err := filepath.Abs(binaries)
	if err != nil {
		return nil, fmt.Errorf("resolve the directory of the binaries: %w", err)
	}
	dir, err := os.MkdirTemp("", "cerberus-upgrade-")
	if err != nil {
		return nil, fmt.Errorf("create a temporary directory: %w", err)
	}
	return &trial{
		from: from, dir: dir, built: built,
		old:     filepath.Join(binaries, "cerberus-"+from.commit),
		current: filepath.Join(binaries, "cerberus-current"),
		next:    filepath.Join(binaries, "cerberus-next"),
	}, nil
}

// run runs the steps until one fails, and cleans up.
func (t *trial) run(ctx context.Context, list []step) (err error) {
	defer func() { err = errors.Join(err, t.end(err != nil)) }()
	for i, s := range list {
		start := time.Now()
		fmt.Printf("%d. %s\n", i+1, s.title)
		if err := s.run(t, ctx); err != nil {
			return fmt.Errorf("step %d: %w", i+1, err)
		}
		fmt.Printf("   done in %.1f s\n", time.Since(start).Seconds())
	}
	return nil
}

// end stops all processes and removes the temporary directory. After a failure it first prints the
// tail of each node's log.
func (t *trial) end(failed bool) error {
	var errs []error
	if t.workload != nil {
		t.workload.stop()
	}
	if t.cluster != nil {
		errs = append(errs, t.cluster.stop())
		if failed {
			t.cluster.printLogs()
		}
	}
	return errors.Join(append(errs, os.RemoveAll(t.dir))...)
}
