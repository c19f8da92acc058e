package offer

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/seal"
)

// IsPath reports whether an argument names an offer's file. No name of a Brain has a path
// separator, so no file can take the place of one.
func IsPath(arg string) bool {
	return strings.ContainsAny(arg, "/"+string(filepath.Separator)) &&
		!strings.HasSuffix(arg, ".wasm")
}

// A File is an offer with a valid signature, and the place from which it was read.
type File struct {
	*Offer

	// path is absolute.
	path string
	text []byte
}

// Read reads an offer's file, and verifies its signature.
func Read(path string) (*File, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, usage.Errorf("read the offer: %w", err)
	}
	defer func() { _ = file.Close() }() // Nothing was written.

	text, err := io.ReadAll(io.LimitReader(file, BytesMax+1))
	if err != nil {
		return nil, usage.Errorf("read the offer: %w", err)
	}

	o, err := Parse(text)
	if errors.Is(err, ErrChanged) {
		return nil, fmt.Errorf("%w: %s: %w; ask the vendor for the original", client.ErrVerification,
			path, err)
	}
	if err != nil {
		return nil, usage.Errorf("%s: %w", path, err)
	}

	absolute, err := filepath.Abs(path)
	if err != nil {
		return nil, fmt.Errorf("read the offer: %w", err)
	}
	return &File{Offer: o, path: absolute, text: text}, nil
}

// A Buyer is a client, with what its user has typed.
type Buyer struct {
	Client *client.Client
	// Store is the client's store.
	Store client.Store
	// Author, if not zero, must have signed the offer, and may then differ from the pinned one.
	Author abi.Address
	// AcceptNew lets the offer differ from all pins.
	AcceptNew bool
}

// Check refuses an offer that is foreign or expired, or that differs from the buyer's pins. It
// contacts no node, and changes nothing.
func (b Buyer) Check(f *File, now time.Time) error {
	switch self := b.Client.Address(); {
	case f.Buyer != self:
		return fmt.Errorf("%w: the offer is for the buyer %s, but you are %s; pass that buyer's --home "+
			"or --identity, or ask the vendor for your own offer", client.ErrRefused, f.Buyer, self)
	case !b.Author.IsZero() && b.Author != f.Author:
		return fmt.Errorf("%w: the offer is signed by %s, not by %s", client.ErrVerification, f.Author,
			b.Author)
	case seal.Day(now).After(f.LastDay):
		return fmt.Errorf("%w: the offer expired after %s (UTC); ask the vendor for a new one, which "+
			"needs no new purchase", client.ErrRefused, f.LastDay.Format(time.DateOnly))
	case b.AcceptNew:
		return nil
	}

	pins, err := b.relatedPins(f)
	if err != nil {
		return err
	}

	for _, p := range pins {
		if change := b.change(p, f.Offer); change != "" {
			return fmt.Errorf("%w: %w: the offer of %s has %s; if the vendor confirms that, retry with "+
				"--accept-new", client.ErrRefused, client.ErrChanged, f.Name, change)
		}
	}
	return nil
}

// A pin is what the buyer has accepted under one name. Its author or its module can be zero.
type pin struct {
	cluster, name string
	author        abi.Address
	module        abi.Digest
}

// change describes how an offer differs from a pin, or returns "".
func (b Buyer) change(p pin, o *Offer) string {
	differs := func(what string, is, was any) string {
		return fmt.Sprintf("the %s %s, but you have used %q with %s", what, is, p.name, was)
	}

	switch {
	case b.Author.IsZero() && !p.author.IsZero() && p.author != o.Author:
		return differs("author", o.Author, p.author)
	case !p.module.IsZero() && p.module != o.Module:
		return differs("model", o.Module, p.module)
	case p.cluster != o.Cluster:
		return differs("cluster", o.Cluster, p.cluster)
	}
	return ""
}

