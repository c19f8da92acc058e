package typed

import (
	"encoding/hex"
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/attest"
)

// ErrData is returned for typed data that is none of this package's, or not in its one form.
var ErrData = errors.New("invalid cerberus typed data")

// NonceBytes is the length of a nonce.
const NonceBytes = 32

// Cluster identifies a cluster in the EIP-712 domain, so a signature for one cluster is invalid in
// any other.
type Cluster [32]byte

// ClusterOf returns the binary identifier of the cluster with that id: the 32 bytes that its 64
// hexadecimal digits encode. For any other text, which real clusters never have, it is the SHA-256.
func ClusterOf(id string) Cluster {
	var c Cluster
	if len(id) == hex.EncodedLen(len(c)) {
		if b, err := hex.DecodeString(id); err == nil {
			return Cluster(b)
		}
	}
	return Cluster(abi.SumDigest([]byte(id)))
}

// Data is a transaction to sign: the sender, the action, an expiry time and a nonce against replay.
type Data struct {
	Cluster Cluster
	From    abi.Address
	What    What
	// Expires is in seconds since 1970.
	Expires uint64
	Nonce   [NonceBytes]byte
}

// What is one of the messages of this package.
type What interface {
	// parts returns the type's name and its fields, without those that all types have.
	parts() (name string, fields []field)
}

// Send gives units to another account.
type Send struct {
	To     abi.Address
	Amount Amount
	Note   string
}

// SetBond sets the bond of a node that works for the account.
type SetBond struct {
	Node   abi.Address
	Amount Amount
}

// Allow lets another key spend from the account.
type Allow struct {
	Spender           abi.Address
	Monthly, MaxPrice Amount
	// Until is in seconds since 1970.
	Until uint64
}

// MintBrain acquires a licence.
type MintBrain struct {
	// Route is "burn" or "stake".
	Route   string
	MaxCost Amount
}

// TransferBrain gives a licence to another owner.
type TransferBrain struct {
	Brain uint64
	To    abi.Address
}

// ReleaseBrain gives a licence back.
type ReleaseBrain struct{ Brain uint64 }

// SetPrice sets the price of a run of a Brain.
type SetPrice struct {
	Brain uint64
	Price Amount
}

// Ask orders one run of a Brain.
type Ask struct {
	Payer    abi.Address
	Brain    uint64
	MaxPrice Amount
	Task     abi.TaskID
	// Content is a digest of everything else in the order.
	Content abi.Digest
}

// Administer orders one command of an admin, or of a Brain's owner.
type Administer struct {
	// Command is its type's number.
	Command uint64
	// Body is the SHA-256 of its body.
	Body abi.Digest
}

func (m *Send) parts() (string, []field) {
	return "Send", []field{address("to", &m.To), amount("amount", &m.Amount), text("note", &m.Note)}
}

func (m *SetBond) parts() (string, []field) {
	return "SetBond", []field{address("node", &m.Node), amount("amount", &m.Amount)}
}

func (m *Allow) parts() (string, []field) {
	return "Allow", []field{
		address("spender", &m.Spender), amount("monthly", &m.Monthly),
		amount("maxPrice", &m.MaxPrice), number("until", &m.Until),
	}
}

func (m *MintBrain) parts() (string, []field) {
	return "MintBrain", []field{text("route", &m.Route), amount("maxCost", &m.MaxCost)}
}

func (m *TransferBrain) parts() (string, []field) {
	return "TransferBrain", []field{number("brain", &m.Brain), address("to", &m.To)}
}

func (m *ReleaseBrain) parts() (string, []field) {
	return "ReleaseBrain", []field{number("brain", &m.Brain)}
}

func (m *SetPrice) parts() (string, []field) {
	return "SetPrice", []field{number("brain", &m.Brain), amount("price", &m.Price)}
}

func (m *Ask) parts() (string, []field) {
	return "Ask", []field{
		address("payer", &m.Payer), number("brain", &m.Brain), amount("maxPrice", &m.MaxPrice),
		word("task", (*[32]byte)(&m.Task)), word("content", (*[32]byte)(&m.Content)),
	}
}

func (m *Administer) parts() (string, []field) {
	return "Administer", []field{
		number("command", &m.Command), word("body", (*[32]byte)(&m.Body)),
	}
}

// describe returns the type's name and all its fields in the order in which they are signed.
func (d *Data) describe() (string, []field) {
	name, own := d.What.parts()
	fields := make([]field, 0, len(own)+3)
	fields = append(fields, address("from", &d.From))
	fields = append(fields, own...)
	return name, append(fields, number("expires", &d.Expires), word("nonce", &d.Nonce))
}

// Verify returns nil if the signature is that of d.From, in canonical form; otherwise it returns
// [attest.ErrSignature].
func (d *Data) Verify(sig []byte) error {
	if len(sig) != attest.SignatureBytes {
		return fmt.Errorf("%w: it has %d bytes", attest.ErrSignature, len(sig))
	}
	signer, err := attest.Recover(d.Digest(), attest.Signature(sig))
	if err != nil {
		return err
	}
	if signer != d.From {
		return fmt.Errorf("%w: %s has not signed this", attest.ErrSignature, d.From)
	}
	return nil
}

// walletParity is what wallets add to the last byte of a signature.
const walletParity = 27

// Canonical converts a wallet's signature to the only form that [Data.Verify] accepts, in which the
// last byte is 0 or 1. A signature with S in the upper half is left unchanged and is rejected:
// wallets do not produce them, because Ethereum rejects them, and a second form would only help
// replays.
func Canonical(sig []byte) []byte {
	if len(sig) != attest.SignatureBytes || sig[len(sig)-1] < walletParity {
		return sig
	}
	b := append([]byte(nil), sig...)
	b[len(b)-1] -= walletParity
	return b
}
