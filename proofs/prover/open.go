package prover

import (
	"errors"
	"fmt"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"github.com/cerberus-host/cerberus/proofs/identity"
	"github.com/cerberus-host/cerberus/proofs/internal/protocol"
	"github.com/cerberus-host/cerberus/proofs/internal/publics"
	"github.com/cerberus-host/cerberus/proofs/opening"
)

// reduce states the claims, folds everything into one vector and has it opened.
func (j *job) reduce() error {
	linear, powers, err := j.claim()
	if err != nil {
		return err
	}
	c := &sumCheck{
		job: j, claim: linear, powers: powers, last: j.matrix.Powers(j.ch.Rho),
		eq: []fr.Element{fr.One()},
	}
	running := linear.Target
	challenges := make([]fr.Element, j.shape.Rounds)
	for i := range j.shape.Rounds {
		round, err := c.round(1 << (j.shape.Rounds - i))
		if err != nil {
			return err
		}
		j.proof.SumCheck = append(j.proof.SumCheck, round)
		challenges[i] = j.session.SumCheck(round)
		running = protocol.Reduce(running, round, challenges[i])
		c.bind(challenges[i])
	}
	if err := c.make(1); err != nil {
		return err
	}
	own, public := folded{vector: c.w[0]}, c.y[0]
	own.S = running
	if j.member == nil {
		return j.open(own, public)
	}
	own.C, err = j.shape.Fold(linear, protocol.EqWeights(challenges), j.request.Keys, j.proof)
	if err != nil {
		return err
	}
	return j.member.open(j, own, public)
}

// open opens what a proof that is made alone is folded into.
func (j *job) open(own folded, public []fr.Element) error {
	j.tell(PhaseOpen, 0, 1)
	var err error
	j.proof.Opening, err = j.prover.cfg.Setup.Open(j.ctx, own.vector, public, own.S)
	if errors.Is(err, opening.ErrOpening) {
		// The identities do not hold over the integers: a quotient was right by chance modulo
		// the words.
		return fmt.Errorf("%w: the claims do not hold: %w", identity.ErrWitness, err)
	}
	j.tell(PhaseOpen, 1, 1)
	return err
}

// claim states the values of products' factors at gamma and reduces everything to one linear
// claim. It returns it with the powers of gamma.
func (j *job) claim() (*protocol.Claim, []fr.Element, error) {
	s := j.request.System
	powers := protocol.Powers(j.ch.Gamma, j.shape.Degree)
	evaluator := protocol.NewEvaluator(powers)
	j.proof.Claims = make([]fr.Element, len(s.Claims))
	err := j.parallel(PhaseOpen, len(s.Claims), func(_, i int) error {
		w, err := j.coeffs(s.Claims[i].Poly)
		if err != nil {
			return err
		}
		rotated := make([]int64, len(w))
		identity.Rotate(rotated, w, s.Claims[i].Galois)
		j.proof.Claims[i] = evaluator.Eval(rotated)
		return nil
	})
	if err != nil {
		return nil, nil, err
	}
	j.ch.Rho, j.ch.Tau = j.session.Claims(j.proof.Claims)
	task := publics.Task{System: s, Public: j.request.Public}
	known, err := publics.Evaluate(j.ctx, task, powers, j.prover.cfg.Cores)
	if err != nil {
		return nil, nil, err
	}
	return j.shape.Claim(&j.ch, known, j.proof.Claims, j.proof.Projections), powers, nil
}