// relatedPins returns the pins with which an offer must agree. An offer chooses its own name and
// cluster, so the pin under those is not enough: a new one would escape it.
func (b Buyer) relatedPins(f *File) ([]pin, error) {
	var related []pin

	// The path is the only name that the user has chosen.
	last, err := b.lastOffer(f)
	if err != nil {
		return nil, err
	}
	if last != nil {
		related = append(related, pin{last.Cluster, last.Name, last.Author, last.Module})
	}

	pins, err := b.pins()
	if err != nil {
		return nil, err
	}

	// Whoever has accepted this very seal has settled its conflicts with other names and clusters.
	own, known := pins[f.Cluster+"/"+f.Name]
	if known && !own.author.IsZero() && !own.module.IsZero() {
		return append(related, own), nil
	}

	for _, key := range slices.Sorted(maps.Keys(pins)) {
		if p := pins[key]; p.name == f.Name || p.module == f.Module {
			related = append(related, p)
		}
	}
	return related, nil
}

// pins joins the client's pins of authors and modules. The keys are the cluster's id and the name,
// joined by "/".
func (b Buyer) pins() (map[string]pin, error) {
	lock, err := b.Client.Pins()
	if err != nil {
		return nil, err
	}

	authors, err := b.Client.SealAuthors()
	if err != nil {
		return nil, err
	}

	pins := make(map[string]pin)
	for _, key := range slices.AppendSeq(slices.Collect(maps.Keys(authors)), maps.Keys(lock.Brains)) {
		cluster, name, _ := strings.Cut(key, "/")
		pins[key] = pin{cluster, name, authors[key], lock.Brains[key]}
	}
	return pins, nil
}

// storeName returns where the store keeps the last offer that was accepted from the file's path.
func (f *File) storeName() string {
	digest := abi.SumDigest([]byte(f.path))
	return "offers/" + hex.EncodeToString(digest[:])
}

// lastOffer returns the offer that was last accepted from the path of f, or nil.
func (b Buyer) lastOffer(f *File) (*Offer, error) {
	text, err := b.Store.Read(f.storeName())
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil //nolint:nilnil // A first use is no error.
	}
	if err != nil {
		return nil, err
	}

	last, err := Parse(text)
	if err != nil {
		return nil, fmt.Errorf("%w: %s is corrupt: %w; retry with --accept-new to pin again",
			client.ErrStore, f.storeName(), err)
	}
	return last, nil
}

// Accept compares an offer that has passed [Buyer.Check] with the cluster, and pins its author and
// its module. It returns the seal that has the module now.
func (b Buyer) Accept(ctx context.Context, f *File) (*client.Seal, error) {
	status, err := b.Client.Connect(ctx, false)
	if err != nil {
		return nil, err
	}
	if id := hex.EncodeToString(status.GetClusterId()); id != f.Cluster {
		return nil, fmt.Errorf("%w: the offer is for cluster %.16s…, but the node at %s belongs to "+
			"%.16s…; check --node, or ask the vendor for a new offer", client.ErrRefused, f.Cluster,
			b.Client.Node(), id)
	}

	s, err := b.findSeal(ctx, f.Offer)
	if err != nil {
		return nil, err
	}

	// Opening a reference with a digest pins no module.
	if err := b.Client.AcceptModule(ctx, f.Name, f.Module); err != nil {
		return nil, err
	}
	if last, _ := b.Store.Read(f.storeName()); bytes.Equal(last, f.text) {
		return s, nil
	}
	return s, b.Store.Write(f.storeName(), f.text)
}

// findSeal returns the author's seal of the offered module, which can be a kept version.
func (b Buyer) findSeal(ctx context.Context, o *Offer) (*client.Seal, error) {
	s, err := b.Client.Seal(ctx, o.Name, client.SealOptions{Author: o.Author})
	if err != nil || s.Subject == o.Module {
		return s, err
	}

	seals, err := b.Client.Seals(ctx)
	if err != nil {
		return nil, err
	}

	for _, kept := range seals {
		if kept.Author == o.Author && kept.Subject == o.Module {
			return kept, nil
		}
	}
	return nil, fmt.Errorf("%w: the vendor has withdrawn the version of %s that the offer names; ask "+
		"for a new offer", client.ErrRefused, o.Name)
}
