package client

import (
	"context"
	"fmt"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/planmem"
)

// noticedTime is the predicted time of a member from which a question is announced.
const noticedTime = 5 * time.Second

// errBlockMemory is the [ErrRefused] for a block that this machine cannot encrypt.
var errBlockMemory = fmt.Errorf("%w", ErrRefused)

// encryptionBytes returns the memory for encrypting inputs with the given encoded size.
func encryptionBytes(upload int64) int64 {
	// Before it is packed, a ciphertext has two polynomials with 64 bits for each residue of 30.
	const unpacked = 5
	return unpacked*min(upload, 128<<20) + upload
}

// prepareForest checks that this machine has the memory for a question to a forest, and announces a
// long one.
func (b *Brain) prepareForest(ctx context.Context, q *sealedQuestion) error {
	f := q.plan.face
	if f.Forest == nil {
		return nil
	}
	upload := f.UploadBytes()
	need := encryptionBytes(upload) + f.Keys.Bytes(f.Params)
	if free := b.client.freeMemory(); f.IsBlock() && !q.Long && free < need {
		fix := "free some memory"
		if b.sealed.row != nil {
			fix += ", or ask row by row with --together=false"
		}
		return fmt.Errorf("%w: a block of Brain %s needs %d MB of memory, but this machine has %d MB "+
			"available: %s", errBlockMemory, b.name, planmem.Megabytes(need), free/1e6, fix)
	}
	if took := time.Duration(f.Cost.Steps) * stepTime; took >= noticedTime {
		q.estimate = fmt.Sprintf("%d MB to upload, and roughly %v of a member's CPU time",
			planmem.Megabytes(upload), took.Round(time.Second))
		b.client.event(ctx, Event{Phase: "prepare", Detail: q.estimate})
	}
	return nil
}

// fractionNotice is the notice for a key that is not an integer.
const fractionNotice = "the Brain has encoded a value with a fraction that its trees ignore, so a " +
	"value just above a threshold may count as equal to it"

// checkKeys refuses a row whose keys a forest would misread.
func (b *Brain) checkKeys(enc *encoded) {
	if b.manifest.Params != abi.ParamsForest {
		return
	}
	if fractional, err := forest.CheckKeys(enc.inputs[b.manifest.Inputs[0].Name]); err != nil {
		b.refuse(enc, b.encodeError(&hostcall.DeclinedError{Reason: err.Error()}))
	} else if fractional {
		enc.notices = append(enc.notices, fractionNotice)
	}
}
