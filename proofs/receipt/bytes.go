package receipt

import (
	"encoding/binary"
	"fmt"
	"unicode/utf8"

	"github.com/cerberus-host/cerberus/abi"
)

const (
	// version begins every receipt in its canonical form.
	version = 1
	// Bytes is the length of a receipt in its canonical form.
	Bytes = 4 + 2 + 3*8 + 3*abi.DigestBytes + abi.AddressBytes + 6*8 + abi.DigestBytes
	// NoteBytesMax bounds a note.
	NoteBytesMax = 100
	// NamesBytesMax bounds names in their canonical form.
	NamesBytesMax = SaltBytes + 1 + 4*abi.AddressBytes + 1 + NoteBytesMax

	namesLabel = "cerberus receipt names v1"
	saltLabel  = "cerberus receipt salt v1"

	flagDone, flagProven = 1, 2
	flagsAll             = flagDone | flagProven
	// namesErased is the first byte after the salt of names that some were taken out of.
	namesErased = 1 << 7
	// namesAll are the bits of the four addresses.
	namesAll = 1<<4 - 1
)

// Append appends the canonical form: the version, kind, refund and flags as a byte each, and then
// all fields in order, integers big endian.
func (r *Receipt) Append(b []byte) []byte {
	var flags byte
	if r.Done {
		flags |= flagDone
	}
	if r.Proven {
		flags |= flagProven
	}
	b = append(b, version, byte(r.Kind), byte(r.Refund), flags)
	b = binary.BigEndian.AppendUint16(b, uint16(r.Brain))
	b = binary.BigEndian.AppendUint64(b, uint64(r.AskedMS))
	b = binary.BigEndian.AppendUint64(b, uint64(r.AnsweredMS))
	b = binary.BigEndian.AppendUint64(b, uint64(r.EndedMS))
	b = append(b, r.Task[:]...)
	b = append(b, r.Module[:]...)
	b = append(b, r.Statement[:]...)
	b = append(b, r.Node[:]...)
	for _, v := range [...]uint64{
		r.Work, r.Amount, r.ToMiner, r.ToValidators, r.ToOwner, r.ToFund,
	} {
		b = binary.BigEndian.AppendUint64(b, v)
	}
	return append(b, r.Names[:]...)
}

// Parse reads a receipt from its canonical form.
func Parse(b []byte) (r Receipt, err error) {
	if len(b) != Bytes {
		return r, fmt.Errorf("%w: %d bytes instead of %d", ErrFormat, len(b), Bytes)
	}
	if b[0] != version {
		return r, fmt.Errorf("%w: it has version %d, but this binary supports %d",
			ErrFormat, b[0], version)
	}
	r.Kind, r.Refund = Kind(b[1]), Refund(b[2])
	r.Done, r.Proven = b[3]&flagDone != 0, b[3]&flagProven != 0
	if !r.validKind() || b[3]&^flagsAll != 0 {
		return r, fmt.Errorf("%w: kind %d, refund %d and flags %d", ErrFormat, b[1], b[2], b[3])
	}
	b = b[4:]
	number := func() uint64 {
		v := binary.BigEndian.Uint64(b)
		b = b[8:]
		return v
	}
	r.Brain, b = abi.BrainID(binary.BigEndian.Uint16(b)), b[2:]
	r.AskedMS, r.AnsweredMS, r.EndedMS = int64(number()), int64(number()), int64(number())
	if r.Brain > abi.BrainsMax || r.AskedMS < 0 || r.AnsweredMS < 0 || r.EndedMS < 0 {
		return r, fmt.Errorf("%w: slot %d, or a time before 1970", ErrFormat, r.Brain)
	}
	for _, field := range [...][]byte{r.Task[:], r.Module[:], r.Statement[:], r.Node[:]} {
		b = b[copy(field, b):]
	}
	for _, v := range [...]*uint64{
		&r.Work, &r.Amount, &r.ToMiner, &r.ToValidators, &r.ToOwner, &r.ToFund,
	} {
		*v = number()
	}
	copy(r.Names[:], b)
	return r, nil
}

