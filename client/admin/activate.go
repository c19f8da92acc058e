package admin

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/internal/level"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// ErrVersionInUse is returned, wrapped in client.ErrRefused, when an activation would withdraw a
// version that has recent tasks, and the caller has not chosen to.
var ErrVersionInUse = errors.New("has recent tasks")

// Activate makes a registered version the one that new tasks run, and withdraws the version that
// was active. If the cluster still has a task of that version, it changes nothing and returns
// [ErrVersionInUse]: choose [Client.ActivateKeepingPrevious] or
// [Client.ActivateWithdrawingPrevious].
func (c *Client) Activate(ctx context.Context, number abi.BrainID, module abi.Digest) error {
	brain, err := c.listedBrain(ctx, number)
	if err != nil {
		return err
	}

	// The node's refusal of an unknown module is the better error.
	if versionOf(brain, module[:]) != nil {
		if err := c.checkReplacement(ctx, brain, module); err != nil {
			return err
		}
	}
	return c.ActivateWithdrawingPrevious(ctx, number, module)
}

// ActivateKeepingPrevious is like [Client.Activate], but the version that was active stays in
// service for the clients that pinned it, until [Client.RetireVersion]. A Brain keeps at most three
// versions, and a language Brain none. It needs cluster level 8.
func (c *Client) ActivateKeepingPrevious(
	ctx context.Context, number abi.BrainID, module abi.Digest,
) error {
	if err := c.needKeptVersions(ctx, "keeping the previous version"); err != nil {
		return err
	}
	_, err := c.conn.Brains.ActivateModule(ctx, &cerberusv1.ActivateModuleRequest{
		Brain: uint32(number), ModuleDigest: module[:], KeepPrevious: true,
	})
	return base.WrapRPC("activate module", err)
}

// ActivateWithdrawingPrevious is like [Client.Activate], but also withdraws a version that has
// recent tasks. That stops the clients that pinned it.
func (c *Client) ActivateWithdrawingPrevious(
	ctx context.Context, number abi.BrainID, module abi.Digest,
) error {
	if _, err := c.conn.Connect(ctx, false); err != nil {
		return err
	}
	_, err := c.conn.Brains.ActivateModule(ctx, &cerberusv1.ActivateModuleRequest{
		Brain: uint32(number), ModuleDigest: module[:],
	})
	return base.WrapRPC("activate module", err)
}

// CheckUpdate returns the [ErrVersionInUse] with which [Client.Activate] would refuse a module
// after its registration under a number, which may be 0. It changes nothing.
func (c *Client) CheckUpdate(ctx context.Context, number abi.BrainID, module []byte) error {
	m, err := abi.ModuleManifest(module)
	if err != nil {
		return fmt.Errorf("%w: %w", client.ErrUsage, err)
	}

	brains, _, err := c.Slots(ctx)
	if err != nil {
		return err
	}

	i := slices.IndexFunc(brains, func(b *cerberusv1.Brain) bool {
		return b.GetName() == m.Name && (number == 0 || b.GetNumber() == uint32(number))
	})
	if m.IsSealed() || i < 0 {
		return nil // It would replace nothing.
	}
	return c.checkReplacement(ctx, brains[i], abi.SumDigest(module))
}

// checkReplacement refuses to put another module in place of an active version with recent tasks.
func (c *Client) checkReplacement(
	ctx context.Context, brain *cerberusv1.Brain, module abi.Digest,
) error {
	active := versionOf(brain, brain.GetActiveModule())
	if active.GetLastTaskMs() == 0 || bytes.Equal(active.GetModuleDigest(), module[:]) {
		return nil
	}

	conn, err := c.conn.Connect(ctx, false)
	if err != nil {
		return err
	}

	keep := "pass --keep-previous"
	if conn.Status.GetLevel() < level.KeptVersions {
		keep = "upgrade all nodes, run `cerberus cluster upgrade` and " + keep
	}

	last := time.UnixMilli(active.GetLastTaskMs()).UTC().Format(time.RFC3339)
	return fmt.Errorf("%w: version %s of %s %w, the last at %s. To go on offering it to the clients "+
		"that pinned it, %s; to stop them, pass --withdraw-previous", client.ErrRefused,
		base.Clean(active.GetVersion()), base.Clean(brain.GetName()), ErrVersionInUse, last, keep)
}

// listedBrain returns the Brain in a slot, or nil. Unlike GetBrain, the list has the last task of
// the active version.
func (c *Client) listedBrain(ctx context.Context, number abi.BrainID) (*cerberusv1.Brain, error) {
	brains, _, err := c.Slots(ctx)
	for _, b := range brains {
		if b.GetNumber() == uint32(number) {
			return b, nil
		}
	}
	return nil, err
}

// versionOf returns the version of a Brain that has a digest, or nil.
func versionOf(brain *cerberusv1.Brain, digest []byte) *cerberusv1.ModuleVersion {
	for _, v := range brain.GetVersions() {
		if bytes.Equal(v.GetModuleDigest(), digest) {
			return v
		}
	}
	return nil
}

// RetireVersion takes one version of a Brain out of service; its running tasks finish first.
// Another version must be active. It needs cluster level 8.
func (c *Client) RetireVersion(ctx context.Context, number abi.BrainID, module abi.Digest) error {
	if err := c.needKeptVersions(ctx, "retiring a single version"); err != nil {
		return err
	}
	_, err := c.conn.Brains.RetireBrain(ctx, &cerberusv1.RetireBrainRequest{
		Brain: uint32(number), ModuleDigest: module[:],
	})
	return base.WrapRPC("retire version", err)
}

// needKeptVersions checks the cluster's level. The node cannot be left to do so: an older one would
// ignore the new field, and withdraw the previous version or retire the whole Brain.
func (c *Client) needKeptVersions(ctx context.Context, action string) error {
	conn, err := c.conn.Connect(ctx, false)
	if err != nil {
		return err
	}
	if has := conn.Status.GetLevel(); has < level.KeptVersions {
		return fmt.Errorf("%w: the cluster has level %d, and %s needs level %d: upgrade all nodes and "+
			"run `cerberus cluster upgrade`", client.ErrRefused, has, action, level.KeptVersions)
	}
	return nil
}
