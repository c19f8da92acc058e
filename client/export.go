package client

import (
	"context"
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/connection"
	"github.com/cerberus-host/cerberus/proofs/attest"
	"github.com/cerberus-host/cerberus/proofs/bundle"
	"github.com/cerberus-host/cerberus/proofs/keyset"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Export fetches the attestation bundle of a task, waiting for the proof if it is pending. It also
// downloads into the store any missing blobs that verification needs. If full is set, the pack
// includes those blobs and the setup's verifying key, so that it can be verified anywhere. Export
// does not verify the bundle; use [Client.Verify].
func (c *Client) Export(ctx context.Context, id abi.TaskID, full bool) (*Pack, error) {
	task, err := c.Task(ctx, id)
	if err != nil {
		return nil, err
	}
	if pending(task) && !task.GetAttestation().GetByRerun() {
		req := &cerberusv1.WatchTaskRequest{Id: task.GetId(), UntilSettled: true}
		task, err = c.until(ctx, task, req, func(t *cerberusv1.Task) bool { return !pending(t) })
		if err != nil {
			return nil, err
		}
	}
	if err := hasProof(task); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrRefused, err)
	}
	raw, err := c.fetchBundle(ctx, task)
	if err != nil {
		return nil, err
	}
	b, err := parseBundle(raw)
	if err != nil {
		return nil, err
	}
	if b.Statement.Task != id {
		return nil, fmt.Errorf("%w: %w: requested task %s, but the bundle is for %x", ErrVerification,
			ErrAttestation, id, b.Statement.Task)
	}
	blobs, err := c.collect(ctx, b.Statement, c.conn.Cached)
	if err != nil {
		return nil, err
	}
	if err := c.keepKeySet(b.Statement.KeySet, blobs); err != nil {
		return nil, err
	}
	if !full {
		return &Pack{Bundle: raw}, nil
	}
	return c.fullPack(ctx, raw, b.Statement, blobs)
}

// keepKeySet caches the key set among some blobs. Its file in the store goes with its renewed key.
func (c *Client) keepKeySet(set abi.Digest, blobs [][]byte) error {
	for _, data := range blobs {
		if abi.SumDigest(data).Equal(set) {
			return c.conn.Store.Write(connection.CacheName(set), data)
		}
	}
	return nil
}

// ExportBundle returns the full pack for the bundle that an answer was verified with, which
// [Attestation.Bundle] names, and the ID of its task. Unlike [Client.Export], it gives a node no
// choice of the bundle, and stores nothing that belongs to the task.
//
// The pack may be passed on together with the answer, whose scores are rounded. It is available for
// as long as the cluster keeps the task, and at least until [Result.ProofUntil].
func (c *Client) ExportBundle(
	ctx context.Context, digest abi.Digest,
) (_ *Pack, _ abi.TaskID, err error) {
	defer c.conn.Closing(ctx, &err)
	if _, err := c.conn.Connect(ctx, false); err != nil { // Signatures name the cluster.
		return nil, abi.TaskID{}, err
	}

	raw, err := c.conn.Download(ctx, digest, int64(bundle.BytesMax))
	if err != nil {
		return nil, abi.TaskID{}, base.WrapRPC("download attestation", err)
	}

	b, err := parseBundle(raw)
	if err != nil {
		return nil, abi.TaskID{}, err
	}

	blobs, err := c.collect(ctx, b.Statement, c.conn.Download)
	if err != nil {
		return nil, abi.TaskID{}, err
	}

	pack, err := c.fullPack(ctx, raw, b.Statement, blobs)
	return pack, b.Statement.Task, err
}

// fullPack returns a bundle with the blobs that it names and its setup's verifying key.
func (c *Client) fullPack(
	ctx context.Context, raw []byte, st *attest.Statement, blobs [][]byte,
) (*Pack, error) {
	key, err := c.fetchSetup(ctx, st.Setup, SetupBytesMax)
	if err != nil {
		return nil, err
	}

	p := &Pack{Bundle: raw, blobs: make(map[abi.Digest][]byte, len(blobs)+1)}
	for _, data := range append(blobs, key) {
		p.blobs[abi.SumDigest(data)] = data
	}
	return p, nil
}

// collect returns the blobs that a statement names: module, model, inputs, key set and key
// commitments. The store caches the first two, and fetch supplies the others.
func (c *Client) collect(
	ctx context.Context, st *attest.Statement,
	fetch func(context.Context, abi.Digest, int64) ([]byte, error),
) ([][]byte, error) {
	module, err := c.conn.Cached(ctx, st.Module, abi.ModuleBytesMax)
	if err != nil {
		return nil, base.WrapRPC("fetch module", err)
	}
	m, err := abi.ModuleManifest(module)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrVerification, err)
	}
	blobs := [][]byte{module}
	if m.Model != nil {
		model, err := c.conn.Cached(ctx, m.Model.Digest, m.Model.Bytes)
		if err != nil {
			return nil, base.WrapRPC("fetch model", err)
		}
		blobs = append(blobs, model)
	}
	for _, in := range st.Inputs {
		data, err := fetch(ctx, in.Digest, cipherBytesMax)
		if err != nil {
			return nil, base.WrapRPC("fetch input "+base.Clean(in.Name), err)
		}
		blobs = append(blobs, data)
	}
	if st.KeySet.IsZero() {
		return blobs, nil
	}
	keySet, err := c.findKeySet(st.KeySet, nil)
	if errors.Is(err, ErrMissing) {
		keySet, err = fetch(ctx, st.KeySet, keySetBytesMax)
	}
	if err != nil {
		return nil, base.WrapRPC("fetch key set", err)
	}
	blobs = append(blobs, keySet)
	if st.KeyCommitments.IsZero() {
		return blobs, nil
	}
	commitments, err := fetch(ctx, st.KeyCommitments, keyset.BytesMax)
	if err != nil {
		return nil, base.WrapRPC("fetch key commitments", err)
	}
	return append(blobs, commitments), nil
}
