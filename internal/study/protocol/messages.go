package protocol

import (
	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/study/signed"
	"github.com/cerberus-host/cerberus/proofs/attest"
)

const (
	nameBytesMax   = 64
	reasonBytesMax = 100
	// commitmentsBytesMax is the most that the log takes with one contribution.
	commitmentsBytesMax = (1 + signed.SitesMax) * signed.CommitmentBytesMax
)

// A Signer signs for one address, as an [*identity.Key] does.
type Signer interface {
	Address() abi.Address
	Sign(digest abi.Digest) identity.Signature
}

func sign(by Signer, statement signed.Statement) attest.Signature {
	return attest.Signature(by.Sign(statement.Digest()))
}

// An Opening starts a study. It has the inputs of the study's digest, except for the cluster.
type Opening struct {
	signed.Opening

	File, Nonce, ReaderKey []byte
	Signature              attest.Signature
}

// MarshalBinary implements [encoding.BinaryMarshaler].
func (m *Opening) MarshalBinary() ([]byte, error) { return marshal("opening", m.fields) }

// UnmarshalBinary implements [encoding.BinaryUnmarshaler]. It verifies no signature.
func (m *Opening) UnmarshalBinary(data []byte) error {
	return unmarshal("opening", data, m, (*Opening).fields)
}

func (m *Opening) fields(c *codec) {
	c.fixed(m.Study[:], m.Owner[:])
	c.text("name", &m.Name, nameBytesMax)
	sequence(c, "aggregators", &m.Aggregators, signed.SitesMax,
		func(a *abi.Address, c *codec) { c.fixed(a[:]) })
	number(c, &m.EndsMS, 8)
	number(c, &m.Pay, 8)
	c.fixed(m.Issuer[:])
	number(c, &m.Minimum, 4)
	number(c, &m.Most, 4)
	c.bytes("file", &m.File, signed.FileBytesMax)
	c.bytes("nonce", &m.Nonce, signed.NonceBytes)
	c.bytes("reader key", &m.ReaderKey, signed.KeyBytesMax)
	c.fixed(m.Signature[:])
}

// An Endorsement lets an issuer's members join a study.
type Endorsement struct {
	signed.Endorsement

	Signature attest.Signature
}

// MarshalBinary implements [encoding.BinaryMarshaler].
func (m *Endorsement) MarshalBinary() ([]byte, error) { return marshal("endorsement", m.fields) }

// UnmarshalBinary implements [encoding.BinaryUnmarshaler]. It verifies no signature.
func (m *Endorsement) UnmarshalBinary(data []byte) error {
	return unmarshal("endorsement", data, m, (*Endorsement).fields)
}

func (m *Endorsement) fields(c *codec) {
	c.fixed(m.Study[:], m.Issuer[:], m.Members[:])
	c.bytes("policy", &m.Policy, signed.PolicyBytesMax)
	c.fixed(m.Signature[:])
}

// An Acceptance publishes an aggregator's keys.
type Acceptance struct {
	signed.Acceptance

	Signature attest.Signature
}

// MarshalBinary implements [encoding.BinaryMarshaler].
func (m *Acceptance) MarshalBinary() ([]byte, error) { return marshal("acceptance", m.fields) }

// UnmarshalBinary implements [encoding.BinaryUnmarshaler]. It verifies no signature.
func (m *Acceptance) UnmarshalBinary(data []byte) error {
	return unmarshal("acceptance", data, m, (*Acceptance).fields)
}

func (m *Acceptance) fields(c *codec) {
	c.fixed(m.Study[:], m.Aggregator[:])
	c.bytes("key", &m.Key, signed.KeyBytesMax)
	c.bytes("reader key", &m.ReaderKey, signed.KeyBytesMax)
	c.fixed(m.Signature[:])
}

// A Contribution commits a site or a person to a masked vector.
type Contribution struct {
	signed.Contribution

	Signature attest.Signature
}

// MarshalBinary implements [encoding.BinaryMarshaler].
func (m *Contribution) MarshalBinary() ([]byte, error) { return marshal("contribution", m.fields) }

// UnmarshalBinary implements [encoding.BinaryUnmarshaler]. It verifies no signature.
func (m *Contribution) UnmarshalBinary(data []byte) error {
	return unmarshal("contribution", data, m, (*Contribution).fields)
}

func (m *Contribution) fields(c *codec) {
	c.fixed(m.Study[:], m.Contributor[:], m.Nullifier[:], m.Blob[:])
	c.bytes("commitments", &m.Commitments, commitmentsBytesMax)
	c.fixed(m.Signature[:])
}

// A Withdrawal takes a person's contribution out of the list.
type Withdrawal struct {
	signed.Withdrawal

	Signature attest.Signature
}

// MarshalBinary implements [encoding.BinaryMarshaler].
func (m *Withdrawal) MarshalBinary() ([]byte, error) { return marshal("withdrawal", m.fields) }

// UnmarshalBinary implements [encoding.BinaryUnmarshaler]. It verifies no signature.
func (m *Withdrawal) UnmarshalBinary(data []byte) error {
	return unmarshal("withdrawal", data, m, (*Withdrawal).fields)
}

func (m *Withdrawal) fields(c *codec) {
	c.fixed(m.Study[:], m.Contributor[:])
	c.fixed(m.Signature[:])
}

// A Check states which people an aggregator refuses.
type Check struct {
	signed.Check

	Signature attest.Signature
}

// MarshalBinary implements [encoding.BinaryMarshaler].
func (m *Check) MarshalBinary() ([]byte, error) { return marshal("check", m.fields) }

// UnmarshalBinary implements [encoding.BinaryUnmarshaler]. It verifies no signature.
func (m *Check) UnmarshalBinary(data []byte) error {
	return unmarshal("check", data, m, (*Check).fields)
}

func (m *Check) fields(c *codec) {
	c.fixed(m.Study[:], m.Aggregator[:], m.List[:])
	c.bytes("bitmap", (*[]byte)(&m.Refused), signed.PeopleMax/8)
	c.fixed(m.Signature[:])
}

// A Share names the blob with an aggregator's sealed share.
type Share struct {
	signed.Share

	Signature attest.Signature
}

// MarshalBinary implements [encoding.BinaryMarshaler].
func (m *Share) MarshalBinary() ([]byte, error) { return marshal("share", m.fields) }

// UnmarshalBinary implements [encoding.BinaryUnmarshaler]. It verifies no signature.
func (m *Share) UnmarshalBinary(data []byte) error {
	return unmarshal("share", data, m, (*Share).fields)
}

func (m *Share) fields(c *codec) {
	c.fixed(m.Study[:], m.Aggregator[:], m.List[:], m.Blob[:])
	c.fixed(m.Signature[:])
}

// An Ending ends a study without a result.
type Ending struct {
	signed.Ending

	Signature attest.Signature
}

// MarshalBinary implements [encoding.BinaryMarshaler].
func (m *Ending) MarshalBinary() ([]byte, error) { return marshal("ending", m.fields) }

// UnmarshalBinary implements [encoding.BinaryUnmarshaler]. It verifies no signature.
func (m *Ending) UnmarshalBinary(data []byte) error {
	return unmarshal("ending", data, m, (*Ending).fields)
}

func (m *Ending) fields(c *codec) {
	c.fixed(m.Study[:], m.Party[:], m.Accused[:])
	c.text("reason", &m.Reason, reasonBytesMax)
	c.fixed(m.Signature[:])
}
