package main

import (
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/host/port"
)

// replaceAll upgrades a cluster whose release does not work with the current binary. The release's
// client keeps its home directory.
func (t *trial) replaceAll(ctx context.Context) error {
	if err := t.checkRefusal(ctx); err != nil {
		return err
	}

	if err := t.cluster.stop(); err != nil {
		return err
	}
	if err := t.cluster.start(ctx, t.current); err != nil {
		return err
	}
	if err := t.awaitHealthy(ctx); err != nil {
		return err
	}

	client := t.user(t.current, "old-client")
	if _, err := client.ask(ctx); err != nil {
		return fmt.Errorf("at the level of the release: %w", err)
	}

	from, to, err := t.levels(ctx)
	if err != nil {
		return err
	}
	if err := t.raiseLevel(ctx, t.current, from, to); err != nil {
		return err
	}
	if err := t.cluster.sameStates(ctx, t.user(t.current, "admin")); err != nil {
		return err
	}

	_, err = client.ask(ctx)
	return err
}

// checkRefusal begins a rolling upgrade, which must make the new node name the release to install.
func (t *trial) checkRefusal(ctx context.Context) error {
	if t.from.commit != lastObsolete {
		return nil
	}

	n := t.cluster.nodes[0]
	if err := n.stop(); err != nil {
		return err
	}
	if _, err := n.launch(ctx, t.current); err != nil {
		return err
	}

	err := logged(ctx, "install "+port.OldestRelease, n)
	_ = n.stop() // it never became ready, so it exits with an error
	if err == nil {
		fmt.Println("   a single new node refuses the others, and names the upgrade")
	}
	return err
}
