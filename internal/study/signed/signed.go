package signed

import (
	"encoding/binary"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/attest"
)

// Limits of a study and its statements.
const (
	// SitesMin and SitesMax bound the sites of a study.
	SitesMin = 3
	SitesMax = 32
	// AggregatorsMin and AggregatorsMax bound the aggregators of a study of people.
	AggregatorsMin = 2
	AggregatorsMax = 7
	// PeopleMin is the lowest minimum of a study of people, and PeopleMax its largest size.
	PeopleMin = 20
	PeopleMax = 1 << 14
	// FileBytesMax bounds a study file.
	FileBytesMax = 64 << 10
	// NonceBytes is the length of the nonce of a study.
	NonceBytes = 32
	// KeyBytesMax bounds a public key for envelopes or shares.
	KeyBytesMax = 2048
	// PolicyBytesMax bounds the credential policy of an endorsement.
	PolicyBytesMax = 1024
	// CommitmentBytesMax bounds one commitment. A contribution has one for its vector and one for
	// each aggregator's mask.
	CommitmentBytesMax = 64
	// BallotBytesMax bounds the blob of a person's contribution, ContributionBytesMax that of a
	// site's, and ShareBytesMax that of a share.
	BallotBytesMax       = 128 << 10
	ContributionBytesMax = 1 << 20
	ShareBytesMax        = 8 << 20
)

// A Statement is a message with one signer.
type Statement interface {
	// Signer returns the address that must sign.
	Signer() abi.Address
	// Digest returns the digest that is signed.
	Digest() abi.Digest
}

// Verify returns nil if sig is the canonical signature of the statement's signer, and an error that
// wraps [attest.ErrSignature] otherwise.
func Verify(s Statement, sig []byte) error {
	if len(sig) != attest.SignatureBytes {
		return fmt.Errorf("%w: it has %d bytes", attest.ErrSignature, len(sig))
	}
	signer, err := attest.Recover(s.Digest(), attest.Signature(sig))
	if err != nil {
		return err
	}
	if signer != s.Signer() {
		return fmt.Errorf("%w: %s has not signed this", attest.ErrSignature, s.Signer())
	}
	return nil
}

// StudyDigest returns the digest that identifies a study. cluster is the text of the cluster's ID.
func StudyDigest(cluster string, owner abi.Address, readerKey, nonce, file []byte) abi.Digest {
	return abi.LabelledDigest("cerberus study v1", []byte(cluster), owner[:], readerKey, nonce, file)
}

// Terms are the parts of a study file that the cluster enforces.
type Terms struct {
	Name string
	// Aggregators are distinct and in the order of the file. Sites are their own aggregators.
	Aggregators []abi.Address
	// EndsMS is the time from which no contribution is accepted, in milliseconds since 1970.
	EndsMS int64
	// Pay is the pay of each contributor, in micro-units.
	Pay uint64
	// Issuer, Minimum and Most are zero in a study of sites.
	Issuer        abi.Address
	Minimum, Most uint32
}

// People reports whether the contributors are people rather than sites.
func (t *Terms) People() bool { return !t.Issuer.IsZero() }

// Seats returns the greatest number of contributions.
func (t *Terms) Seats() int {
	if t.People() {
		return int(t.Most)
	}
	return len(t.Aggregators)
}

// Opening is the owner's statement that a study has these terms.
type Opening struct {
	Study abi.Digest
	Owner abi.Address
	Terms
}

// Signer returns the owner.
func (m *Opening) Signer() abi.Address { return m.Owner }

// Digest returns the digest that is signed.
func (m *Opening) Digest() abi.Digest {
	aggregators := make([]byte, 0, len(m.Aggregators)*abi.AddressBytes)
	for _, a := range m.Aggregators {
		aggregators = append(aggregators, a[:]...)
	}
	return abi.LabelledDigest("cerberus study opening v1", m.Study[:], m.Owner[:], []byte(m.Name),
		aggregators, number(uint64(m.EndsMS)), number(m.Pay), m.Issuer[:], number(uint64(m.Minimum)),
		number(uint64(m.Most)))
}

// Endorsement is the issuer's consent that its members join a study.
type Endorsement struct {
	Study  abi.Digest
	Issuer abi.Address
	// Members is the digest of the blob with the list of members.
	Members abi.Digest
	// Policy tells a node how to verify a credential.
	Policy []byte
}

// Signer returns the issuer.
func (m *Endorsement) Signer() abi.Address { return m.Issuer }

