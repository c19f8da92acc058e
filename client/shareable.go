package client

import (
	"context"
	"fmt"
)

// Rounding and renewal let any answer be passed on together with its bundle. With
// OpenOptions.Shareable, a Brain also checks before its first question that each answer has one.

// shareableKeySetBytesMax bounds the evaluation keys, which every pack includes.
const shareableKeySetBytesMax = 256 << 20

// checkShareable makes a shareable public Brain wait for its proofs, and refuses it if its answers
// would have none.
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
			if size := b.keyOrder(d.plan).Need.Bytes(d.plan.Params); size > shareableKeySetBytesMax {
				return b.notShareable("each would include %d MiB of evaluation keys, and the limit is %d; "+
					"serve it without --proofs", size>>20, shareableKeySetBytesMax>>20)
			}
		}
	}
	return nil
}

func (b *Brain) notShareable(format string, args ...any) error {
	reason := fmt.Sprintf(format, args...)
	return fmt.Errorf("%w: the proofs of %s cannot be passed on: %s", ErrUsage, b.name, reason)
}

// labelNotice is [Precision.LabelNotice], without advice that a shareable Brain would refuse.
func (b *Brain) labelNotice(p *Precision) string {
	if b.shareable && p != nil && p.Label == LabelOpen && !p.Borderline {
		return "the label is open: encryption, or the rounding of the scores, may have changed it"
	}
	return p.LabelNotice()
}
