package client

import (
	"context"
	"fmt"
	"math"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/keyring"
	"github.com/cerberus-host/cerberus/fhe"
)

// A bundle has the ciphertexts of its task, and each exact score of one is a linear equation in the
// secret key. Two measures let a Brain that was opened with OpenOptions.Shareable reveal both.
//
// The proof confines a score to an interval around the plain result, whatever the node did. Rounded
// to multiples of that interval's radius, a score has at most three possible values. That happens
// before decode runs, so labels, texts and errors reveal no more than the numbers do.
//
// A key of degree N is then replaced before it has opened more than N/8 scores. That is half the
// number for which docs/security/protocol.md estimates the remaining security.

// ShareableFor is how long a client with [OpenOptions.Shareable] leaves the evaluation keys of a
// replaced key in the cluster. Without them, the proofs under that key cannot be verified.
const ShareableFor = time.Hour

// shareableKeySetBytesMax bounds the evaluation keys, which every renewal uploads and every pack
// includes.
const shareableKeySetBytesMax = 256 << 20

// roundingStepsMin is the fewest rounded values that an output must have up to its bound.
const roundingStepsMin = 16

// keyScoresMax returns the number of rounded scores that a renewed key may open.
func keyScoresMax(p *fhe.Params) int { return p.N() / 8 }

// scoresPerRow returns the number of decrypted values that decode can read.
func (b *Brain) scoresPerRow(args abi.Args) int {
	n := 0
	for _, output := range b.manifest.OutputsFor(args) {
		n += output.Length
	}
	return n
}

// places returns the number of questions that one task of a Plan may answer.
func (b *Brain) places(d *derived, args abi.Args) int {
	if !b.shareable {
		return d.places()
	}
	return min(d.places(), keyScoresMax(d.plan.Params)/b.scoresPerRow(args))
}

// checkShareable makes a shareable public Brain wait for its proofs, and refuses it if its answers
// would have none or could not be passed on safely.
func (b *Brain) checkShareable(ctx context.Context) error {
	switch {
	case !b.shareable:
		return nil
	case b.language != nil || b.manifest.NeedsRerun():
		return b.notShareable("nodes do not prove this kind of Brain; serve it without --proofs")
	case b.attest != AttestDefault && b.attest != AttestWait:
		return b.notShareable("each must be verified before its answer is decrypted; omit --attest")
	case b.setup.IsZero():
		return b.notShareable("the cluster has no proving setup; its operator can add one " +
			"(`cerberus setup --help`)")
	}
	b.attest = AttestWait

	if _, err := b.proving(ctx); err != nil { // A server should not start with an untrusted setup.
		return err
	}

	for _, args := range b.manifest.Combinations() {
		one, err := b.derive(ctx, args)
		if err != nil {
			return err
		}
		many, err := b.deriveMany(ctx, args)
		if err != nil {
			return err
		}

		for _, d := range []*derived{one, many} {
			if err := b.checkShareablePlan(ctx, d, args); err != nil {
				return err
			}
		}
	}
	return nil
}

func (b *Brain) checkShareablePlan(ctx context.Context, d *derived, args abi.Args) error {
	params := d.plan.Params
	if n, most := b.scoresPerRow(args), keyScoresMax(params); n > most {
		return b.notShareable("one answer has %d scores, and a key may reveal only %d; serve it without "+
			"--proofs", n, most)
	}
	if size := b.keyOrder(d.plan).Need.Bytes(params); size > shareableKeySetBytesMax {
		return b.notShareable("each would include %d MiB of evaluation keys, and the limit is %d; serve "+
			"it without --proofs", size>>20, shareableKeySetBytesMax>>20)
	}

	compiled, err := b.constants(ctx, args, d)
	if err != nil {
		return err
	}
	noise, err := compiled.Guarantee()
	if err != nil {
		return b.notShareable("its error has no bound (%v); serve it without --proofs", err)
	}

	steps := provenBounds(noise)
	for _, output := range b.manifest.OutputsFor(args) {
		if step := steps[output.Name]; !(step > 0 && step*roundingStepsMin <= float64(output.Bound)) {
			return b.notShareable("output %s is at most %v, and rounding it to its proven error of %.2g "+
				"would leave too little; serve it without --proofs", output.Name, output.Bound, step)
		}
	}
	return nil
}

