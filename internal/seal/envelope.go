package seal

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"io"
	"maps"
	"slices"

	"filippo.io/age"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/identity"
)

const (
	// SecretBytesMax bounds the secret of a seal.
	SecretBytesMax = abi.ModelBytesMax
	// EnvelopeBytesMax bounds an encrypted envelope.
	EnvelopeBytesMax = SecretBytesMax + 1<<20

	// quotasHeadBytes is the size of the pool and the number of accounts.
	quotasHeadBytes = 8 + 2
	// accountBytes is the size of an address and its quota.
	accountBytes = abi.AddressBytes + 8
)

// Contents is the part of a seal that only its members can read.
type Contents struct {
	// Secret is the key of a list or the model of a Brain.
	Secret []byte
	Quotas Quotas
}

// Seal encrypts c to the members of r, and signs r with the digest of the resulting envelope. key
// must be the author's, and to must hold a verifiable recipient for each member, in any order.
func Seal(
	r Record, c Contents, to []Recipient, key *identity.Key,
) (_ *Signed, envelope []byte, _ error) {
	r.Members = slices.SortedFunc(slices.Values(r.Members), CompareAddresses)
	r.Date, r.LastDay = Day(r.Date), Day(r.LastDay)
	if err := r.validate(); err != nil {
		return nil, nil, err
	}
	if r.Author != key.Address() {
		return nil, nil, fmt.Errorf("%w: only its author %s can sign it", ErrInvalid, r.Author)
	}
	if err := c.validate(); err != nil {
		return nil, nil, fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	recipients := make([]age.Recipient, len(r.Members))
	for i, member := range r.Members {
		j := slices.IndexFunc(to, func(x Recipient) bool { return x.Member == member })
		if j < 0 {
			return nil, nil, fmt.Errorf("%w: member %s has none", ErrRecipient, member)
		}
		recipient, err := to[j].parse(r.Cluster)
		if err != nil {
			return nil, nil, err
		}
		recipients[i] = recipient
	}
	envelope, err := encrypt(recipients, appendQuotas(r.binding(), c.Quotas), c.Secret)
	if err != nil {
		return nil, nil, fmt.Errorf("encrypt envelope: %w", err)
	}
	r.Envelope = sha256.Sum256(envelope)
	return newSigned(&r, key.Sign(sha256.Sum256(r.body()))), envelope, nil
}

// Open decrypts the envelope of the record. It returns [ErrEnvelope] unless the envelope has the
// record's digest, is addressed to k, and was made for exactly this record by its author's account.
// The errors say nothing about the contents.
func (s *Signed) Open(envelope []byte, k *Key) (*Contents, error) {
	if len(envelope) > EnvelopeBytesMax || sha256.Sum256(envelope) != s.Envelope {
		return nil, fmt.Errorf("%w: it does not have the digest that the author signed", ErrEnvelope)
	}
	plain, err := decrypt(envelope, k)
	if err != nil {
		return nil, fmt.Errorf("%w: this node's seal key does not decrypt it", ErrEnvelope)
	}
	rest, bound := bytes.CutPrefix(plain, s.binding())
	if !bound {
		clear(plain)
		return nil, fmt.Errorf("%w: it was made for another seal", ErrEnvelope)
	}
	c, ok := parseContents(rest)
	if !ok {
		clear(plain)
		return nil, fmt.Errorf("%w: its contents are malformed", ErrEnvelope)
	}
	return c, nil
}

// binding returns the text with which the envelope of r begins: the record's body with a zero
// digest for the envelope.
func (r *Record) binding() []byte {
	unsealed := *r
	unsealed.Envelope = abi.Digest{}
	return unsealed.body()
}

func (c *Contents) validate() error {
	if len(c.Secret) == 0 || len(c.Secret) > SecretBytesMax {
		return fmt.Errorf("the secret has %d bytes, not 1 to %d", len(c.Secret), SecretBytesMax)
	}
	return c.Quotas.Validate()
}

func appendQuotas(b []byte, q Quotas) []byte {
	b = binary.BigEndian.AppendUint64(b, q.Anybody)
	b = binary.BigEndian.AppendUint16(b, uint16(len(q.Accounts)))
	for _, account := range slices.SortedFunc(maps.Keys(q.Accounts), CompareAddresses) {
		b = binary.BigEndian.AppendUint64(append(b, account[:]...), q.Accounts[account])
	}
	return b
}

// parseContents parses the quotas and the secret that follows them. The secret is part of b.
func parseContents(b []byte) (*Contents, bool) {
	if len(b) < quotasHeadBytes {
		return nil, false
	}
	q := Quotas{Anybody: binary.BigEndian.Uint64(b), Accounts: map[abi.Address]uint64{}}
	count := int(binary.BigEndian.Uint16(b[8:]))
	b = b[quotasHeadBytes:]
	if count > AccountsMax || len(b) < count*accountBytes {
		return nil, false
	}
	accounts := make([]abi.Address, count)
	for i := range accounts {
		accounts[i] = abi.Address(b[:abi.AddressBytes])
		q.Accounts[accounts[i]] = binary.BigEndian.Uint64(b[abi.AddressBytes:])
		b = b[accountBytes:]
	}
	c := &Contents{Secret: b, Quotas: q}
	return c, ascending(accounts) && c.validate() == nil
}

func encrypt(to []age.Recipient, parts ...[]byte) ([]byte, error) {
	var out bytes.Buffer
	w, err := age.Encrypt(&out, to...)
	if err != nil {
		return nil, err
	}
	for _, part := range parts {
		if _, err := w.Write(part); err != nil {
			return nil, err
		}
	}
	if err := w.Close(); err != nil {
		return nil, err
	}
	return out.Bytes(), nil
}

// decrypt reads into a buffer that never has to grow, so that it leaves no partial copies.
func decrypt(envelope []byte, k *Key) ([]byte, error) {
	r, err := age.Decrypt(bytes.NewReader(envelope), k.identity)
	if err != nil {
		return nil, err
	}
	plain := bytes.NewBuffer(make([]byte, 0, len(envelope)+bytes.MinRead))
	if _, err := io.Copy(plain, r); err != nil {
		return nil, err
	}
	return plain.Bytes(), nil
}
