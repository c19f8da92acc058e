package admin

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/internal/level"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Register uploads a built module and its model and registers them in a Brain's slot. It
// needs the author role. The model of a language Brain is the concatenation of its parts.
//
// The number 0 stands for that of the Brain with the module's name, or else for the lowest free one
// that the caller may use. The result has the number.
func (c *Client) Register(
	ctx context.Context, number abi.BrainID, module, model []byte,
) (*cerberusv1.ModuleVersion, error) {
	return c.RegisterFrom(ctx, number, module, bytes.NewReader(model))
}

// RegisterFrom is [Client.Register] for a model that may be too large for memory. It reads one part
// at a time, and reads nothing for a module without a model.
func (c *Client) RegisterFrom(
	ctx context.Context, number abi.BrainID, module []byte, model io.Reader,
) (*cerberusv1.ModuleVersion, error) {
	m, err := abi.ModuleManifest(module)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", client.ErrUsage, err)
	}
	if m.IsSealed() {
		return nil, fmt.Errorf("%w: Brain %s is sealed, and registering it would make its model public: "+
			"use `cerberus seal publish`", client.ErrUsage, m.Name)
	}
	conn, err := c.conn.Connect(ctx, false)
	if err != nil {
		return nil, err
	}
	if m.Model != nil {
		if err := c.uploadModel(ctx, m.Model, model); err != nil {
			return nil, err
		}
	}
	digest := abi.SumDigest(module)
	_, err = c.conn.Upload(ctx, cerberusv1.BlobKind_BLOB_KIND_MODULE, digest, module,
		nil, c.conn.Progress(ctx, "upload module"))
	if err != nil {
		return nil, base.WrapRPC("upload module", err)
	}
	c.conn.Emit(ctx, base.Event{Phase: "register", Detail: m.Name})

	clusterLevel := int(conn.Status.GetLevel())
	var version *cerberusv1.ModuleVersion
	if number == 0 && clusterLevel < level.ChosenNumbers {
		version, err = c.registerInFreeSlot(ctx, m.Name, digest)
	} else {
		version, err = c.registerUploaded(ctx, number, digest)
	}
	return version, adviseUpgrade(err, m, clusterLevel)
}

func (c *Client) registerUploaded(
	ctx context.Context, number abi.BrainID, module abi.Digest,
) (*cerberusv1.ModuleVersion, error) {
	resp, err := c.conn.Brains.RegisterModule(ctx, &cerberusv1.RegisterModuleRequest{
		Brain: uint32(number), ModuleDigest: module[:],
	})
	if err != nil {
		err = base.WrapRPC("register module", err)
		refusal, ok := errors.AsType[*client.RPCError](err)
		if ok && number == 0 && refusal.Reason == "name_taken" {
			refusal.Fix = "That Brain belongs to another author, so give yours another name."
		}
		return nil, err
	}

	version := resp.GetVersion()
	if version != nil && number != 0 {
		version.Brain = uint32(number) // Older nodes leave it out.
	}
	if !abi.BrainID(min(version.GetBrain(), abi.BrainsMax+1)).Valid() {
		return nil, fmt.Errorf("%w: the node has not said under which number it registered the module",
			client.ErrVerification)
	}
	return version, nil
}

// registerInFreeSlot chooses the number for a cluster whose nodes may not leave that to the log. It
// chooses again for as long as concurrent registrations take the slot first.
func (c *Client) registerInFreeSlot(
	ctx context.Context, name string, module abi.Digest,
) (*cerberusv1.ModuleVersion, error) {
	refusals := make(map[abi.BrainID]error)
	for {
		number, err := c.slotFor(ctx, name)
		if err := cmp.Or(err, refusals[number]); err != nil {
			return nil, err
		}

		version, err := c.registerUploaded(ctx, number, module)
		if !errors.Is(err, client.ErrRefused) {
			return version, err
		}
		refusals[number] = err
	}
}

// adviseUpgrade corrects the advice of a node that is too old to read a valid manifest.
func adviseUpgrade(err error, m *abi.Manifest, clusterLevel int) error {
	refusal, ok := errors.AsType[*client.RPCError](err)
	if ok && refusal.Reason == "manifest_invalid" && clusterLevel < m.Level() {
		refusal.Fix = fmt.Sprintf("The manifest needs cluster level %d, and this cluster has level %d. "+
			"Upgrade every node, then run `cerberus cluster upgrade`.", m.Level(), clusterLevel)
	}
	return err
}

// uploadModel uploads each part of a model after checking it against the manifest.
func (c *Client) uploadModel(ctx context.Context, m *abi.Model, model io.Reader) error {
	progress, done := c.conn.Progress(ctx, "upload model"), int64(0)
	var buffer []byte
	for i, part := range m.Blobs() {
		// One more byte at the end reveals a model that is too long.
		size := int(part.Bytes)
		if i == len(m.Parts) {
			size++
		}
		buffer = slices.Grow(buffer[:0], int(part.Bytes)+1)
		n, err := io.ReadFull(model, buffer[:size])
		if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) {
			return fmt.Errorf("read model: %w", err)
		}
		if !abi.SumDigest(buffer[:n]).Equal(part.Digest) {
			return fmt.Errorf("%w: the model does not match %s, which the manifest pins: build again",
				client.ErrUsage, part.Digest)
		}
		_, err = c.conn.Upload(ctx, cerberusv1.BlobKind_BLOB_KIND_MODEL, part.Digest, buffer[:n], nil,
			func(sent, total int64) { progress(done+sent, m.Size()-part.Bytes+total) })
		if err != nil {
			return base.WrapRPC("upload model", err)
		}
		done += part.Bytes
	}
	return nil
}

// Retire takes all versions of a Brain out of service.
func (c *Client) Retire(ctx context.Context, number abi.BrainID) error {
	if _, err := c.conn.Connect(ctx, false); err != nil {
		return err
	}
	_, err := c.conn.Brains.RetireBrain(ctx, &cerberusv1.RetireBrainRequest{Brain: uint32(number)})
	return base.WrapRPC("retire Brain", err)
}

// SetQuorum sets how many validators must agree on the proofs of a Brain's tasks, at most 32; 0
// means the cluster's default. The caller must be the Brain's author or an admin.
func (c *Client) SetQuorum(ctx context.Context, number abi.BrainID, validators uint32) error {
	if _, err := c.conn.Connect(ctx, false); err != nil {
		return err
	}
	_, err := c.conn.Brains.SetBrainQuorum(ctx, &cerberusv1.SetBrainQuorumRequest{
		Brain: uint32(number), VerdictQuorum: validators,
	})
	return base.WrapRPC("set quorum", err)
}

// RemoveLibrary takes all versions of a library out of service. The caller must be its author or an
// admin.
func (c *Client) RemoveLibrary(ctx context.Context, name string) error {
	if _, err := c.conn.Connect(ctx, false); err != nil {
		return err
	}
	_, err := c.conn.Libraries.RemoveLibrary(ctx, &cerberusv1.RemoveLibraryRequest{Name: name})
	return base.WrapRPC("remove library", err)
}