// Digest returns the digest that is signed.
func (m *Endorsement) Digest() abi.Digest {
	return abi.LabelledDigest("cerberus study endorsement v1", m.Study[:], m.Issuer[:], m.Members[:],
		m.Policy)
}

// Acceptance publishes an aggregator's keys for one study.
type Acceptance struct {
	Study      abi.Digest
	Aggregator abi.Address
	// Key receives envelopes, and ReaderKey receives shares.
	Key, ReaderKey []byte
}

// Signer returns the aggregator.
func (m *Acceptance) Signer() abi.Address { return m.Aggregator }

// Digest returns the digest that is signed.
func (m *Acceptance) Digest() abi.Digest {
	return abi.LabelledDigest("cerberus study acceptance v1", m.Study[:], m.Aggregator[:], m.Key,
		m.ReaderKey)
}

// Contribution commits a site or a person to a vector and its masks.
type Contribution struct {
	Study       abi.Digest
	Contributor abi.Address
	// Nullifier is zero for a site.
	Nullifier [32]byte
	// Blob is the digest of the blob with the masked vector, the envelopes and any proofs.
	Blob abi.Digest
	// Commitments are those to the vector and to each mask. They outlive the blob.
	Commitments []byte
}

// Signer returns the contributor.
func (m *Contribution) Signer() abi.Address { return m.Contributor }

// Digest returns the digest that is signed.
func (m *Contribution) Digest() abi.Digest {
	return abi.LabelledDigest("cerberus study contribution v1", m.Study[:], m.Contributor[:],
		m.Nullifier[:], m.Blob[:], m.Commitments)
}

// Withdrawal takes a person's contribution out of a study.
type Withdrawal struct {
	Study       abi.Digest
	Contributor abi.Address
}

// Signer returns the contributor.
func (m *Withdrawal) Signer() abi.Address { return m.Contributor }

// Digest returns the digest that is signed.
func (m *Withdrawal) Digest() abi.Digest {
	return abi.LabelledDigest("cerberus study withdrawal v1", m.Study[:], m.Contributor[:])
}

// ListDigest returns the digest of a study's list: the contributions that were not withdrawn, in
// the order of the log, each given by its [Contribution.Digest].
func ListDigest(study abi.Digest, contributions []abi.Digest) abi.Digest {
	all := make([]byte, 0, len(contributions)*abi.DigestBytes)
	for _, d := range contributions {
		all = append(all, d[:]...)
	}
	return abi.LabelledDigest("cerberus study list v1", study[:], all)
}

// Check is an aggregator's verdict on every contribution in the list of a study of people.
type Check struct {
	Study      abi.Digest
	Aggregator abi.Address
	// List is the [ListDigest].
	List abi.Digest
	// Refused has a bit for each position in the list.
	Refused Bitmap
}

// Signer returns the aggregator.
func (m *Check) Signer() abi.Address { return m.Aggregator }

// Digest returns the digest that is signed.
func (m *Check) Digest() abi.Digest {
	return abi.LabelledDigest("cerberus study check v1", m.Study[:], m.Aggregator[:], m.List[:],
		m.Refused)
}

// Share names the blob with an aggregator's sealed share.
type Share struct {
	Study      abi.Digest
	Aggregator abi.Address
	// List is that of the aggregator's own [Check], and zero for a site. An aggregator may sign
	// several checks, but only one share.
	List abi.Digest
	Blob abi.Digest
}

// Signer returns the aggregator.
func (m *Share) Signer() abi.Address { return m.Aggregator }

// Digest returns the digest that is signed.
func (m *Share) Digest() abi.Digest {
	return abi.LabelledDigest("cerberus study share v1", m.Study[:], m.Aggregator[:], m.List[:],
		m.Blob[:])
}

// Ending ends a study without a result.
type Ending struct {
	Study abi.Digest
	// Party is the owner or an aggregator.
	Party abi.Address
	// Accused is the site whose contribution does not fit, or zero.
	Accused abi.Address
	// Reason is empty, or at most 100 bytes of text without control characters.
	Reason string
}

// Signer returns the party.
func (m *Ending) Signer() abi.Address { return m.Party }

// Digest returns the digest that is signed.
func (m *Ending) Digest() abi.Digest {
	return abi.LabelledDigest("cerberus study ending v1", m.Study[:], m.Party[:], m.Accused[:],
		[]byte(m.Reason))
}

func number(n uint64) []byte { return binary.BigEndian.AppendUint64(nil, n) }
