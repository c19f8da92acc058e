package verifier

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/identity"
	"github.com/cerberus-host/cerberus/proofs/internal/protocol"
	"github.com/cerberus-host/cerberus/proofs/internal/publics"
	"github.com/cerberus-host/cerberus/proofs/opening"
)

// Request holds the values that a proof is verified against. All fields except Keys, Projections
// and Now are required.
type Request struct {
	// System is that of the Plan which the caller derived.
	System *identity.System
	// Statement is the digest of the statement that the caller built from its own data. It must
	// cover everything in Public: the challenges depend on that through it alone.
	Statement abi.Digest
	// Public are inputs, outputs, constants and keys, whose digests the caller compared.
	Public *identity.Publics
	// Setup is the caller's own, never one that came with the proof.
	Setup opening.Verifier
	// Keys are the commitments of the key polynomials, in the order of the System, if it was
	// built with committed keys: those of a keyset.Checked.
	Keys [][]bn254.G1Affine
	// Projections, if not nil, caches the projection that the proofs of a batch share.
	Projections *protocol.Projections
	// Now is the clock for timings; nil means that none are taken.
	Now func() time.Time
}

// Verify returns a Report if the proof holds. Otherwise the error wraps
// protocol.ErrEncoding, protocol.ErrShape, identity.ErrBound, identity.ErrPublic,
// [ErrProjection], [ErrOpening], [ErrRequest] or the context's error. It uses all cores.
func Verify(ctx context.Context, r Request, proof []byte) (*Report, error) {
	if r.System == nil || r.Public == nil || r.Setup == nil || r.Statement.IsZero() {
		return nil, fmt.Errorf("%w: incomplete request", ErrRequest)
	}
	if r.Now == nil {
		r.Now = func() time.Time { return time.Time{} }
	}
	watch := &stopwatch{now: r.Now, last: r.Now()}
	if err := r.System.Check(); err != nil {
		return nil, err
	}
	if err := r.Public.Check(r.System); err != nil {
		return nil, err
	}
	sh, err := protocol.NewShape(r.System, r.Setup.Size(), r.Setup.OpeningBytes())
	if err != nil {
		return nil, err
	}
	if len(r.Keys) != len(sh.Keys) || slices.ContainsFunc(r.Keys,
		func(points []bn254.G1Affine) bool { return len(points) != sh.Blocks }) {
		return nil, fmt.Errorf("%w: %d key commitments, which must be %d of %d points", ErrRequest,
			len(r.Keys), len(sh.Keys), sh.Blocks)
	}
	p, err := protocol.Decode(sh, proof)
	if err != nil {
		return nil, err
	}
	c := &check{ctx: ctx, request: r, shape: sh, proof: p, watch: watch}
	watch.lap(&c.took.Decode)
	if err := c.run(); err != nil {
		return nil, err
	}
	report := newReport(sh, r.Setup, len(proof), p.Place.Depth)
	report.Durations = c.took
	return report, nil
}

// stopwatch measures stretches of a verification.
type stopwatch struct {
	now  func() time.Time
	last time.Time
}

// lap writes the time since the last lap.
func (s *stopwatch) lap(took *time.Duration) {
	now := s.now()
	*took, s.last = now.Sub(s.last), now
}

// check is one verification.
type check struct {
	ctx     context.Context //nolint:containedctx // lives as long as the call
	request Request
	shape   *protocol.Shape
	proof   *protocol.Proof
	watch   *stopwatch
	took    Durations
}

// run follows the transcript. Everything that the opening is checked with is computed here:
// commitment, public vector and claim. There is nothing to compare before that: the rounds
// of the sum-check only reduce the claim, whatever they say.
func (c *check) run() error {
	sh, p := c.shape, c.proof
	session := protocol.NewBatchSession(sh, c.request.Statement, c.request.Setup.Digest(),
		p.Place.Depth, p.Place.Meet())
	var ch protocol.Challenges
	ch.Combinations = session.Wires(c.request.Keys, p.Wires)
	matrix := c.request.Projections.New(session.ProjectionSeed(p.Quotients), sh.Degree)
	if err := c.projections(); err != nil {
		return err
	}
	ch.Delta = session.Projections(p.Projections)
	ch.Gamma = session.H(p.H)
	ch.Rho, ch.Tau = session.Claims(p.Claims)
	c.watch.lap(&c.took.Transcript)
	powers := protocol.Powers(ch.Gamma, sh.Degree)
	task := publics.Task{System: sh.System, Public: c.request.Public}
	values, err := publics.Evaluate(c.ctx, task, powers, publics.NewAllCores())
	if err != nil {
		return err
	}
	c.watch.lap(&c.took.Public)
	claim := sh.Claim(&ch, values, p.Claims, p.Projections)
	running := claim.Target
	challenges := make([]fr.Element, sh.Rounds)
	for i, round := range p.SumCheck {
		challenges[i] = session.SumCheck(round)
		running = protocol.Reduce(running, round, challenges[i])
	}
	eq := protocol.EqWeights(challenges)
	commitment, err := sh.Fold(claim, eq, c.request.Keys, p)
	if err != nil {
		return err
	}
	opened := protocol.Product{C: commitment, S: running}
	if sh.Batched() {
		opened = p.Place.Root(opened, session.Last())
	}
	public := sh.CombineVectors(powers, matrix.Powers(ch.Rho), eq)
	c.watch.lap(&c.took.Fold)
	if err := c.ctx.Err(); err != nil {
		return err
	}
	err = c.request.Setup.Verify(opened.C, public, opened.S, p.Opening)
	c.watch.lap(&c.took.Opening)
	if errors.Is(err, opening.ErrOpening) {
		return fmt.Errorf("%w: %w", ErrOpening, err)
	}
	return err
}

// projections checks that every wire and quotient is small.
func (c *check) projections() error {
	s := c.shape.System
	for i, poly := range c.shape.Projected() {
		if !protocol.Accept(&c.proof.Projections[i], c.shape.Degree, s.Polys[poly].Bound) {
			return fmt.Errorf("%w: %s of step %d", ErrProjection, s.Polys[poly].Kind,
				s.Polys[poly].Step)
		}
	}
	return nil
}
