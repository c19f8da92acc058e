package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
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
	if t.from.vendor {
		n.args = append(n.args, "--vendor", "--home", filepath.Join(t.dir, "home"))
	}
	defer func() { err = errors.Join(err, n.stop()) }()
	if err := n.start(ctx, t.current); err != nil {
		return err
	}
	verify := append([]string{"verify", filepath.Join(t.dir, t.from.bundle)}, t.from.verifyFlags...)
	binaries := []string{t.current}
	if t.from.rolls() {
		binaries = []string{t.old, t.current}
	}
	for _, binary := range binaries {
		client := t.reader(binary, n)
		if err := t.askStored(ctx, client); err != nil {
			return err
		}
		if _, err := client.cerberus(ctx, verify...); err != nil {
			return err
		}
	}
	fmt.Println("   the node starts and answers; its bundle verifies")
	admin := t.user(t.current, "home")
	admin.nodes = n.url
	_, err = admin.cerberus(ctx, "backup", "restore", filepath.Join(t.dir, "cluster.backup"),
		"--yes")
	if err != nil {
		return err
	}
	// A vendor's seals have prices, and a restored cluster takes no payments for some minutes.
	err = t.askStored(ctx, t.reader(t.current, n))
	paused := t.from.vendor && strings.Contains(fmt.Sprint(err), "too soon after a restore")
	if err != nil && !paused {
		return fmt.Errorf("after the backup was restored: %w", err)
	}
	fmt.Println("   its backup is restored")
	return nil
}

// reader returns the archived client that asked the archived node.
func (t *trial) reader(binary string, n *node) user {
	client := t.user(binary, cmp.Or(t.from.reader, "home"))
	client.nodes = n.url
	return client
}

// askStored checks that the archived node answers that client.
func (t *trial) askStored(ctx context.Context, client user) error {
	if t.from.sealed == nil {
		// The node runs without a setup, so it cannot prove.
		_, err := client.ask(ctx, "--attest=none")
		return err
	}
	_, err := client.askFor(ctx, t.from.sealedLabel, t.from.sealed...)
	return err
}

// proveToOld has a node of the current binary prove a result to a client of the release.
func (t *trial) proveToOld(ctx context.Context) (err error) {
	// The archive may also have sealed Brains, which a development node cannot register.
	brains := filepath.Join(t.dir, "proven")
	if err := os.Mkdir(brains, 0o700); err != nil {
		return err
	}
	for _, name := range []string{brain + ".wasm", brain + ".model"} {
		if err := os.Link(filepath.Join(t.dir, "brains", name), filepath.Join(brains, name)); err != nil {
			return err
		}
	}
	n := t.alone("prover", "dev", "--data-dir", filepath.Join(t.dir, "prover"), "--brains", brains)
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
