package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/cerberus-host/cerberus/internal/oldbuild"
)

// raise upgrades every node and raises the cluster to the current binary's level. If that is higher
// than the release's, the released binary must be rejected as a node; otherwise it must still be
// accepted. Its clients keep working in both cases.
func (t *trial) raise(ctx context.Context) error {
	from, to, err := t.upgradeNodes(ctx, t.current)
	if err != nil {
		return err
	}
	if from == to {
		return t.keepLevel(ctx, to)
	}
	last := t.cluster.nodes[size-1]
	stale, err := last.copyOf(ctx, t.current)
	if err != nil {
		return err
	}
	if err := t.awaitHealthy(ctx); err != nil {
		return err
	}
	if err := t.raiseLevel(ctx, t.current, from, to); err != nil {
		return err
	}
	if err := last.stop(); err != nil {
		return err
	}
	if err := last.start(ctx, t.old); err == nil {
		return errors.New("the released binary started on a state that it cannot read")
	}
	_ = last.stop() // it has already exited with an error
	fmt.Printf("   %s refuses to start at level %d\n", filepath.Base(t.old), to)
	if err := t.checkRejected(ctx, stale); err != nil {
		return err
	}
	return t.rejoin(ctx, last, t.current)
}

// keepLevel handles a release that supports the same level as the current binary: `cerberus cluster
// upgrade` must leave the level alone, and a node can still be rolled back afterwards.
func (t *trial) keepLevel(ctx context.Context, level int) error {
	if err := t.raiseLevel(ctx, t.current, level, level); err != nil {
		return err
	}
	last := t.cluster.nodes[size-1]
	if err := t.replaceNode(ctx, last, t.old); err != nil {
		return err
	}
	if err := last.stop(); err != nil {
		return err
	}
	return t.rejoin(ctx, last, t.current)
}

// upgradeNodes starts the workload and moves every node to a binary. It returns the highest level
// that the nodes support before and after.
func (t *trial) upgradeNodes(ctx context.Context, binary string) (from, to int, err error) {
	if _, from, err = t.levels(ctx); err != nil {
		return 0, 0, err
	}
	t.workload = startWorkload(ctx, t.clients()...)
	if err := t.replace(ctx, binary); err != nil {
		return 0, 0, err
	}
	if _, to, err = t.levels(ctx); err != nil {
		return 0, 0, err
	}
	if to < from {
		return 0, 0, fmt.Errorf("%s supports level %d, but its predecessor supports %d",
			filepath.Base(binary), to, from)
	}
	return from, to, nil
}

// levels returns the cluster's level, and the highest one that the nodes' binary supports. All
// nodes must run the same binary.
func (t *trial) levels(ctx context.Context) (current, supported int, err error) {
	out, err := t.user(t.current, "admin").cerberus(ctx, "status", "--json")
	if err != nil {
		return 0, 0, err
	}
	var status struct {
		Level int `json:"level"`
		Known int `json:"level_known"`
	}
	if err := json.Unmarshal(out, &status); err != nil {
		return 0, 0, fmt.Errorf("read status: %w", err)
	}
	if status.Known == 0 {
		return 0, 0, errors.New("the status lacks level_known")
	}
	return status.Level, status.Known, nil
}

// raiseNext upgrades to the next binary and raises the level. The current binary must then refuse
// to start, and log the reason.
func (t *trial) raiseNext(ctx context.Context) error {
	if err := t.compile(ctx, t.next, "-tags=next"); err != nil {
		return err
	}
	if err := t.unpackOther(); err != nil {
		return err
	}
	plans, err := t.registerOther(ctx, t.current)
	if err != nil {
		return err
	}
	from, to, err := t.upgradeNodes(ctx, t.next)
	if err != nil {
		return err
	}
	if from == to {
		return fmt.Errorf("the next binary adds no level to %d", from)
	}
	if err := t.raiseLevel(ctx, t.next, from, to); err != nil {
		return err
	}
	if err := t.secondPlans(ctx, plans); err != nil {
		return err
	}
	if err := t.askKept(ctx); err != nil {
		return err
	}
	last := t.cluster.nodes[size-1]
	if err := last.stop(); err != nil {
		return err
	}
	if err := last.start(ctx, t.current); err == nil {
		return errors.New("the current binary started on a state of the next level")
	}
	_ = last.stop() // it has already exited with an error
	const reason = "install a newer release"
	if err := logged(ctx, reason, last); err != nil {
		return err
	}
	fmt.Printf("   %s refuses to start at level %d: %s\n", filepath.Base(t.current), to, reason)
	return t.rejoin(ctx, last, t.next)
}

