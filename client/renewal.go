package client

import (
	"context"
	"crypto/subtle"
	"encoding/binary"
	"math"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/keyring"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/stated"
)

// A rounded score can still tell two bits about its key. The stored key of a public Brain is
// therefore only a root. The keys that derive from it open at most N/8 scores each, where N is
// their degree; docs/security/checks.md estimates the security that remains.
//
// Releases up to 0.8.0 encrypted under the stored key itself. It still opens their tasks, but
// nothing is sent under it.

// unprovenLinger is how long a replaced key's evaluation keys stay in the cluster if no proof needs
// them. Another process may be about to submit a task with them.
const unprovenLinger = time.Minute

const journalKeyLabel = "cerberus client task key wrap v1"

func (b *Brain) scoresPerRow(args abi.Args) int {
	return stated.ScoresPerRow(b.manifest.OutputsFor(args))
}

// ring returns the renewed keys for a Plan.
func (b *Brain) ring(plan *fhe.Plan) *keyring.Ring {
	root := b.keyOrder(plan)
	root.Linger = keyring.UntilExpiry // A proof can be verified only with the evaluation keys.
	if b.attest.unproven() {
		root.Linger = unprovenLinger
	}

	limit := stated.KeyScoresMax(plan.Params)
	if root.Need.IsEmpty() || needsUnknownKey(plan) { // Without evaluation keys, a key costs nothing.
		limit = 1
	}

	// A bonded pool may be anyone's, so it gets no key of other questions.
	name := b.name
	if b.outsource {
		name += " outsourced"
	}
	return b.client.keyring.BrainRing(root, name, limit)
}

// needsUnknownKey reports whether a Plan's proven bound holds only if the node knows nothing of the
// secret key. That is so for coefficients that are rescaled.
func needsUnknownKey(plan *fhe.Plan) bool {
	coefficients := func(o fhe.PlanOutput) bool { return o.Packing == abi.PackCoeffs }
	rescale := func(s fhe.Step) bool { return s.Op == fhe.StepRescale }
	return slices.ContainsFunc(plan.Outputs, coefficients) && slices.ContainsFunc(plan.Steps, rescale)
}

// chooseKey sets the key of a task, and records a new one in its journal.
func (b *Brain) chooseKey(ctx context.Context, s *sending) (err error) {
	j := s.journaled
	if j.resumed {
		return b.resumeKey(ctx, s, j.entry.Key)
	}
	if err := b.claimKey(ctx, s); err != nil || j.record == nil {
		return err
	}

	if s.key.Renewed() {
		if j.entry.Key, err = b.wrapSeed(ctx, s, s.key.Seed); err != nil {
			return err
		}
	}
	return j.record(j.entry)
}

func (b *Brain) releaseKey(ctx context.Context, s *sending) {
	b.client.keyring.Release(ctx, s.key)
}

// claimKey sets the key of a new task. Refused rows count too, because a node sees when the key
// changes.
func (b *Brain) claimKey(ctx context.Context, s *sending) error {
	if !b.roundsScores() {
		s.key = b.keyOrder(s.plan)
		return nil
	}

	key, retired, err := b.ring(s.plan).Claim(ctx, s.rows*b.scoresPerRow(s.args))
	if err != nil {
		return err
	}

	s.key = key
	b.client.keyring.Release(ctx, retired...)
	b.client.keyring.RevokeDue(ctx)
	return nil
}

// resumeKey sets the key of a task from its journal entry.
func (b *Brain) resumeKey(ctx context.Context, s *sending, wrapped abi.Digest) error {
	s.key = b.keyOrder(s.plan)
	if wrapped.IsZero() {
		s.retired = b.roundsScores()
		return nil
	}

	seed, err := b.wrapSeed(ctx, s, wrapped)
	if err != nil {
		return err
	}

	s.key = b.client.keyring.Recover(s.key, seed)
	return nil
}

// wrapSeed encrypts or decrypts the seed of a task's key for its journal entry.
//
// The key's count covers only this task's rows. Other rows therefore decrypt an unrelated seed, and
// so get a key of their own. So do other copies, with which the same outputs would give new scores.
func (b *Brain) wrapSeed(ctx context.Context, s *sending, seed abi.Digest) (abi.Digest, error) {
	rows := binary.LittleEndian.AppendUint64(nil, uint64(s.rows))
	for _, in := range s.plan.Inputs {
		rows = appendFloats(rows, s.encoded.inputs[in.Name])
	}

	if s.copies > 1 {
		rows = binary.LittleEndian.AppendUint64(rows, uint64(s.copies))
	}

	pad, err := b.client.keyring.WrappingKey(ctx, s.key, journalKeyLabel, s.nonce, s.digest[:], rows)
	if err != nil {
		return abi.Digest{}, err
	}

	subtle.XORBytes(seed[:], seed[:], pad[:])
	return seed, nil
}

func appendFloats(text []byte, values []float64) []byte {
	for _, value := range values {
		text = binary.LittleEndian.AppendUint64(text, math.Float64bits(value))
	}
	return text
}

// prepareRenewedKeys uploads the next keys for single questions, and revokes those that are due.
func (b *Brain) prepareRenewedKeys(ctx context.Context) error {
	b.client.keyring.RevokeDue(ctx)

	upload := func(k *keyring.Keys) error {
		_, err := b.uploadAll(ctx, b.client.conn.Blobs, k, nil, new(Bytes))
		return err
	}

	for _, args := range b.manifest.Combinations() {
		d, err := b.derive(ctx, args)
		if err != nil {
			return err
		}
		if err := b.ring(d.plan).PrepareNext(ctx, upload); err != nil {
			return err
		}
	}
	return nil
}
