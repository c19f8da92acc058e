package main

import (
	"context"
	"fmt"
	"path/filepath"
	"time"

	"github.com/cerberus-host/cerberus/internal/fixtures"
)

// pollInterval is the delay between two checks of a condition.
const pollInterval = 200 * time.Millisecond

// user returns a client with the named home directory.
func (t *trial) user(binary, name string) user {
	p := user{binary: binary, home: filepath.Join(t.dir, name), dir: t.dir}
	if t.cluster != nil {
		p.nodes = t.cluster.urls()
	}
	return p
}

// begin starts a cluster of the released binary and registers a Brain built by that release.
func (t *trial) begin(ctx context.Context) error {
	if err := fixtures.Unpack(t.from.commit, t.dir); err != nil {
		return err
	}
	c, err := newCluster(ctx, t.dir, t.user(t.old, "admin"))
	if err != nil {
		return err
	}
	t.cluster = c
	if err := c.start(ctx, t.old); err != nil {
		return err
	}
	module := filepath.Join(t.dir, "brains", brain+".wasm")
	_, err = t.user(t.old, "admin").cerberus(ctx, "brain", "register", module, "--brain", "1",
		"--activate")
	if err != nil {
		return err
	}
	for _, p := range t.clients() {
		if _, err := p.ask(ctx); err != nil {
			return err
		}
		fmt.Printf("   a client of %s got its answer\n", filepath.Base(p.binary))
	}
	return nil
}

// clients returns one client of the release, and one of the current binary if they work together.
func (t *trial) clients() []user {
	if !t.from.rolls() {
		return []user{t.user(t.old, "old-client")}
	}
	return []user{t.user(t.old, "old-client"), t.user(t.current, "new-client")}
}

// upgradeAndRollBack upgrades every node under load, then rolls every node back.
func (t *trial) upgradeAndRollBack(ctx context.Context) error {
	t.workload = startWorkload(ctx, t.clients()...)
	for _, binary := range []string{t.current, t.old} {
		if err := t.replace(ctx, binary); err != nil {
			return err
		}
	}
	if err := t.nothingLost(ctx); err != nil {
		return err
	}
	// Each binary must also accept the home directory that the other one wrote.
	for _, p := range []user{t.user(t.current, "old-client"), t.user(t.old, "new-client")} {
		if _, err := p.ask(ctx); err != nil {
			return fmt.Errorf("with the home directory of the other binary: %w", err)
		}
	}
	return nil
}

// nothingLost stops the workload and checks that the cluster lists every answered task.
func (t *trial) nothingLost(ctx context.Context) error {
	t.workload.stop()
	if _, err := t.workload.counts(); err != nil {
		return err
	}
	lost, err := t.workload.missing(ctx, t.user(t.old, "admin"))
	if err != nil {
		return err
	}
	if len(lost) > 0 {
		return fmt.Errorf("answered tasks were lost: %v", lost)
	}
	fmt.Println("   every question was answered, and no task was lost")
	return nil
}

// replace restarts the nodes with another binary, one at a time, as docs/operate/cluster.md
// describes.
func (t *trial) replace(ctx context.Context, binary string) error {
	for _, n := range t.cluster.nodes {
		if err := t.replaceNode(ctx, n, binary); err != nil {
			return err
		}
	}
	return nil
}

// replaceNode restarts one node with another binary. It checks that the cluster recovers, that all
// states are equal, and that the clients get answers.
func (t *trial) replaceNode(ctx context.Context, n *node, binary string) error {
	if err := n.stop(); err != nil {
		return err
	}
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
		return fmt.Errorf("after node %d switched to %s: %w", n.number, filepath.Base(binary), err)
	}
	fmt.Printf("   node %d runs %s, all states are equal; answers so far: %s\n", n.number,
		filepath.Base(binary), answered)
	return nil
}

// awaitHealthy waits until the cluster can tolerate the loss of a node again.
func (t *trial) awaitHealthy(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for {
		_, err := t.user(t.current, "admin").cerberus(ctx, "doctor")
		if err == nil {
			return nil
		}
		if ended := rest(ctx); ended != nil {
			return fmt.Errorf("the cluster did not become healthy: %w", err)
		}
	}
}

// rest waits for one poll interval, or returns the context's error.
func rest(ctx context.Context) error {
	select {
	case <-time.After(pollInterval):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
