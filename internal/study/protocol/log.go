package protocol

import (
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/study/secagg"
	"github.com/cerberus-host/cerberus/internal/study/signed"
	"github.com/cerberus-host/cerberus/proofs/attest"
)

// Log is a node's account of a study. Each step says which fields it needs, and verifies them.
type Log struct {
	Endorsement *Endorsement
	Acceptances []Acceptance
	// Contributions are the study's list: those that were not withdrawn, in the order of the log.
	Contributions []Contribution
	Checks        []Check
	Shares        []Share
}

// Blobs returns the blob with a digest. Steps call it concurrently, and check the digest. An error
// aborts the step, and never counts against the blob's author.
type Blobs func(digest abi.Digest) ([]byte, error)

func (b Blobs) read(digest abi.Digest) ([]byte, error) {
	blob, err := b(digest)
	if err != nil {
		return nil, fmt.Errorf("read blob %s: %w", digest.Short(), err)
	}
	if abi.SumDigest(blob) != digest {
		return nil, fmt.Errorf("%w: blob %s has another digest", ErrLog, digest.Short())
	}
	return blob, nil
}

// verify checks that a statement, which names the given study, is signed and belongs to this one.
func (s *Study) verify(
	kind string, named abi.Digest, m signed.Statement, signature attest.Signature,
) error {
	if named != s.Digest {
		return fmt.Errorf("%w: the %s of %s belongs to another study", ErrLog, kind, m.Signer())
	}
	if signed.Verify(m, signature[:]) != nil {
		return fmt.Errorf("%w: %s did not sign its %s", ErrLog, m.Signer(), kind)
	}
	return nil
}

// fromEach returns one message of each aggregator, in the order of the file.
func fromEach[M any, P interface {
	*M
	signed.Statement
}](s *Study, kind string, messages []M) ([]M, error) {
	ordered, missing := make([]M, len(s.File.Aggregators)), slices.Clone(s.File.Aggregators)
	for i := range messages {
		by := P(&messages[i]).Signer()
		at := slices.Index(missing, by)
		if at < 0 {
			return nil, fmt.Errorf("%w: the %s of %s is repeated or from a stranger", ErrLog, kind, by)
		}
		missing = slices.Delete(missing, at, at+1)
		ordered[slices.Index(s.File.Aggregators, by)] = messages[i]
	}
	if len(missing) > 0 {
		return nil, &WaitingError{For: kind, Parties: missing}
	}
	return ordered, nil
}

// publicKeys are the keys that the parties have signed.
type publicKeys struct {
	acceptances []Acceptance
	envelopes   []secagg.PublicKey
	// readers are the owner's reader key, and then each aggregator's.
	readers []secagg.PublicKey
}

func (s *Study) publicKeys(log *Log) (*publicKeys, error) {
	acceptances, err := fromEach(s, "acceptance", log.Acceptances)
	if err != nil {
		return nil, err
	}
	owner, err := secagg.ParsePublicKey(s.Opening.ReaderKey)
	if err != nil {
		return nil, &FaultError{s.Opening.Owner, err}
	}
	keys := &publicKeys{acceptances: acceptances, readers: []secagg.PublicKey{owner}}
	for _, a := range acceptances {
		if err := s.verify("acceptance", a.Study, &a.Acceptance, a.Signature); err != nil {
			return nil, err
		}
		key, err := secagg.ParsePublicKey(a.Key)
		if err != nil {
			return nil, &FaultError{a.Aggregator, err}
		}
		reader, err := secagg.ParsePublicKey(a.ReaderKey)
		if err != nil {
			return nil, &FaultError{a.Aggregator, err}
		}
		keys.envelopes, keys.readers = append(keys.envelopes, key), append(keys.readers, reader)
	}
	return keys, nil
}

// verifyList checks that the contributions are signed, and that they are those of all sites or of
// distinct people.
func (s *Study) verifyList(list []Contribution) error {
	if err := s.checkContributors(list); err != nil {
		return err
	}
	return inBatches(list, func(_ int, batch []Contribution) error {
		for i := range batch {
			c := &batch[i]
			if err := s.verify("contribution", c.Study, &c.Contribution, c.Signature); err != nil {
				return err
			}
		}
		return nil
	})
}

func (s *Study) checkContributors(list []Contribution) error {
	if !s.File.People() {
		_, err := fromEach(s, "contribution", list)
		return err
	}
	if len(list) > s.File.Most {
		return fmt.Errorf("%w: %d people, but the file allows %d", ErrLog, len(list), s.File.Most)
	}
	addresses := make(map[abi.Address]bool, len(list))
	nullifiers := make(map[[32]byte]bool, len(list))
	for i := range list {
		c := &list[i]
		if addresses[c.Contributor] || nullifiers[c.Nullifier] {
			return fmt.Errorf("%w: the address or nullifier of %s is repeated", ErrLog, c.Contributor)
		}
		addresses[c.Contributor], nullifiers[c.Nullifier] = true, true
	}
	return nil
}

func (s *Study) listDigest(list []Contribution) abi.Digest {
	digests := make([]abi.Digest, len(list))
	for i := range list {
		digests[i] = list[i].Digest()
	}
	return signed.ListDigest(s.Digest, digests)
}

// checks returns each aggregator's check of the log's list, in the order of the file.
func (s *Study) checks(log *Log) ([]Check, error) {
	checks, err := fromEach(s, "check", log.Checks)
	if err != nil {
		return nil, err
	}
	list := s.listDigest(log.Contributions)
	for _, k := range checks {
		if err := s.verify("check", k.Study, &k.Check, k.Signature); err != nil {
			return nil, err
		}
		if k.List != list || !k.Refused.Fits(len(log.Contributions)) {
			return nil, fmt.Errorf("%w: %s checked another list of people", ErrLog, k.Aggregator)
		}
	}
	return checks, nil
}

// Counted returns the contributions that no aggregator refused. It needs Contributions and, for
// people, all Checks. It verifies the checks, but not the signatures of the contributions.
func (s *Study) Counted(log *Log) ([]Contribution, error) {
	if !s.File.People() {
		return fromEach(s, "contribution", log.Contributions)
	}
	checks, err := s.checks(log)
	if err != nil {
		return nil, err
	}
	counted := make([]Contribution, 0, len(log.Contributions))
	for i, c := range log.Contributions {
		if !slices.ContainsFunc(checks, func(k Check) bool { return k.Refused.Has(i) }) {
			counted = append(counted, c)
		}
	}
	return counted, nil
}

// checkMinimum returns [ErrTooFew] for a sum of fewer contributions than the file requires.
func (s *Study) checkMinimum(counted []Contribution) error {
	if len(counted) < s.File.Minimum {
		return fmt.Errorf("%w: %d of %d", ErrTooFew, len(counted), s.File.Minimum)
	}
	return nil
}
