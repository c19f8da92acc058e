package client

import (
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/ckks"
	"github.com/cerberus-host/cerberus/client/internal/garbled"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Description holds the metadata needed to display a Brain and to build a form for it.
//
// Until the client has fetched the module, the metadata is the node's unverified claim: it could
// mark a field as encrypted that is sent as plaintext. [Client.Open] therefore compares it with the
// module, and refuses a Brain that was described falsely. Before asking, the caller must check that
// [Brain.Module] equals [Description.Module].
type Description struct {
	brain *Brain
	// record is the node's record of the Brain.
	record *cerberusv1.Brain
	// renewsKeys and garbledBytes are read from the module itself, and zero for a public Brain.
	renewsKeys   bool
	garbledBytes int
}

// Record returns the Brain's number, versions and price, as reported by the node. A sealed Brain
// has no versions. The caller must not modify the record.
func (d *Description) Record() *cerberusv1.Brain { return d.record }

// Name returns the Brain's name in its cluster.
func (d *Description) Name() string { return d.brain.name }

// Module returns the digest of the version that was described.
func (d *Description) Module() abi.Digest { return d.brain.module }

// Manifest returns the module's manifest, which must not be changed.
func (d *Description) Manifest() *abi.Manifest { return d.brain.manifest }

// Price returns the current price of a question, in units; empty if it is free.
func (d *Description) Price() string { return d.brain.price }

// About returns the Brain's display texts; see [Brain.About].
func (d *Description) About(language string) about.Words { return d.brain.About(language) }

// Usual returns the Brain's recent latencies; see [Brain.Usual].
func (d *Description) Usual() Usual { return d.brain.usual }

// Describe returns the metadata of a Brain, given a reference as for [Client.Open]. If the module
// is not in the store, it trusts the node's description, or fetches the module if the node has
// none. It skips compilation, which takes most of Open's time. It describes the pinned version
// while the Brain keeps that, and otherwise the active one, since it sends no question.
func (c *Client) Describe(ctx context.Context, ref string) (_ *Description, err error) {
	defer c.conn.Closing(ctx, &err)
	name, pin, err := parseRef(ref)
	if err != nil {
		return nil, err
	}
	status, err := c.conn.Connect(ctx, false)
	if err != nil {
		return nil, err
	}
	found, s, err := c.findAny(ctx, name, pin, SealOptions{})
	if err != nil {
		return nil, err
	}
	if pin == nil {
		// No notice is due yet, because the caller may go on to accept the active version.
		found = c.preferPinned(status.Cluster, name, found)
	} else {
		c.noticeKept(ctx, name, found)
	}
	b := &Brain{
		client: c, name: found.GetBrain().GetName(), module: found.module,
		price: found.GetBrain().GetPrice(), usual: usualOf(found),
	}
	if s != nil {
		b.sealed = new(sealedBrain)
	}
	if len(found.GetManifest()) > 0 {
		// Record the description first, so that a concurrent Open finds it.
		c.described.add(b.module, found.GetManifest(), found.GetAbout())
	}
	var module []byte
	_, missing := c.conn.Held(b.module, abi.ModuleBytesMax)
	if missing != nil && len(found.GetManifest()) > 0 {
		err = b.believe(found)
	} else {
		module, err = b.read(ctx)
	}
	if err != nil {
		return nil, err
	}

	d := &Description{brain: b, record: found.GetBrain()}
	if b.Sealed() {
		d.renewsKeys = ckks.ModuleRenewsKeys(module)
		d.garbledBytes = garbled.AnswerBytes(module)
	}
	return d, nil
}

// Verified returns the description that the module itself gives. It fetches the module unless the
// store has it, and fails with [ProblemMisdescribed] if a node has described it differently.
func (d *Description) Verified(ctx context.Context) (_ *Description, err error) {
	c := d.brain.client
	defer c.conn.Closing(ctx, &err)
	b := &Brain{
		client: c, name: d.brain.name, module: d.brain.module, price: d.brain.price,
		usual: d.brain.usual, sealed: d.brain.sealed,
	}
	module, err := b.read(ctx)
	if err != nil {
		return nil, err
	}
	if err := c.described.check(b.name, b.module, module); err != nil {
		return nil, err
	}
	return &Description{b, d.record, d.renewsKeys, d.garbledBytes}, nil
}

// believe accepts a node's description of a module without verifying it.
func (b *Brain) believe(found *found) (err error) {
	if b.manifest, err = abi.ParseManifest(found.GetManifest()); err != nil {
		return fmt.Errorf("%w: %w", ErrVerification, err)
	}
	b.texts = &about.Section{About: about.Version}
	if len(found.GetAbout()) > 0 {
		b.texts, b.textsErr = about.Parse(found.GetAbout())
	}
	return b.sameName()
}

// read fetches the module, using the cache if possible, and validates its metadata.
func (b *Brain) read(ctx context.Context) (module []byte, err error) {
	b.client.event(ctx, Event{Phase: "fetch module"})
	module, err = b.client.conn.Cached(ctx, b.module, abi.ModuleBytesMax)
	if err != nil {
		return nil, fmt.Errorf("fetch module: %w", err)
	}
	b.manifest, err = abi.ModuleManifest(module)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrVerification, err)
	}
	b.texts, b.textsErr = about.Read(module)
	return module, b.sameName()
}

// sameName refuses a module of another Brain. An author may seal a module under any name.
func (b *Brain) sameName() error {
	if b.manifest.Name == b.name || b.sealed != nil {
		return nil
	}
	return fmt.Errorf("%w: Brain %s runs a module named %s", ErrVerification,
		base.Clean(b.name), b.manifest.Name)
}

// Brains lists the slots in use.
func (c *Client) Brains(ctx context.Context) ([]*cerberusv1.Brain, error) {
	resp, err := c.conn.Brains.ListBrains(ctx, &cerberusv1.ListBrainsRequest{})
	return resp.GetBrains(), base.WrapRPC("list Brains", err)
}
