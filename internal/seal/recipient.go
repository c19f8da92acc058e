package seal

import (
	"crypto/sha256"
	"fmt"
	"strings"

	"filippo.io/age"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/identity"
)

// recipientBytesMax bounds the text of a recipient. A hybrid one has 1,959 characters.
const recipientBytesMax = 2048

// Key is a member's seal key, a hybrid age identity (ML-KEM-768 and X25519). It is immutable.
type Key struct{ identity *age.HybridIdentity }

// GenerateKey returns a new random key.
func GenerateKey() (*Key, error) {
	id, err := age.GenerateHybridIdentity()
	if err != nil {
		return nil, fmt.Errorf("generate seal key: %w", err)
	}
	return &Key{identity: id}, nil
}

// ParseKey parses the result of [Key.Marshal].
func ParseKey(text []byte) (*Key, error) {
	id, err := age.ParseHybridIdentity(strings.TrimSuffix(string(text), "\n"))
	if err != nil {
		// The cause is left out because it can quote the key.
		return nil, fmt.Errorf("%w: want one line that begins with AGE-SECRET-KEY-PQ-1", ErrKey)
	}
	return &Key{identity: id}, nil
}

// Marshal returns the key as an identity file of age. It is secret.
func (k *Key) Marshal() []byte { return []byte(k.identity.String() + "\n") }

// Recipient returns the public half of the key, signed by the node for one cluster.
func (k *Key) Recipient(cluster string, node *identity.Key) Recipient {
	r := Recipient{Member: node.Address(), Text: k.identity.Recipient().String()}
	signature := node.Sign(r.digest(cluster))
	r.Signature = signature[:]
	return r
}

// Recipient is a member's claim that envelopes for it are to be encrypted to a public key.
type Recipient struct {
	Member abi.Address `json:"member"`
	// Text is a hybrid age recipient.
	Text      string `json:"recipient"`
	Signature []byte `json:"signature"`
}

// Verify returns [ErrRecipient] unless Member has signed a hybrid recipient for the cluster.
func (r Recipient) Verify(cluster string) error {
	_, err := r.parse(cluster)
	return err
}

func (r Recipient) parse(cluster string) (*age.HybridRecipient, error) {
	if len(r.Text) > recipientBytesMax || !signedBy(r.Member, r.digest(cluster), r.Signature) {
		return nil, fmt.Errorf("%w: it is not signed by %s for this cluster", ErrRecipient, r.Member)
	}
	recipient, err := age.ParseHybridRecipient(r.Text)
	if err != nil {
		return nil, fmt.Errorf("%w: %s has not signed a hybrid age recipient", ErrRecipient, r.Member)
	}
	return recipient, nil
}

func (r Recipient) digest(cluster string) abi.Digest {
	return sha256.Sum256(fmt.Appendf(nil,
		"cerberus seal recipient 1\ncluster %s\nmember 0x%x\nrecipient %s\n",
		cluster, r.Member[:], r.Text))
}
