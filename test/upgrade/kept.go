package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/cerberus-host/cerberus/abi"
)

// keepVersion updates the Brain that the release registered, and rolls the update back. Both
// activations keep the previous version, so the later steps upgrade a cluster that has a kept one.
func (t *trial) keepVersion(ctx context.Context) error {
	file := filepath.Join(t.dir, "brains", brain+".wasm")
	first, err := os.ReadFile(file)
	if err != nil {
		return fmt.Errorf("read the module: %w", err)
	}
	second, err := nextVersion(first)
	if err != nil {
		return err
	}
	update := filepath.Join(t.dir, "update.wasm")
	if err := os.WriteFile(update, second, 0o600); err != nil {
		return fmt.Errorf("write the new version: %w", err)
	}

	admin := t.user(t.current, "admin")
	_, err = admin.cerberus(ctx, "brain", "register", update, "--model",
		filepath.Join(t.dir, "brains", brain+".model"), "--activate", "--keep-previous")
	if err != nil {
		return err
	}

	// The release has written this home's pin.
	released := abi.SumDigest(first)
	if err := t.user(t.current, "old-client").askVersion(ctx, brain, released); err != nil {
		return err
	}
	fmt.Println("   a home of the release stays with its version after an update")

	_, err = admin.cerberus(ctx, "brain", "activate", brain+"@"+released.String(), "--keep-previous")
	if err != nil {
		return err
	}
	t.kept = abi.SumDigest(second)
	return t.askKept(ctx)
}

// askKept checks that the kept version still answers.
func (t *trial) askKept(ctx context.Context) error {
	err := t.user(t.current, "kept-client").askVersion(ctx, brain+"@"+t.kept.String(), t.kept)
	if err != nil {
		return err
	}
	fmt.Println("   the kept version answers")
	return nil
}

// askVersion sends the question to a reference, and checks which module has answered.
func (p user) askVersion(ctx context.Context, ref string, want abi.Digest) error {
	a, err := p.askFor(ctx, expected, ref, question)
	if err != nil {
		return err
	}
	if a.Module != want.String() {
		return fmt.Errorf("%s was answered by %q instead of %s", ref, a.Module, want)
	}
	return nil
}

// nextVersion returns a copy of a module whose version begins with 9. The manifest keeps its
// length, so the section's header stays valid.
func nextVersion(module []byte) ([]byte, error) {
	module = bytes.Clone(module)
	manifest, err := abi.CustomSection(module, abi.ManifestSection)
	if err != nil {
		return nil, fmt.Errorf("find the manifest: %w", err)
	}

	_, version, found := bytes.Cut(manifest, []byte(`"version":"`))
	if !found {
		return nil, errors.New("the manifest has no version")
	}
	version[0] = '9'
	return module, nil
}
