package protocol

import (
	"bytes"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/study/secagg"
	"github.com/cerberus-host/cerberus/internal/study/signed"
)

// acceptedPerRefusal bounds refusals: the others may refuse one in this many of the people that an
// aggregator accepted.
const acceptedPerRefusal = 20

// Credentials verifies the proof that a contributor is a member with this nullifier in this study.
// An error refuses the contributor. [Study.Check] calls it concurrently.
type Credentials func(contributor abi.Address, nullifier [32]byte, proof []byte) error

// Accept is an aggregator's first step. The two keys must be new, and different.
func (s *Study) Accept(aggregator Signer, key, reader Key) (Acceptance, error) {
	if _, err := s.indexOf(aggregator); err != nil {
		return Acceptance{}, err
	}
	m := signed.Acceptance{
		Study: s.Digest, Aggregator: aggregator.Address(), Key: key.Public(), ReaderKey: reader.Public(),
	}
	// The reader key outlives the share, and must not be able to make a second one.
	if bytes.Equal(m.Key, m.ReaderKey) {
		return Acceptance{}, fmt.Errorf("%w: the key and the reader key are the same", ErrFormat)
	}
	return Acceptance{m, sign(aggregator, &m)}, nil
}

func (s *Study) indexOf(aggregator Signer) (int, error) {
	i := slices.Index(s.File.Aggregators, aggregator.Address())
	if i < 0 {
		return 0, fmt.Errorf("%w: %s is not one of its aggregators", ErrRole, aggregator.Address())
	}
	return i, nil
}

// A visit is the work of one aggregator on a list.
type visit struct {
	*secagg.Aggregator

	index int
	keys  *publicKeys
	blobs Blobs
}

// visit checks that key is the one that the aggregator published. With another key it would refuse
// or accuse honest contributors.
func (s *Study) visit(aggregator Signer, key Key, log *Log, blobs Blobs) (*visit, error) {
	index, err := s.indexOf(aggregator)
	if err != nil {
		return nil, err
	}
	keys, err := s.publicKeys(log)
	if err != nil {
		return nil, err
	}
	if !bytes.Equal(keys.acceptances[index].Key, key.Public()) {
		return nil, ErrKey
	}
	return &visit{s.scheme.Aggregator(index, key), index, keys, blobs}, nil
}

// judge returns the reason to refuse each contribution, or nil. Sites have no credentials.
func (v *visit) judge(list []Contribution, credentials Credentials) ([]error, error) {
	reasons := make([]error, len(list))
	err := inBatches(list, func(start int, batch []Contribution) error {
		var masked []secagg.Contribution
		var positions []int
		for i, c := range batch {
			blob, err := v.blobs.read(c.Blob)
			if err != nil {
				return err
			}
			proof, data, reason := splitContribution(blob)
			if reason == nil {
				reason = credentials(c.Contributor, c.Nullifier, proof)
			}
			if reasons[start+i] = reason; reason == nil {
				masked, positions = append(masked, c.masked(data)), append(positions, start+i)
			}
		}
		for i, reason := range v.Check(masked) {
			reasons[positions[i]] = reason
		}
		return nil
	})
	return reasons, err
}

func (m *Contribution) masked(data []byte) secagg.Contribution {
	return secagg.Contribution{Contributor: m.Contributor, Commitments: m.Commitments, Data: data}
}

// Check is the second step of an aggregator of people. It refuses each person whose credential,
// envelope, commitments or proof is false. It needs the Endorsement, all Acceptances and the
// Contributions. now is the aggregator's own time, so that a node cannot close the study early.
func (s *Study) Check(
	aggregator Signer, key Key, log *Log, blobs Blobs, credentials Credentials, now time.Time,
) (Check, error) {
	if err := s.Endorsed(log); err != nil {
		return Check{}, err
	}
	if now.Before(s.File.Ends) {
		return Check{}, fmt.Errorf("%w, %s", ErrEarly, s.File.Ends.Format(time.RFC3339))
	}
	v, err := s.visit(aggregator, key, log, blobs)
	if err != nil {
		return Check{}, err
	}
	list := log.Contributions
	if err := s.verifyList(list); err != nil {
		return Check{}, err
	}
	reasons, err := v.judge(list, credentials)
	if err != nil {
		return Check{}, err
	}
	m := signed.Check{
		Study: s.Digest, Aggregator: aggregator.Address(),
		List: s.listDigest(list), Refused: signed.NewBitmap(len(list)),
	}
	for i, reason := range reasons {
		if reason != nil {
			m.Refused.Set(i)
		}
	}
	return Check{m, sign(aggregator, &m)}, nil
}

