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

// raise lets the cluster use what today's program knows. From then on the released one takes no
// part, but its clients go on.
func (t *trial) raise(ctx context.Context) error {
	t.crowd = startCrowd(ctx, t.clients()...)
	if err := t.replace(ctx, t.today); err != nil {
		return err
	}
	last := t.cluster.nodes[size-1]
	stale, err := last.copyOf(ctx, t.today)
	if err != nil {
		return err
	}
	if err := t.whole(ctx); err != nil {
		return err
	}
	if err := t.lift(ctx, t.today); err != nil {
		return err
	}
	if err := last.stop(); err != nil {
		return err
	}
	if err := last.start(ctx, t.old); err == nil {
		return errors.New("the released program started on a state that it cannot read")
	}
	_ = last.stop() // it ended by itself, with an error
	fmt.Printf("   %s does not start on a node of the raised cluster\n", filepath.Base(t.old))
	if err := t.keptOut(ctx, stale); err != nil {
		return err
	}
	return t.goOn(ctx, last, t.today)
}

// raiseNext does the same with the program that comes after today's. Today's says why it cannot
// take part any more.
func (t *trial) raiseNext(ctx context.Context) error {
	if err := compile(ctx, ".", t.next, "-tags=next"); err != nil {
		return err
	}
	plans, err := t.registerOther(ctx, t.today)
	if err != nil {
		return err
	}
	t.crowd = startCrowd(ctx, t.clients()...)
	if err := t.replace(ctx, t.next); err != nil {
		return err
	}
	if err := t.lift(ctx, t.next); err != nil {
		return err
	}
	if err := t.secondPlans(ctx, plans); err != nil {
		return err
	}
	last := t.cluster.nodes[size-1]
	if err := last.stop(); err != nil {
		return err
	}
	if err := last.start(ctx, t.today); err == nil {
		return errors.New("today's program started on a state of the next level")
	}
	_ = last.stop() // it ended by itself, with an error
	const reason = "install a newer release"
	if err := logged(ctx, reason, last); err != nil {
		return err
	}
	fmt.Printf("   %s does not start there: %s\n", filepath.Base(t.today), reason)
	return t.goOn(ctx, last, t.next)
}

// goOn brings a node back with a program that knows the level, and ends the asking.
func (t *trial) goOn(ctx context.Context, n *node, program string) error {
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
		return err
	}
	fmt.Printf("   clients of both go on; answers so far: %s\n", answered)
	return t.nothingLost(ctx)
}

// lift raises the level, as an admin does.
func (t *trial) lift(ctx context.Context, program string) error {
	out, err := t.person(program, "admin").cerberus(ctx, "cluster", "upgrade", "--json", "--backup",
		filepath.Join(t.folder, "before-"+filepath.Base(program)+".backup"))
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
	if level.Now <= level.Before {
		return fmt.Errorf("the level was %d and is %d", level.Before, level.Now)
	}
	fmt.Printf("   the level was %d and is %d\n", level.Before, level.Now)
	return nil
}

// copyOf stops the node, copies its data directory, and starts it again. The copy is a node that
// never heard of what comes after.
func (n *node) copyOf(ctx context.Context, program string) (*node, error) {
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
	return &stale, n.start(ctx, program)
}

// keptOut runs the released program on data from before the level was raised, as if an old disk
// came back: it could read them, but the others do not let it take part, and say so in their logs.
func (t *trial) keptOut(ctx context.Context, stale *node) error {
	ready, err := stale.launch(ctx, t.old)
	if err != nil {
		return err
	}
	err = logged(ctx, "too old for the cluster", t.cluster.nodes[:size-1]...)
	select {
	case ended := <-ready:
		if ended == nil {
			err = errors.Join(err, errors.New("a node that does not know the level takes part"))
		}
	default:
	}
	_ = stale.stop() // it never got as far as to end in order
	if err == nil {
		fmt.Println("   with data from before, the others keep it out")
	}
	return err
}

// logged waits until one of the nodes writes a text to its log.
func logged(ctx context.Context, text string, nodes ...*node) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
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
			return fmt.Errorf("no log says %q: %w", text, err)
		}
	}
}
