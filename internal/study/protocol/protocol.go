package protocol

import (
	"crypto/rand"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/study"
	"github.com/cerberus-host/cerberus/internal/study/secagg"
	"github.com/cerberus-host/cerberus/internal/study/signed"
)

// clusterBytesMax bounds the id of a cluster.
const clusterBytesMax = 256

// Key is the secret of an aggregator's key or of a reader key. An aggregator has one of each for a
// study: its share replaces the first, and the reader key stays.
type Key = secagg.Key

// NewKey returns a random key.
func NewKey() Key { return secagg.NewKey() }

// A Study is a study whose opening was verified. It is read-only and safe for concurrent use.
type Study struct {
	Digest  abi.Digest
	Cluster string
	Opening Opening
	File    *study.Study

	scheme *secagg.Scheme
}

// TermsOf returns the terms that the log must have for a file.
func TermsOf(file *study.Study) signed.Terms {
	t := signed.Terms{
		Name: file.Name, Aggregators: file.Aggregators,
		EndsMS: file.Ends.UnixMilli(), Pay: uint64(file.Pay),
	}
	if file.People() {
		t.Issuer, t.Minimum, t.Most = file.Issuer, uint32(file.Minimum), uint32(file.Most)
	}
	return t
}

func shapeOf(file *study.Study) secagg.Shape {
	shape := secagg.Shape{Aggregators: file.Aggregators, Length: file.Len()}
	if file.People() {
		shape.Tables = file.Tables()
	}
	return shape
}

// Open is the owner's step. Each call makes another study, because the nonce is random.
func Open(owner Signer, cluster string, file []byte, reader Key) (*Study, error) {
	parsed, err := study.Parse(file)
	if err != nil {
		return nil, fmt.Errorf("open a study: %w", err)
	}
	o := Opening{File: file, Nonce: make([]byte, signed.NonceBytes), ReaderKey: reader.Public()}
	_, _ = rand.Read(o.Nonce) // never fails
	o.Owner, o.Terms = owner.Address(), TermsOf(parsed)
	o.Study = signed.StudyDigest(cluster, o.Owner, o.ReaderKey, o.Nonce, file)
	o.Signature = sign(owner, &o.Opening)
	return Load(cluster, o)
}

// Load verifies an opening from the log: its digest, its signature, and its terms against its file.
// The cluster is the id that the caller has pinned, not one that a node states.
func Load(cluster string, o Opening) (*Study, error) {
	if _, err := o.MarshalBinary(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrLog, err)
	}
	if len(cluster) > clusterBytesMax ||
		o.Study != signed.StudyDigest(cluster, o.Owner, o.ReaderKey, o.Nonce, o.File) {
		return nil, fmt.Errorf("%w: its digest is not that of this cluster, owner, key and file", ErrLog)
	}
	if signed.Verify(&o.Opening, o.Signature[:]) != nil {
		return nil, fmt.Errorf("%w: the owner, %s, did not sign its terms", ErrLog, o.Owner)
	}
	file, err := study.Parse(o.File)
	if err != nil {
		return nil, fmt.Errorf("the file of study %s: %w", o.Study.Short(), err)
	}
	if term := differentTerm(o.Terms, TermsOf(file)); term != "" {
		return nil, fmt.Errorf("%w: the log and the study's file differ in the %s", ErrLog, term)
	}
	scheme := secagg.New(o.Study, shapeOf(file))
	return &Study{Digest: o.Study, Cluster: cluster, Opening: o, File: file, scheme: scheme}, nil
}

// differentTerm names a term in which a and b differ, or returns "".
func differentTerm(a, b signed.Terms) string {
	switch {
	case a.Name != b.Name:
		return "name"
	case !slices.Equal(a.Aggregators, b.Aggregators) || a.Issuer != b.Issuer:
		return "parties"
	case a.EndsMS != b.EndsMS:
		return "end"
	case a.Pay != b.Pay:
		return "pay"
	case a.Minimum != b.Minimum || a.Most != b.Most:
		return "number of people"
	default:
		return ""
	}
}

// Endorse is the issuer's step. The policy lets nodes verify credentials.
func (s *Study) Endorse(issuer Signer, policy []byte) (Endorsement, error) {
	if !s.File.People() || issuer.Address() != s.File.Issuer {
		return Endorsement{}, fmt.Errorf("%w: %s is not its issuer", ErrRole, issuer.Address())
	}
	m := signed.Endorsement{
		Study: s.Digest, Issuer: s.File.Issuer, Members: s.File.Members, Policy: policy,
	}
	return Endorsement{m, sign(issuer, &m)}, nil
}

// Endorsed returns nil if the log has the endorsement of this study and list by the file's issuer.
func (s *Study) Endorsed(log *Log) error {
	e := log.Endorsement
	if e == nil || !s.File.People() {
		return ErrNotEndorsed
	}
	if e.Issuer != s.File.Issuer || e.Members != s.File.Members {
		return fmt.Errorf("%w: %w: the endorsement names another issuer or list", ErrNotEndorsed, ErrLog)
	}
	if err := s.verify("endorsement", e.Study, &e.Endorsement, e.Signature); err != nil {
		return fmt.Errorf("%w: %w", ErrNotEndorsed, err)
	}
	return nil
}

// End ends the study without a result. The reason is empty or at most 100 bytes of text. The
// accused is a site whose contribution does not fit, or zero.
func (s *Study) End(party Signer, reason string, accused abi.Address) (Ending, error) {
	m := signed.Ending{Study: s.Digest, Party: party.Address(), Accused: accused, Reason: reason}
	e := Ending{m, sign(party, &m)}
	if err := s.VerifyEnding(e); err != nil {
		return Ending{}, err
	}
	return e, nil
}

// VerifyEnding returns nil if the owner or an aggregator signed the ending, and any accusation is
// that of one site against a site.
func (s *Study) VerifyEnding(e Ending) error {
	if _, err := e.MarshalBinary(); err != nil {
		return err
	}
	if e.Party != s.Opening.Owner && !slices.Contains(s.File.Aggregators, e.Party) {
		return fmt.Errorf("%w: %s is neither its owner nor an aggregator", ErrRole, e.Party)
	}
	amongSites := slices.Contains(s.File.Sites, e.Party) && slices.Contains(s.File.Sites, e.Accused)
	if !e.Accused.IsZero() && !amongSites {
		return fmt.Errorf("%w: the accuser and the accused must be sites", ErrRole)
	}
	return s.verify("ending", e.Study, &e.Ending, e.Signature)
}
