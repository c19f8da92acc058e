package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
)

// alone configures a single-node cluster.
func (t *trial) alone(name string, args ...string) *node {
	return &node{
		number: 1, log: filepath.Join(t.dir, name+".log"),
		args: append(args, "--listen", "127.0.0.1:0"),
	}
}

// stored opens the release's data with the current binary: the directories of a node and its
// client, a bundle and a backup. A client of the release then verifies a new proof.
func (t *trial) stored(ctx context.Context) error {
	if err := t.openStored(ctx); err != nil {
		return err
	}
	return t.proveToOld(ctx)
}

func (t *trial) openStored(ctx context.Context) (err error) {
	n := t.alone("stored", "node", "--data-dir", filepath.Join(t.dir, "node"))
	n.args = append(n.args, t.from.nodeFlags...)
	defer func() { err = errors.Join(err, n.stop()) }()
	if err := n.start(ctx, t.current); err != nil {
		return err
	}
	verify := append([]string{"verify", filepath.Join(t.dir, t.from.bundle)}, t.from.verifyFlags...)
	for _, binary := range []string{t.old, t.current} {
		client := t.user(binary, "home")
		client.nodes = n.url
		if err := t.askStored(ctx, binary, n.url); err != nil {
			return err
		}
		if _, err := client.cerberus(ctx, verify...); err != nil {
			return err
		}
	}
	fmt.Println("   the node starts and answers old and new clients; its bundle verifies")
	admin := t.user(t.current, "home")
	admin.nodes = n.url
	_, err = admin.cerberus(ctx, "backup", "restore", filepath.Join(t.dir, "cluster.backup"),
		"--yes")
	if err != nil {
		return err
	}
	if err := t.askStored(ctx, t.current, n.url); err != nil {
		return fmt.Errorf("after the backup was restored: %w", err)
	}
	fmt.Println("   its backup is restored")
	return nil
}

// askStored checks that the archived node answers a client that runs a binary.
func (t *trial) askStored(ctx context.Context, binary, node string) error {
	client := t.user(binary, "home")
	client.nodes = node
	if t.from.sealed == nil {
		// The node runs without a setup, so it cannot prove.
		_, err := client.ask(ctx, "--attest=none")
		return err
	}
	client.home = filepath.Join(t.dir, "homes", "reader")
	_, err := client.askFor(ctx, t.from.sealedLabel, t.from.sealed...)
	return err
}

// proveToOld has a node of the current binary prove a result to a client of the release.
func (t *trial) proveToOld(ctx context.Context) (err error) {
	n := t.alone("prover", "dev", "--data-dir", filepath.Join(t.dir, "prover"),
		"--brains", filepath.Join(t.dir, "brains"))
	defer func() { err = errors.Join(err, n.stop()) }()
	if err := n.start(ctx, t.current); err != nil {
		return err
	}
	client := t.user(t.old, "verifier")
	client.nodes = n.url
	a, err := client.ask(ctx, "--allow-development-setup")
	if err != nil {
		return err
	}
	if a.Attestation.State != "verified" {
		return fmt.Errorf("the attestation is %q instead of verified", a.Attestation.State)
	}
	fmt.Println("   an old client verified a new proof")
	return nil
}
