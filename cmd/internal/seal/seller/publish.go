package seller

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/modules"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/seal/list"
)

// A Source names what a vendor wants to publish.
type Source struct {
	// File is a built list, or the module of a sealed Brain.
	File string
	// Model is the Brain's model. If it is empty, the model lies beside the module.
	Model string
	// KeepAs, if not empty, is the name under which a replaced model stays on offer.
	KeepAs string
	// Home returns the directory that has the keys of lists.
	Home func() (string, error)
}

// An Offer is a list or a Brain that is ready to be published.
type Offer struct {
	file *os.File

	// key is nil for a Brain.
	key       *list.SecretKey
	listBytes int64

	module, model []byte
	keepAs        string
}

// A Replacement describes the model that a publication has replaced.
type Replacement struct {
	// Version is empty if it is unknown.
	Version string
	// SameVersion reports that the new model has that version too.
	SameVersion bool
	// KeptAs is the name under which the model stays on offer, or is empty.
	KeptAs string
	// Withdrawal is nil unless buyers have lost a version that they could still use.
	Withdrawal *Withdrawal

	module abi.Digest
}

// OpenOffer reads the files of a source. It calls no node, so that a wrong path is reported at
// once. The caller must close the result.
func OpenOffer(s Source) (*Offer, error) {
	file, err := os.Open(s.File)
	if err != nil {
		return nil, usage.Errorf("open the file to publish: %w", err)
	}

	o := &Offer{file: file, keepAs: s.KeepAs}
	if err := o.read(s); err != nil {
		o.Close()
		return nil, err
	}
	return o, nil
}

// Close closes the offer's file.
func (o *Offer) Close() {
	_ = o.file.Close() // Nothing was written.
}

func (o *Offer) read(s Source) (err error) {
	head := make([]byte, 64)
	n, _ := io.ReadFull(o.file, head) // A short or unreadable file is of neither kind.
	head = head[:n]

	switch {
	case list.IsFile(head):
		return o.readList(s)
	case bytes.HasPrefix(head, []byte("\x00asm")):
		o.module, o.model, err = ReadBrain(s.File, s.Model)
		return err
	default:
		return usage.Errorf("%s is neither a list nor a module: pass the file that `cerberus seal "+
			"build` or `cerberus brain import --sealed` writes", s.File)
	}
}

func (o *Offer) readList(s Source) error {
	if s.Model != "" || s.KeepAs != "" {
		return usage.Errorf("a list has no model: leave out --model and --keep-previous")
	}

	info, err := o.file.Stat()
	if err != nil {
		return fmt.Errorf("open the list: %w", err)
	}
	o.listBytes = info.Size()

	edition, err := list.OpenFile(o.file, o.listBytes)
	if err != nil {
		return usage.Wrap(err)
	}

	home, err := s.Home()
	if err != nil {
		return err
	}

	o.key, err = list.LoadKey(home, edition.Header)
	if err != nil {
		return usage.Wrap(err)
	}
	return nil
}

// ReadBrain is like [modules.Open], but reads the model too.
func ReadBrain(file, modelFile string) (module, model []byte, _ error) {
	module, weights, err := modules.Open(file, modelFile)
	if err != nil {
		return nil, nil, err
	}
	defer func() { _ = weights.Close() }() // Nothing was written.

	model, err = io.ReadAll(io.LimitReader(weights, abi.ModelBytesMax+1))
	if err != nil {
		return nil, nil, fmt.Errorf("read the model: %w", err)
	}
	return module, model, nil
}

// Published is the result of [Offer.Publish].
type Published struct {
	Status *client.SealStatus
	// Replaced is nil unless the seal had another model.
	Replaced *Replacement
}

// Publish seals the offer to its members.
func (o *Offer) Publish(
	ctx context.Context, c *client.Client, terms client.SealTerms,
) (p Published, err error) {
	if o.key != nil {
		p.Status, err = c.PublishList(ctx, o.file, o.listBytes, o.key.Bytes(), terms)
		return p, err
	}

	p.Replaced, err = o.prepareReplacement(ctx, c, terms.Name)
	if err != nil {
		return p, err
	}

	p.Status, err = c.PublishSealedBrain(ctx, o.module, o.model, terms)
	if err == nil && p.Replaced != nil && p.Replaced.Withdrawal != nil {
		p.Replaced.Withdrawal.File = archivedFile(c, p.Replaced.module)
	}
	return p, err
}

// prepareReplacement finds the model that the offer will replace, and copies its seal if that is to
// be kept. It returns nil if there is no such model.
func (o *Offer) prepareReplacement(
	ctx context.Context, c *client.Client, name string,
) (replaced *Replacement, _ error) {
	manifest, err := abi.ModuleManifest(o.module)
	if err != nil {
		return nil, usage.Wrap(err)
	}
	name = cmp.Or(name, manifest.Name)

	seals, err := c.Seals(ctx)
	if err != nil {
		return nil, err
	}

	i := slices.IndexFunc(seals, func(s *client.Seal) bool {
		return s.Name == name && s.Kind == client.SealBrain && s.Subject != abi.SumDigest(o.module)
	})
	if i >= 0 {
		version := c.SealVersion(ctx, seals[i])
		replaced = &Replacement{
			Version: version, SameVersion: version == manifest.Version, KeptAs: o.keepAs,
			module: seals[i].Subject,
		}
		if o.keepAs == "" {
			replaced.Withdrawal = findWithdrawal(ctx, c, seals[i], seals)
		}
	}

	if o.keepAs == "" {
		return replaced, nil
	}
	if replaced == nil {
		return nil, usage.Errorf("%s has no other model to keep: leave out --keep-previous", name)
	}
	if err := c.KeepSeal(ctx, name, o.keepAs); err != nil {
		return nil, fmt.Errorf("--keep-previous: %w", err)
	}
	return replaced, nil
}
