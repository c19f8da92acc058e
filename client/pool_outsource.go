package client

import (
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/client/internal/base"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// A crafted ciphertext can put the secret key into a score, so the client never decrypts a
// stranger's result on another party's word.

func (o OpenOptions) checkOutsource() error {
	if o.Outsource && o.Attest.unchecked() {
		return outsourceError("--attest=none or later")
	}
	return nil
}

func outsourceError(flag string) error {
	return fmt.Errorf("%w: a stranger's result must be checked before it is decrypted, so "+
		"--outsource cannot be combined with %s", ErrUsage, flag)
}

// awaitSettled waits until validators have accepted the result of a bonded pool, or the one that
// replaced it. The caller still checks that result.
func (b *Brain) awaitSettled(
	ctx context.Context, task *cerberusv1.Task,
) (*cerberusv1.Task, error) {
	c := b.client
	if !b.outsource {
		return nil, fmt.Errorf("%w: the cluster gave task %.32x to a bonded pool without your consent, "+
			"so its result was not decrypted", ErrVerification, task.GetId())
	}
	const settled = cerberusv1.AttestationState_ATTESTATION_STATE_SETTLED
	req := &cerberusv1.WatchTaskRequest{Id: task.GetId(), UntilSettled: true}
	task, err := c.until(ctx, task, req, func(t *cerberusv1.Task) bool {
		return t.GetAttestation().GetState() >= settled
	})
	if a := task.GetAttestation(); err == nil && a.GetState() != settled {
		err = base.Explain(c.refunded(ctx, task, fmt.Errorf("%w: %w: validators accepted no result of task "+
			"%.32x", ErrVerification, ErrAttestation, task.GetId())), ProblemUnproven)
	}
	return task, err
}
