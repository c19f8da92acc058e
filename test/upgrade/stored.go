package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
)

// alone describes a node that is a cluster of its own.
func (t *trial) alone(name string, args ...string) *node {
	return &node{
		number: 1, log: filepath.Join(t.folder, name+".log"),
		args: append(args, "--listen", "127.0.0.1:0"),
	}
}

// stored opens with today's program what the released one left on the disk: the folders of a node
// and of its client, a bundle and a backup. Then a client of the released program checks a new
// proof.
func (t *trial) stored(ctx context.Context) error {
	if err := t.openStored(ctx); err != nil {
		return err
	}
	return t.proveToOld(ctx)
}

func (t *trial) openStored(ctx context.Context) (err error) {
	n := t.alone("stored", "node", "--data-dir", filepath.Join(t.folder, "node"))
	defer func() { err = errors.Join(err, n.stop()) }()
	if err := n.start(ctx, t.today); err != nil {
		return err
	}
	bundle := filepath.Join(t.folder, brain+".bundle")
	for _, program := range []string{t.old, t.today} {
		client := t.person(program, "home")
		client.nodes = n.url
		// Its setup lies elsewhere, so the node proves nothing.
		if _, err := client.ask(ctx, "--attest=none"); err != nil {
			return err
		}
		_, err := client.cerberus(ctx, "verify", bundle, "--allow-development-setup")
		if err != nil {
			return err
		}
	}
	fmt.Println("   the node starts and answers old and new clients; its bundle verifies")
	admin := t.person(t.today, "home")
	admin.nodes = n.url
	_, err = admin.cerberus(ctx, "backup", "restore", filepath.Join(t.folder, "cluster.backup"),
		"--yes")
	if err != nil {
		return err
	}
	if _, err := admin.ask(ctx, "--attest=none"); err != nil {
		return fmt.Errorf("after the backup was restored: %w", err)
	}
	fmt.Println("   its backup is restored")
	return nil
}

// proveToOld has a node of today's program prove a result to a client of the released one.
func (t *trial) proveToOld(ctx context.Context) (err error) {
	n := t.alone("prover", "dev", "--data-dir", filepath.Join(t.folder, "prover"),
		"--brains", filepath.Join(t.folder, "brains"))
	defer func() { err = errors.Join(err, n.stop()) }()
	if err := n.start(ctx, t.today); err != nil {
		return err
	}
	client := t.person(t.old, "verifier")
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
