package prover

import (
	"fmt"
	"slices"

	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
)

// combine commits to the polynomials over the field, which depend on delta, and draws gamma.
func (j *job) combine() error {
	lists := j.summandsOfH()
	if j.shape.Summed() {
		lists = append(lists, j.summandsOfL())
	}

	j.overField = make([][]fr.Element, len(lists))
	for i, list := range lists {
		j.tell(PhaseCombine, i, len(lists))
		j.overField[i] = make([]fr.Element, j.shape.Degree)
		if err := j.foldAll(j.overField[i], list); err != nil {
			return err
		}
	}

	j.high = nil
	if j.shape.Summed() {
		j.quotients = nil
	}
	return j.commitOverField()
}

// summandsOfH returns, for each block of H, the digits of all combinations' quotients by X^N+1 with
// their weights.
func (j *job) summandsOfH() [][]weighed {
	radices := make([]fr.Element, len(j.words))
	radices[0].SetOne()
	for k, w := range j.words[:len(j.words)-1] {
		radices[k+1].SetUint64(w.m.Value())
		radices[k+1].Mul(&radices[k+1], &radices[k])
	}

	n, weights := j.shape.Degree, slices.Concat(j.shape.CombinationWeights(j.ch.Delta)...)
	lists := make([][]weighed, j.request.System.HBlocks)
	for b := range lists {
		for at, digits := range j.high {
			for k, w := range digits {
				part := weighed{w: w[b*n : (b+1)*n]}
				part.weight.Mul(&weights[at], &radices[k])
				lists[b] = append(lists[b], part)
			}
		}
	}
	return lists
}

// summandsOfL returns the quotients with their weights.
func (j *job) summandsOfL() []weighed {
	list := make([]weighed, len(j.quotients))
	for i, weight := range j.shape.QuotientWeights(j.ch.Delta) {
		list[i] = weighed{w: j.quotients[i], weight: weight}
	}
	return list
}

// stretch is the number of coefficients that a core works on at a time.
const stretch = 512

// foldAll adds weighed polynomials, a stretch of coefficients on each free core.
func (j *job) foldAll(out []fr.Element, list []weighed) error {
	j.prover.cfg.Cores.Each((len(out)+stretch-1)/stretch, func(k int) {
		low, high := k*stretch, min((k+1)*stretch, len(out))
		j.folder.fold(out[low:high], list, low)
	})
	return j.ctx.Err()
}

// commitOverField commits to H and L, and draws gamma.
func (j *job) commitOverField() error {
	blocks := j.shape.Blocks
	j.proof.H = make([]bn254.G1Affine, j.shape.HPoints())
	err := j.parallel(PhaseCombine, len(j.proof.H), func(_, i int) error {
		var err error
		part := block(j, j.overField[i/blocks], i%blocks)
		if j.proof.H[i], err = j.prover.cfg.Setup.CommitScalars(part); err != nil {
			return fmt.Errorf("commit to a sum of quotients: %w", err)
		}
		return nil
	})
	j.ch.Gamma = j.session.H(j.proof.H)
	return err
}
