package draft

import (
	"context"
	"math"
	"math/bits"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/stated"
)

// Proof describes what a public Brain's proofs are worth to its clients.
type Proof struct {
	// Grids are those to which clients round the scores.
	Grids *stated.Grids
	// Marginal reports that the bound on a slot would be too coarse, so that a proof is the default
	// only because of the bound on a decoded value.
	Marginal bool
}

// Notes that tell the author how clients check the answers.
const (
	rerunClass = "so the Brain is of the class rerun: a client checks each answer by doing the " +
		"node's work again, and has no proof to show to others"

	rerunNote    = "no precision can be proven, " + rerunClass
	roundingNote = "rounding to the proven error would change held-out answers, " + rerunClass
	coarseNote   = "the proven error is too coarse to round to, so clients check each answer by doing " +
		"the node's work again, unless they ask for a proof with --attest=wait"
	backwardNote = "its proofs need cluster level 9, and clients with the compiler " +
		string(squeeze.VersionBackward)
)

// chooseCheck gives the manifest the tolerance that can be proven, or else the class rerun.
func chooseCheck(ctx context.Context, out *Deployment) error {
	d, slotBits := out.Draft, out.Costs.ProvenBits
	if d.Manifest.IsSealed() {
		d.promise(slotBits)
		return nil
	}

	// Only a copy is changed, because the work may go on after an interruption.
	compiled, manifest := *out.Compiled, *d.Manifest
	noise, err := Interruptible(ctx, func() (fhe.Noise, error) {
		return guarantee(&compiled, &manifest, slotBits)
	})
	if err != nil {
		return err
	}

	d.promise(manifest.ToleranceBits)
	if d.Manifest.NeedsRerun() {
		return nil
	}

	out.Costs.ProvenBits, _ = precisionOf(d.Manifest, noise)
	d.Proof = &Proof{
		Grids:    stated.GridsOf(d.Manifest, d.Manifest.Outputs, noise),
		Marginal: slotBits < stated.ProvenBitsMin,
	}

	return nil
}

// guarantee sets the manifest's tolerance, which is below 1 if there can be no proof. It returns
// the bound that clients will then find, with the limit on factors that this tolerance allows.
func guarantee(c *fhe.Compiled, m *abi.Manifest, slotBits int) (fhe.Noise, error) {
	m.ToleranceBits = min(toleranceBits, slotBits)
	if slotBits < 1 {
		backward := *c
		backward.Backward = true

		noise, err := backward.Noise()
		if err != nil {
			return fhe.Noise{}, err
		}

		proven, _ := precisionOf(m, noise)
		m.ToleranceBits = min(toleranceBits, proven)
	}
	if m.ToleranceBits < 1 {
		return fhe.Noise{}, nil
	}

	if err := squeeze.BoundNoise(c, squeeze.OptionsFor(m, m.Combinations()[0])); err != nil {
		return fhe.Noise{}, err
	}

	// The compiler prefers the bound on a slot, even with factors too small for ordinary requests.
	if c.FactorMax > 0 && c.FactorMax < FactorMax {
		m.ToleranceBits = 0
	}

	return c.Guarantee()
}

// precisionOf returns the bits of the least precise output, relative to its bound.
func precisionOf(m *abi.Manifest, noise fhe.Noise) (proven, honest int) {
	proven, honest = math.MaxInt, math.MaxInt
	for _, o := range noise.Outputs {
		of := 0
		for _, declared := range m.Outputs {
			if declared.Name == o.Name {
				of = bits.Len(uint(declared.Bound)) - 1
			}
		}

		proven, honest = min(proven, o.ProvenBits+of), min(honest, o.HonestBits+of)
	}

	return proven, honest
}

// promise sets the manifest's tolerance for so many proven bits.
func (d *Draft) promise(provenBits int) {
	m := d.Manifest
	m.ToleranceBits = min(toleranceBits, provenBits)
	if m.ToleranceBits < 1 {
		m.ToleranceBits, m.CheckedBy, d.Proof = 0, abi.CheckRerun, nil
	}
}

// ProvenEverywhere reports whether the Brain has proofs without [squeeze.VersionBackward], which
// older clusters and clients lack.
func (d *Draft) ProvenEverywhere() bool {
	return !d.Manifest.NeedsRerun() && (d.Proof == nil || !d.Proof.Grids.Backward)
}

// PreferRerun takes a Brain's proofs away, because rounding to their bound changes its answers.
func (d *Draft) PreferRerun() {
	d.promise(0)
	d.Report.Costs.ProvenBits = 0
	d.Notes = append(d.Notes, roundingNote)
}

// ProofNotes returns what the author must know about a Brain that has proofs.
func (d *Draft) ProofNotes() []string {
	switch {
	case d.Proof == nil:
		return nil
	case d.Proof.Grids.Backward:
		return []string{backwardNote}
	case d.Proof.Grids.PrefersRerun():
		return []string{coarseNote}
	default:
		return nil
	}
}
