package protocol

import (
	"fmt"
	"slices"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/study/signed"
)

// A Credential shows that a person is a member who has not yet contributed to the study.
type Credential struct {
	Nullifier [32]byte
	// Proof has at most [CredentialBytesMax] bytes.
	Proof []byte
}

// Contribute is a site's step. It needs all Acceptances, and returns the message and its blob. Both
// are random, so the caller stores them before it sends them.
func (s *Study) Contribute(site Signer, log *Log, sums fr.Vector) (Contribution, []byte, error) {
	if !slices.Contains(s.File.Sites, site.Address()) {
		return Contribution{}, nil,
			fmt.Errorf("%w: %s is not one of its sites", ErrRole, site.Address())
	}
	return s.contribute(site, log, sums, Credential{})
}

// Ballot is a person's step, like [Study.Contribute]. It also needs the Endorsement. choices has
// the index of the chosen cell in each table.
func (s *Study) Ballot(
	person Signer, log *Log, choices []int, c Credential,
) (Contribution, []byte, error) {
	if err := s.Endorsed(log); err != nil {
		return Contribution{}, nil, err
	}
	within := func(choice, cells int) bool { return choice >= 0 && choice < cells }
	if !slices.EqualFunc(choices, s.scheme.Tables, within) {
		return Contribution{}, nil, fmt.Errorf("%w: a ballot has one choice in each table", ErrFormat)
	}
	if len(c.Proof) > CredentialBytesMax {
		return Contribution{}, nil, fmt.Errorf("%w: the credential is too long", ErrFormat)
	}
	return s.contribute(person, log, s.File.Ballot(choices), c)
}

func (s *Study) contribute(
	by Signer, log *Log, values fr.Vector, c Credential,
) (Contribution, []byte, error) {
	keys, err := s.publicKeys(log)
	if err != nil {
		return Contribution{}, nil, err
	}
	masked, err := s.scheme.Mask(by.Address(), keys.envelopes, values)
	if err != nil {
		return Contribution{}, nil, fmt.Errorf("mask the contribution: %w", err)
	}
	blob := joinContribution(c.Proof, masked.Data)
	m := signed.Contribution{
		Study: s.Digest, Contributor: by.Address(), Nullifier: c.Nullifier,
		Blob: abi.SumDigest(blob), Commitments: masked.Commitments,
	}
	return Contribution{m, sign(by, &m)}, blob, nil
}

// Withdraw takes a person's contribution out of the list.
func (s *Study) Withdraw(person Signer) Withdrawal {
	m := signed.Withdrawal{Study: s.Digest, Contributor: person.Address()}
	return Withdrawal{m, sign(person, &m)}
}