func (b *Brain) notShareable(format string, args ...any) error {
	reason := fmt.Sprintf(format, args...)
	return fmt.Errorf("%w: the proofs of %s cannot be passed on: %s", ErrUsage, b.name, reason)
}

// unlessShareable refuses a feature that needs the key after this process has ended.
func (b *Brain) unlessShareable(feature string) error {
	if !b.shareable {
		return nil
	}
	return fmt.Errorf("%w: %s needs a lasting key, but OpenOptions.Shareable renews keys in memory; "+
		"open %s without it", ErrUsage, feature, b.name)
}

// ring returns the renewed keys for a Plan.
func (b *Brain) ring(plan *fhe.Plan) *keyring.Ring {
	root := b.keyOrder(plan)
	root.Linger = ShareableFor

	limit := keyScoresMax(plan.Params)
	if root.Need.IsEmpty() { // A new key then costs nothing, so each task gets its own.
		limit = 1
	}
	return b.client.keyring.ModuleRing(root, b.module, limit)
}

// claimKey sets the renewed key of a task with some rows, and returns the function that releases
// it. Refused rows count too, because a node sees when the key changes.
func (b *Brain) claimKey(ctx context.Context, s *sending, rows int) (release func(), err error) {
	var retired []keyring.Order
	s.renewed, retired, err = b.ring(s.plan).Claim(ctx, rows*b.scoresPerRow(s.args))
	if err != nil {
		return nil, err
	}

	keys := b.client.keyring
	keys.Release(ctx, retired...)
	keys.RevokeDue(ctx)
	return func() { keys.Release(ctx, s.renewed) }, nil
}

// prepareRenewedKeys uploads the next keys for single questions, and revokes those that are due.
func (b *Brain) prepareRenewedKeys(ctx context.Context) error {
	b.client.keyring.RevokeDue(ctx)

	upload := func(k *keyring.Keys) error {
		_, err := b.uploadAll(ctx, b.client.blobs, k, nil, new(Bytes))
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

// roundScores rounds each score to a multiple of its output's proven bound, and returns the bounds
// of the rounded scores.
func roundScores(rows []scores, proven map[string]float64) map[string]float64 {
	bounds := make(map[string]float64, len(proven))
	for name, step := range proven {
		bounds[name] = 1.5 * step
	}

	for _, row := range rows {
		for name, values := range row {
			step := proven[name]
			for i, value := range values {
				// math.Round would reveal the sign of a small value, as that of its zero.
				values[i] = step * math.Floor(value/step+0.5)
			}
		}
	}
	return bounds
}

// noteRounding warns of the numbers that have no stated error. Rounding makes much of the proven
// error real, whereas the noise of an honest node is far smaller.
func noteRounding(replies []Reply, rounding float64) {
	for i, reply := range replies {
		if reply.Err != nil || len(reply.Precision.Numbers) >= len(reply.Answer.Numbers) {
			continue
		}

		notice := fmt.Sprintf("the Brain's raw scores were rounded by up to %.2g so that the proof can "+
			"be passed on, and the effect on this answer's numbers is not known", rounding)
		replies[i].notices = append(replies[i].notices, notice)
	}
}

// labelNotice is [Precision.LabelNotice], without advice that a shareable Brain would refuse.
func (b *Brain) labelNotice(p *Precision) string {
	if b.shareable && p != nil && p.Label == LabelOpen && !p.Borderline {
		return "the label is open: encryption, or the rounding of the scores, may have changed it"
	}
	return p.LabelNotice()
}