// validKind reports whether the kind is known and allows the receipt's refund and flags.
func (r *Receipt) validKind() bool {
	plain := !r.Done && !r.Proven
	switch r.Kind {
	case Calls:
		return plain && (r.Refund == 0 || r.Refund == NotCovered)
	case Contribution:
		return plain && (r.Refund == 0 || r.Refund == Cancelled)
	case StudyPay, Forfeit:
		return plain && r.Refund == 0
	default:
		return r.Kind >= Task && r.Kind <= Restore && r.Refund <= Cancelled
	}
}

// addresses lists the fields in the order of the canonical form.
func (n *Names) addresses() [4]*abi.Address {
	return [4]*abi.Address{&n.Client, &n.Payer, &n.Payee, &n.Owner}
}

// Append appends the canonical form: the salt, a byte with a bit for each address that is not zero,
// these addresses, and the note after its length.
func (n *Names) Append(b []byte) []byte {
	b = append(b, n.Salt[:]...)
	at := len(b)
	b = append(b, 0)
	if n.Erased {
		b[at] = namesErased
	}
	for i, a := range n.addresses() {
		if !a.IsZero() {
			b[at] |= 1 << i
			b = append(b, a[:]...)
		}
	}
	b = append(b, byte(len(n.Note)))
	return append(b, n.Note...)
}

// ParseNames reads names from their canonical form.
func ParseNames(b []byte) (Names, error) {
	n, rest, err := takeNames(b)
	if err == nil && len(rest) > 0 {
		err = fmt.Errorf("%w: %d trailing bytes after the names", ErrFormat, len(rest))
	}
	return n, err
}

// takeNames reads names and returns what follows them.
func takeNames(b []byte) (n Names, rest []byte, err error) {
	short := fmt.Errorf("%w: the names are truncated", ErrFormat)
	if len(b) < SaltBytes+2 {
		return n, nil, short
	}
	b = b[copy(n.Salt[:], b):]
	there := b[0]
	n.Erased = there&namesErased != 0
	if there&^(namesErased|namesAll) != 0 || (n.Erased && n.Salt != [SaltBytes]byte{}) {
		return n, nil, fmt.Errorf("%w: the names have invalid flags", ErrFormat)
	}
	b = b[1:]
	for i, a := range n.addresses() {
		if there&(1<<i) == 0 {
			continue
		}
		if len(b) < abi.AddressBytes {
			return n, nil, short
		}
		if b = b[copy(a[:], b):]; a.IsZero() {
			return n, nil, fmt.Errorf("%w: a name is zero", ErrFormat)
		}
	}
	if len(b) == 0 || len(b) < 1+int(b[0]) {
		return n, nil, short
	}
	end := 1 + int(b[0])
	n.Note, rest = string(b[1:end]), b[end:]
	if !ValidNote(n.Note) {
		return n, nil, fmt.Errorf("%w: the note is too long or is not valid text", ErrFormat)
	}
	return n, rest, nil
}

// ValidNote reports whether a receipt can have a note: text of at most [NoteBytesMax] bytes,
// without control characters.
func ValidNote(s string) bool {
	if len(s) > NoteBytesMax || !utf8.ValidString(s) {
		return false
	}
	for _, r := range s {
		if r < ' ' || (r >= 0x7f && r < 0xa0) {
			return false
		}
	}
	return true
}

// Digest returns the digest by which a receipt commits to the names.
func (n *Names) Digest() abi.Digest {
	return abi.LabelledDigest(namesLabel, n.Append(make([]byte, 0, NamesBytesMax)))
}

// Salt makes the salt of a receipt from the secret part of the request that led to it, such as
// its nonce, and the receipt's number.
func Salt(secret []byte, number uint64) [SaltBytes]byte {
	d := abi.LabelledDigest(saltLabel, secret, binary.BigEndian.AppendUint64(nil, number))
	return [SaltBytes]byte(d[:])
}

// Has reports whether an address is among the names.
func (n *Names) Has(who abi.Address) bool {
	return !who.IsZero() && (n.Client == who || n.Payer == who || n.Payee == who || n.Owner == who)
}

// Erase returns the names without an address. The salt and the note are removed too, because the
// salt would allow guessed names to be checked.
func (n *Names) Erase(who abi.Address) Names {
	next := *n
	next.Salt, next.Note, next.Erased = [SaltBytes]byte{}, "", true
	for _, a := range next.addresses() {
		if *a == who {
			*a = abi.Address{}
		}
	}
	return next
}
