package receipts

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/retry"
	"github.com/cerberus-host/cerberus/proofs/attest"
	"github.com/cerberus-host/cerberus/proofs/receipt"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	// checkpointAge is how long a checkpoint serves whoever does not need a newer one.
	checkpointAge = time.Minute
	// checkpointPause is how long voters are left alone after one, whoever needs a newer one.
	checkpointPause = time.Second
	// clockSkew is how far the time of a checkpoint may be from a voter's clock.
	clockSkew = time.Minute
	// signTimeout bounds how long a voter is waited for, and how long one waits for its own log.
	signTimeout = 3 * time.Second
)

// Signed is a root of the tree with signatures of more than half of the voters.
type Signed struct {
	receipt.Checkpoint

	Signatures []Signature
	// Voters are those of that time.
	Voters []abi.Address
}

// Signature is that of a voter.
type Signature struct {
	Voter     abi.Address
	Signature []byte
}

// signed has the latest checkpoint. Whoever makes the next one holds the lock: the others wait for
// it and get the same.
type signed struct {
	making sync.Mutex
	last   *Signed
}

// Checkpoint returns a signed root of a tree that has at least size receipts, or all that there
// are. One that is younger than a minute is reused if it is large enough.
func (s *Store) Checkpoint(ctx context.Context, size uint64) (*Signed, error) {
	w, err := s.look()
	if err != nil {
		return nil, err
	}
	size = min(size, w.Size) // nobody has the voters sign again for what is not there
	s.latest.making.Lock()
	defer s.latest.making.Unlock()
	if c := s.latest.last; c != nil {
		age := s.cfg.Now().Sub(time.UnixMilli(c.AtMS)).Abs()
		if c.Size >= size && age < checkpointAge && s.provable(c) {
			return c, nil
		}
		if err := retry.Sleep(ctx, checkpointPause-age); err != nil {
			return nil, err
		}
	}
	c, err := s.collect(ctx)
	if err != nil {
		return nil, err
	}
	s.latest.last = c
	return c, nil
}

// provable reports whether the state can still derive a checkpoint's root, which ends when its last
// page is sealed or a backup is restored.
func (s *Store) provable(c *Signed) bool {
	var root abi.Digest
	return s.cfg.Log.ReadStale(func(v *state.View) (err error) {
		root, err = v.ReceiptRoot(c.Size)
		return err
	}) == nil && root == c.Root
}

// collect has the voters sign the newest root.
func (s *Store) collect(ctx context.Context) (*Signed, error) {
	c := &Signed{}
	if err := s.cfg.Log.Read(ctx, func(v *state.View) (err error) {
		c.Cluster, c.Size = v.ClusterID(), v.Receipts().Size
		for _, n := range v.Nodes() {
			if n.Voter {
				c.Voters = append(c.Voters, n.Address)
			}
		}
		c.Root, err = v.ReceiptRoot(c.Size)
		return err
	}); err != nil {
		return nil, err
	}
	c.AtMS = s.cfg.Now().UnixMilli()
	text := c.Text()
	ctx, cancel := context.WithTimeout(ctx, signTimeout)
	defer cancel()
	answers := make(chan Signature, len(c.Voters))
	for _, voter := range c.Voters {
		go func() {
			sig, err := s.signAs(ctx, voter, text)
			if err != nil {
				s.cfg.Messages.DebugContext(ctx, "a voter did not sign the receipt checkpoint",
					"node", voter, "error",
					err)
			}
			answers <- Signature{voter, sig}
		}()
	}
	digest := c.SigningDigest()
	for range c.Voters {
		a := <-answers
		if len(a.Signature) != attest.SignatureBytes {
			continue
		}
		who, err := attest.Recover(digest, attest.Signature(a.Signature))
		if err != nil || who != a.Voter {
			continue
		}
		if c.Signatures = append(c.Signatures, a); len(c.Signatures) > len(c.Voters)/2 {
			return c, nil
		}
	}
	return nil, fmt.Errorf("%w: %d of %d signed", ErrMajority, len(c.Signatures), len(c.Voters))
}

func (s *Store) signAs(ctx context.Context, voter abi.Address, text string) ([]byte, error) {
	if voter != s.cfg.Key.Address() {
		return s.cfg.Sign(ctx, voter, text)
	}
	sig, err := s.SignCheckpoint(ctx, text)
	return sig[:], err
}

// SignCheckpoint signs a checkpoint as this node, if it votes, its own state had that root, and the
// time is right by its own clock. A node that is behind waits for its log.
func (s *Store) SignCheckpoint(
	ctx context.Context, text string,
) (sig identity.Signature, err error) {
	c, err := receipt.ParseCheckpoint(text)
	if err != nil {
		return sig, fmt.Errorf("%w: %w", ErrSign, err)
	}
	if off := s.cfg.Now().Sub(time.UnixMilli(c.AtMS)); off.Abs() > clockSkew {
		return sig, fmt.Errorf("%w: its timestamp is off by %s", ErrSign, off)
	}
	ctx, cancel := context.WithTimeout(ctx, signTimeout)
	defer cancel()
	for {
		behind, err := s.check(c)
		if err == nil {
			return s.cfg.Key.Sign(c.SigningDigest()), nil
		}
		if !behind || retry.Sleep(ctx, 10*time.Millisecond) != nil {
			return sig, err
		}
	}
}

// check compares a checkpoint with this node's state, and reports whether that may be behind.
func (s *Store) check(c *receipt.Checkpoint) (behind bool, err error) {
	err = s.cfg.Log.ReadStale(func(v *state.View) error {
		n, there := v.Node(s.cfg.Key.Address())
		size := v.Receipts().Size
		behind = size < c.Size
		switch {
		case !there || !n.Voter:
			return fmt.Errorf("%w: it is not a voter", ErrSign)
		case v.ClusterID() != c.Cluster:
			return fmt.Errorf("%w: it belongs to another cluster", ErrSign)
		case behind:
			return fmt.Errorf("%w: it has only %d receipts", ErrSign, size)
		}
		root, err := v.ReceiptRoot(c.Size)
		if err != nil || root != c.Root {
			return fmt.Errorf("%w: it computes a different root for %d receipts", ErrSign, c.Size)
		}
		return nil
	})
	return behind, err
}