// rejoin restarts a node with a binary that supports the level, and stops the workload.
func (t *trial) rejoin(ctx context.Context, n *node, binary string) error {
	if err := n.start(ctx, binary); err != nil {
		return err
	}
	if err := t.awaitHealthy(ctx); err != nil {
		return err
	}
	if err := t.cluster.sameStates(ctx, t.user(binary, "admin")); err != nil {
		return err
	}
	answered, err := t.workload.awaitAnswers(ctx)
	if err != nil {
		return err
	}
	fmt.Printf("   clients of both versions still work; answers so far: %s\n", answered)
	return t.nothingLost(ctx)
}

// raiseLevel runs `cerberus cluster upgrade` and checks that it takes the cluster from one given
// level to the other.
func (t *trial) raiseLevel(ctx context.Context, binary string, from, to int) error {
	out, err := t.user(binary, "admin").cerberus(ctx, "cluster", "upgrade", "--json", "--backup",
		filepath.Join(t.dir, "before-"+filepath.Base(binary)+".backup"))
	if err != nil {
		return err
	}
	var level struct {
		Before int `json:"level_before"`
		Now    int `json:"level"`
	}
	if err := json.Unmarshal(out, &level); err != nil {
		return fmt.Errorf("read the level: %w", err)
	}
	if level.Before != from || level.Now != to {
		return fmt.Errorf("the level went from %d to %d, want from %d to %d", level.Before, level.Now,
			from, to)
	}
	fmt.Printf("   the level was %d and is %d\n", level.Before, level.Now)
	return nil
}

// copyOf stops the node, copies its data directory and restarts it. The copy is a stale replica
// that misses all later commands.
func (n *node) copyOf(ctx context.Context, binary string) (*node, error) {
	if err := n.stop(); err != nil {
		return nil, err
	}
	stale := *n
	stale.log, stale.cmd, stale.args = n.log+".copy", nil, slices.Clone(n.args)
	at := slices.Index(stale.args, "--data-dir") + 1
	stale.args[at] += "-copy"
	if _, err := oldbuild.Run(ctx, ".", "cp", "-Rp", n.args[at], stale.args[at]); err != nil {
		return nil, err
	}
	return &stale, n.start(ctx, binary)
}

// checkRejected runs the released binary on data from before the level was raised, as if an old
// disk had been restored. The binary can read that data, but the other nodes must reject it and log
// the reason.
func (t *trial) checkRejected(ctx context.Context, stale *node) error {
	ready, err := stale.launch(ctx, t.old)
	if err != nil {
		return err
	}
	err = logged(ctx, "too old for the cluster", t.cluster.nodes[:size-1]...)
	select {
	case ended := <-ready:
		if ended == nil {
			err = errors.Join(err, errors.New("a node that lacks the cluster's level was accepted"))
		}
	default:
	}
	_ = stale.stop() // it never became ready, so it exits with an error
	if err == nil {
		fmt.Println("   on stale data it is rejected by the other nodes")
	}
	return err
}

// logged waits until the log of one of the nodes contains text.
func logged(ctx context.Context, text string, nodes ...*node) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for {
		for _, n := range nodes {
			log, err := os.ReadFile(n.log)
			if err != nil {
				return fmt.Errorf("read log: %w", err)
			}
			if bytes.Contains(log, []byte(text)) {
				return nil
			}
		}
		if err := rest(ctx); err != nil {
			return fmt.Errorf("no log contains %q: %w", text, err)
		}
	}
}
