package ballot

import (
	"context"
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/study"
	"github.com/cerberus-host/cerberus/internal/study/credential"
	"github.com/cerberus-host/cerberus/internal/study/protocol"
	"github.com/cerberus-host/cerberus/internal/study/signed"
)

const (
	// QueueMax bounds the contributions whose credential is being verified or waits for it. It is a
	// quarter of the requests that a node handles at once.
	QueueMax = 32
	// cachedMax bounds the studies whose rules are cached.
	cachedMax = 256
)

// Errors of [Verifier.Verify].
var (
	ErrBusy       = errors.New("too many credentials are waiting to be verified")
	ErrSize       = errors.New("the contribution is too large")
	ErrCredential = errors.New("the credential is invalid")
)

// Study is the part of an endorsed study that decides about contributions.
type Study struct {
	Digest       abi.Digest
	File, Policy []byte
}

// rules are a parsed [Study].
type rules struct {
	policy   *credential.Policy
	bytesMax int
}

// A Verifier verifies one credential at a time, about 300 a second. It is safe for concurrent use.
type Verifier struct {
	queue, turn chan struct{}
	// cached is guarded by turn.
	cached map[abi.Digest]rules
}

// NewVerifier returns an idle Verifier.
func NewVerifier() *Verifier {
	return &Verifier{
		queue: make(chan struct{}, QueueMax), turn: make(chan struct{}, 1),
		cached: make(map[abi.Digest]rules),
	}
}

// Verify returns nil if blob is no larger than the study's contributions, and has a credential for
// the study, the address and the nullifier. Otherwise it returns [ErrSize], [ErrCredential],
// [ErrBusy] or the error of ctx.
func (v *Verifier) Verify(
	ctx context.Context, s Study, address abi.Address, nullifier, blob []byte,
) error {
	select {
	case v.queue <- struct{}{}:
		defer func() { <-v.queue }()
	default:
		return ErrBusy
	}
	select {
	case v.turn <- struct{}{}:
		defer func() { <-v.turn }()
	case <-ctx.Done():
		return ctx.Err()
	}
	r, err := v.rules(s)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrCredential, err)
	}
	if len(blob) > r.bytesMax {
		return fmt.Errorf("%w: it has %d bytes, and those of this study at most %d", ErrSize,
			len(blob), r.bytesMax)
	}
	c := credential.Credential{Address: address}
	if c.Nullifier, err = credential.ParseNullifier(nullifier); err == nil {
		c.Proof, err = protocol.CredentialOf(blob)
	}
	if err == nil {
		err = r.policy.Verify(s.Digest, c)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", ErrCredential, err)
	}
	return nil
}

// rules parses a study, or finds it in the cache.
func (v *Verifier) rules(s Study) (rules, error) {
	// The study's digest does not cover the policy, which a restored state may get anew.
	key := abi.LabelledDigest("cerberus study rules v1", s.Digest[:], s.Policy)
	if r, ok := v.cached[key]; ok {
		return r, nil
	}
	policy, err := credential.ParsePolicy(s.Policy)
	if err != nil {
		return rules{}, err
	}
	// A file of a later version may still be valid, and gets the general limit.
	r := rules{policy, signed.BallotBytesMax}
	if file, err := study.Parse(s.File); err == nil {
		r.bytesMax = protocol.ContributionBytesMax(file)
	}
	if len(v.cached) >= cachedMax {
		clear(v.cached)
	}
	v.cached[key] = r
	return r, nil
}
