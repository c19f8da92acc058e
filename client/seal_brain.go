package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/client/internal/ckks"
	"github.com/cerberus-host/cerberus/client/internal/members"
	"github.com/cerberus-host/cerberus/client/internal/seals"
	"github.com/cerberus-host/cerberus/internal/seal/face"
	"github.com/cerberus-host/cerberus/internal/seal/garble"
)

// sealedKeyLabel separates the names of the keys for sealed Brains from every other digest.
const sealedKeyLabel = "cerberus client sealed key name v1"

// sealedPrefix begins the names of those keys.
const sealedPrefix = "sealed-"

// sealedBrain replaces the model and Plans of a [Brain] that is sealed. It is empty in a
// [Description].
type sealedBrain struct {
	seal *seals.Ref
	// oneNode, twoSigners and signers are those of [OpenOptions].
	oneNode, twoSigners bool
	signers             members.Signers
	history             *memberHistory
	// pinned reports that the Brain was opened by its digest.
	pinned bool
	// proxyWait is [exchange.Config.ProxyWait].
	proxyWait atomic.Int64

	// options are those with which the plans are loaded.
	options ckks.Options
	plans   ckks.Module

	mode GarbledMode
	// garbled is nil unless the author allows garbled rows.
	garbled *garble.Face
	// ownKeys is [Brain.OwnKeys].
	ownKeys bool
}

// Sealed reports whether the Brain's model stays with the members of a seal. Such a Brain answers
// [Brain.Ask] with rounded scores on the word of its members. Sealed Brains are experimental.
func (b *Brain) Sealed() bool { return b.sealed != nil }

// HasBlocks reports whether the Brain is sealed and answers the rows of a table in blocks. A block
// counts and costs as much as its rows asked one by one, and takes much less time.
func (b *Brain) HasBlocks() bool { return b.traits.hasBlocks }

// BlockRows returns the most rows that the Brain answers in one block, or 1 if it has no blocks.
// A table is fastest if each [Stream] has many times as many rows.
func (b *Brain) BlockRows() int { return max(1, b.traits.blockRows) }

// Sealed reports whether the Brain is sealed; see [Brain.Sealed].
func (d *Description) Sealed() bool { return d.brain.Sealed() }

// openSealed finishes [Client.Open] for the Brain of a seal, which the user has called name.
func (b *Brain) openSealed(
	ctx context.Context, name string, s *Seal, opts OpenOptions, pinned bool, ahead *preload,
) (*Brain, error) {
	b.sealed = &sealedBrain{
		seal: seals.NewRef(s), oneNode: opts.OneNode, pinned: pinned, mode: opts.Garbled,
		options:    ckks.Options{NoLongBlocks: opts.NoLongBlocks, LimitKeyUse: opts.LimitKeyUse},
		twoSigners: opts.TwoSigners, signers: slices.Clone(opts.Signers),
		history: &memberHistory{client: b.client, name: cmp.Or(s.KeptFor, s.Name)},
	}
	b.sealed.history.note(ctx, s.Signed)
	if err := b.sealed.signers.Check(s.Signed); err != nil {
		return nil, err
	}
	if opts.TwoSigners && !opts.OneNode && len(s.Members) == 1 {
		return nil, b.checkAlone(s.Signed)
	}
	if b.shareable {
		return nil, b.unlessSealed("its members sign its answers, so there is no proof to pass on; " +
			"serve it without --proofs")
	}
	if b.attest != AttestDefault {
		return nil, b.unlessSealed("a proof or a rerun needs the model, so its members sign the answer " +
			"instead; ask without --attest")
	}
	if len(b.regions) > 0 {
		return nil, b.unlessSealed("its questions go to the members that its author chose, in any " +
			"region; ask without --region")
	}
	// Members that lie together can put parts of the secret key into a score. If that score reaches
	// them, the key must protect nothing but the questions to this module of this author.
	d := abi.LabelledDigest(sealedKeyLabel, []byte(b.keyName), s.Author[:], s.Subject[:])
	b.keyName = fmt.Sprintf("%s%x", sealedPrefix, d[:20])
	if err := b.load(ctx, ahead); err != nil {
		return nil, err
	}
	if err := b.checkGarbled(name, opts); err != nil {
		return nil, err
	}
	if err := b.isolate(name, opts); err != nil {
		return nil, err
	}
	b.traits = sealedWay{b}.traits() // Isolation has chosen the protocol.
	return b, nil
}

// unlessSealed returns a usage error with the given reason if the Brain is sealed.
func (b *Brain) unlessSealed(reason string) error {
	if b.sealed == nil {
		return nil
	}
	return fmt.Errorf("%w: Brain %s is sealed: %s", ErrUsage, b.name, reason)
}

// needsModel refuses to evaluate a sealed Brain on this machine.
func (b *Brain) needsModel() error {
	return b.unlessSealed("only its members have the model, so it cannot be evaluated in clear")
}

// loadFace reads and checks the face of a sealed module.
func (b *Brain) loadFace(module []byte) error {
	if b.sealed == nil {
		return fmt.Errorf("%w: the node offers the sealed module of %s as a public Brain",
			ErrVerification, b.name)
	}

	faces, err := face.Read(module)
	if err == nil {
		opts := b.sealed.options
		opts.Params = b.client.params
		b.sealed.plans, err = ckks.Load(faces, opts)
	}
	if errors.Is(err, ckks.ErrKeyNotRenewed) {
		return fmt.Errorf("%w: --limit-key-use cannot protect Brain %s, because %w; ask without the "+
			"flag only if its vendor sees none of your decisions", ErrUsage, b.name, err)
	}
	if err != nil {
		return fmt.Errorf("%w: Brain %s: %w", ErrVerification, b.name, err)
	}

	b.sealed.garbled = faces.Garbled
	b.traits = sealedWay{b}.traits()
	return nil
}

// analysis returns the findings of a sealed Brain's build, which are zero if there are none.
func (b *Brain) analysis() about.Analysis {
	if b.texts == nil || b.texts.Analysis == nil {
		return about.Analysis{}
	}
	return *b.texts.Analysis
}

// fidelity returns the [Precision.Model] of a sealed Brain.
func (b *Brain) fidelity() string {
	switch f := b.sealed.plans.Face(); {
	case b.analysis().Overflows:
	case f.Forest != nil && !f.Forest.Approximate:
		return ModelExact
	case b.manifest.StatesErrors() || b.manifest.Answer.Errors != "":
		return ModelBounded
	}
	return ModelApproximate
}

// largestErrors returns the largest error that any protocol states for each output.
func (b *Brain) largestErrors() map[string]float64 {
	return b.sealed.plans.LargestErrors(b.analysis())
}

// QuestionsMin returns the fewest questions that one call counts and costs. It exceeds 1 only for
// the largest sealed forests, which answer nothing smaller than a block.
func (b *Brain) QuestionsMin() int { return max(1, b.traits.questionsMin) }

// Seal returns the newest known seal of a Brain, or nil if the Brain is public.
func (b *Brain) Seal() *Seal {
	if b.sealed == nil {
		return nil
	}
	return b.sealed.seal.Load()
}