// Share is an aggregator's last step. It returns the message and the sealed blob, with which the
// caller must replace the key before it sends them. It needs all Acceptances, the Contributions,
// and for people all Checks.
//
// A site checks the contributions here, and gets a [*FaultError] with [ErrUnfit] for one that does
// not fit. An aggregator of people may get [ErrTooFew] or [ErrRefusals]. All three end the study.
func (s *Study) Share(aggregator Signer, key Key, log *Log, blobs Blobs) (Share, []byte, error) {
	v, err := s.visit(aggregator, key, log, blobs)
	if err != nil {
		return Share{}, nil, err
	}
	counted, err := s.Counted(log)
	if err != nil {
		return Share{}, nil, err
	}
	if s.File.People() {
		err = s.checkRefusals(aggregator.Address(), log, counted)
	} else {
		err = s.checkSites(v, counted)
	}
	if err != nil {
		return Share{}, nil, err
	}
	share, err := s.add(v, counted)
	if err != nil {
		return Share{}, nil, err
	}
	sealed, err := s.scheme.Seal(v.index, v.keys.readers, share)
	if err != nil {
		return Share{}, nil, fmt.Errorf("the share of %s: %w", aggregator.Address(), err)
	}
	blob := joinShare(sign(aggregator, &tally{aggregator.Address(), s.listDigest(counted)}), sealed)
	m := signed.Share{Study: s.Digest, Aggregator: aggregator.Address(), Blob: abi.SumDigest(blob)}
	if s.File.People() {
		m.List = s.listDigest(log.Contributions)
	}
	return Share{m, sign(aggregator, &m)}, blob, nil
}

func (s *Study) checkSites(v *visit, list []Contribution) error {
	if err := s.verifyList(list); err != nil {
		return err
	}
	reasons, err := v.judge(list, func(abi.Address, [32]byte, []byte) error { return nil })
	if err != nil {
		return err
	}
	for i, reason := range reasons {
		if reason != nil {
			return &FaultError{list[i].Contributor, fmt.Errorf("%w: %w", ErrUnfit, reason)}
		}
	}
	return nil
}

// checkRefusals bounds the people that the other aggregators take out of the sum. The log's checks
// have been verified, and the aggregator's own vouches for the list, so no proof is checked again.
func (s *Study) checkRefusals(aggregator abi.Address, log *Log, counted []Contribution) error {
	own := slices.IndexFunc(log.Checks, func(k Check) bool { return k.Aggregator == aggregator })
	accepted := 0
	for i := range log.Contributions {
		if !log.Checks[own].Refused.Has(i) {
			accepted++
		}
	}
	if refused := accepted - len(counted); refused*acceptedPerRefusal > accepted {
		return fmt.Errorf("%w: %d of the %d that %s accepted", ErrRefusals, refused, accepted, aggregator)
	}
	return s.checkMinimum(counted)
}

// add computes the share of checked contributions.
func (s *Study) add(v *visit, counted []Contribution) (fr.Vector, error) {
	share := s.scheme.NewSum()
	var mu sync.Mutex
	err := inBatches(counted, func(_ int, batch []Contribution) error {
		part := s.scheme.NewSum()
		for _, c := range batch {
			blob, err := v.blobs.read(c.Blob)
			if err != nil {
				return err
			}
			_, data, err := splitContribution(blob)
			if err == nil {
				err = v.Add(part, c.masked(data))
			}
			if err != nil {
				return &FaultError{c.Contributor, fmt.Errorf("%w: %w", ErrUnfit, err)}
			}
		}
		mu.Lock()
		defer mu.Unlock()
		share.Add(share, part)
		return nil
	})
	return share, err
}

// A tally is an aggregator's statement that its share is the sum over a list. It travels in the
// share's blob and goes into the result file, so that no party can exchange its own contribution or
// check afterwards and present a second result.
type tally struct {
	aggregator abi.Address
	// counted is the digest of the list, which covers the study.
	counted abi.Digest
}

func (t *tally) Signer() abi.Address { return t.aggregator }

func (t *tally) Digest() abi.Digest {
	return abi.LabelledDigest("cerberus study tally v1", t.aggregator[:], t.counted[:])
}
