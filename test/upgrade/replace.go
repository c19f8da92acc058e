package main

import (
	"context"
	"fmt"
	"path/filepath"
	"time"

	"github.com/cerberus-host/cerberus/internal/fixtures"
)

// pause is between two looks at a cluster that is not whole yet.
const pause = 200 * time.Millisecond

// person returns somebody with a folder of that name.
func (t *trial) person(program, name string) person {
	p := person{program: program, home: filepath.Join(t.folder, name)}
	if t.cluster != nil {
		p.nodes = t.cluster.urls()
	}
	return p
}

// begin starts a cluster of released nodes with a Brain that was built then.
func (t *trial) begin(ctx context.Context) error {
	if err := fixtures.Unpack(release, t.folder); err != nil {
		return err
	}
	c, err := newCluster(ctx, t.folder, t.person(t.old, "admin"))
	if err != nil {
		return err
	}
	t.cluster = c
	if err := c.start(ctx, t.old); err != nil {
		return err
	}
	module := filepath.Join(t.folder, "brains", brain+".wasm")
	_, err = t.person(t.old, "admin").cerberus(ctx, "brain", "register", module, "--brain", "1",
		"--activate")
	if err != nil {
		return err
	}
	for _, p := range t.clients() {
		if _, err := p.ask(ctx); err != nil {
			return err
		}
		fmt.Printf("   a client of %s got its answer\n", filepath.Base(p.program))
	}
	return nil
}

// clients are those who ask: each has the program and the folder of one version.
func (t *trial) clients() []person {
	return []person{t.person(t.old, "old-client"), t.person(t.today, "new-client")}
}

// thereAndBack replaces the program of every node while people ask, and takes it back.
func (t *trial) thereAndBack(ctx context.Context) error {
	t.crowd = startCrowd(ctx, t.clients()...)
	for _, program := range []string{t.today, t.old} {
		if err := t.replace(ctx, program); err != nil {
			return err
		}
	}
	if err := t.nothingLost(ctx); err != nil {
		return err
	}
	// The clients' folders go there and back, too.
	for _, p := range []person{t.person(t.today, "old-client"), t.person(t.old, "new-client")} {
		if _, err := p.ask(ctx); err != nil {
			return fmt.Errorf("with the folder of the other program: %w", err)
		}
	}
	return nil
}

// nothingLost ends the asking, and looks for the task of every answer.
func (t *trial) nothingLost(ctx context.Context) error {
	t.crowd.stop()
	if _, err := t.crowd.counts(); err != nil {
		return err
	}
	lost, err := t.crowd.missing(ctx, t.person(t.old, "admin"))
	if err != nil {
		return err
	}
	if len(lost) > 0 {
		return fmt.Errorf("tasks that were answered are gone: %v", lost)
	}
	fmt.Println("   every question was answered, and all of their tasks are there")
	return nil
}

// replace gives the nodes another program, one after the other, as docs/OPERATING.md has it.
func (t *trial) replace(ctx context.Context, program string) error {
	for _, n := range t.cluster.nodes {
		if err := n.stop(); err != nil {
			return err
		}
		if err := n.start(ctx, program); err != nil {
			return err
		}
		if err := t.whole(ctx); err != nil {
			return err
		}
		if err := t.cluster.sameStates(ctx, t.person(program, "admin")); err != nil {
			return err
		}
		answered, err := t.crowd.hear(ctx)
		if err != nil {
			return fmt.Errorf("while node %d became %s: %w", n.number, filepath.Base(program), err)
		}
		fmt.Printf("   node %d runs %s, all states are equal; answers so far: %s\n", n.number,
			filepath.Base(program), answered)
	}
	return nil
}

// whole waits until the cluster can lose a node again.
func (t *trial) whole(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for {
		_, err := t.person(t.today, "admin").cerberus(ctx, "doctor")
		if err == nil {
			return nil
		}
		if ended := rest(ctx); ended != nil {
			return fmt.Errorf("the cluster did not become whole: %w", err)
		}
	}
}

// rest waits for a moment, or returns why there is no more time.
func rest(ctx context.Context) error {
	select {
	case <-time.After(pause):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
