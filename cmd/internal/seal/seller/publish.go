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
	"github.com/cerberus-host/cerberus/client/publish"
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

// A Publication is a list or a Brain that is ready to be published.
type Publication struct {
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

// OpenPublication reads the files of a source. It calls no node, so that a wrong path is reported
// at once. The caller must close the result.
func OpenPublication(s Source) (*Publication, error) {
	file, err := os.Open(s.File)
	if err != nil {
		return nil, usage.Errorf("open the file to publish: %w", err)
	}

	p := &Publication{file: file, keepAs: s.KeepAs}
	if err := p.read(s); err != nil {
		p.Close()
		return nil, err
	}
	return p, nil
}

// Close closes the publication's file.
func (p *Publication) Close() {
	_ = p.file.Close() // Nothing was written.
}

func (p *Publication) read(s Source) (err error) {
	head := make([]byte, 64)
	n, _ := io.ReadFull(p.file, head) // A short or unreadable file is of neither kind.
	head = head[:n]

	switch {
	case list.IsFile(head):
		return p.readList(s)
	case bytes.HasPrefix(head, []byte("\x00asm")):
		p.module, p.model, err = ReadBrain(s.File, s.Model)
		return err
	default:
		return usage.Errorf("%s is neither a list nor a module: pass the file that `cerberus seal "+
			"build` or `cerberus brain import --sealed` writes", s.File)
	}
}

func (p *Publication) readList(s Source) error {
	if s.Model != "" || s.KeepAs != "" {
		return usage.Errorf("a list has no model: leave out --model and --keep-previous")
	}

	info, err := p.file.Stat()
	if err != nil {
		return fmt.Errorf("open the list: %w", err)
	}
	p.listBytes = info.Size()

	edition, err := list.OpenFile(p.file, p.listBytes)
	if err != nil {
		return usage.Wrap(err)
	}

	home, err := s.Home()
	if err != nil {
		return err
	}

	p.key, err = list.LoadKey(home, edition.Header)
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

// Published is the result of [Publication.Publish].
type Published struct {
	Status *publish.SealStatus
	// Replaced is nil unless the seal had another model.
	Replaced *Replacement
}

// Publish seals the list or Brain to its members.
func (p *Publication) Publish(
	ctx context.Context, c *client.Client, terms publish.SealTerms,
) (done Published, err error) {
	if p.key != nil {
		done.Status, err = publish.New(c).PublishList(ctx, p.file, p.listBytes, p.key.Bytes(), terms)
		return done, err
	}

	done.Replaced, err = p.prepareReplacement(ctx, c, terms.Name)
	if err != nil {
		return done, err
	}

	done.Status, err = publish.New(c).PublishSealedBrain(ctx, p.module, p.model, terms)
	if err == nil && done.Replaced != nil && done.Replaced.Withdrawal != nil {
		done.Replaced.Withdrawal.File = archivedFile(c, done.Replaced.module)
	}
	return done, err
}

// prepareReplacement finds the model that will be replaced, and copies its seal if that is to
// be kept. It returns nil if there is no such model.
func (p *Publication) prepareReplacement(
	ctx context.Context, c *client.Client, name string,
) (replaced *Replacement, _ error) {
	manifest, err := abi.ModuleManifest(p.module)
	if err != nil {
		return nil, usage.Wrap(err)
	}
	name = cmp.Or(name, manifest.Name)

	seals, err := c.Seals(ctx)
	if err != nil {
		return nil, err
	}

	i := slices.IndexFunc(seals, func(s *client.Seal) bool {
		return s.Name == name && s.Kind == client.SealBrain && s.Subject != abi.SumDigest(p.module)
	})
	if i >= 0 {
		version := c.SealVersion(ctx, seals[i])
		replaced = &Replacement{
			Version: version, SameVersion: version == manifest.Version, KeptAs: p.keepAs,
			module: seals[i].Subject,
		}
		if p.keepAs == "" {
			replaced.Withdrawal = findWithdrawal(ctx, c, seals[i], seals)
		}
	}

	if p.keepAs == "" {
		return replaced, nil
	}
	if replaced == nil {
		return nil, usage.Errorf("%s has no other model to keep: leave out --keep-previous", name)
	}
	if err := publish.New(c).KeepSeal(ctx, name, p.keepAs); err != nil {
		return nil, fmt.Errorf("--keep-previous: %w", err)
	}
	return replaced, nil
}
