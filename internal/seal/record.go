package seal

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/order"
)

const (
	// MembersMax bounds the members of a seal.
	MembersMax = 7
	// RecordBytesMax bounds a signed record.
	RecordBytesMax = 1024
	// SerialMax is the highest serial. JSON represents every serial exactly.
	SerialMax = 1<<53 - 1

	// recordLabel is the first line of a record. It separates the author's signature from all others.
	recordLabel = "cerberus seal 1\n"
	day         = 24 * time.Hour
)

// Kind is the type of a seal's secret.
type Kind string

// The kinds of seals.
const (
	// List is a list whose secret is the key of its OPRF.
	List Kind = "list"
	// Brain is a Brain whose secret is its model.
	Brain Kind = "brain"
)

// Record is the statement that the author of a seal signs.
type Record struct {
	// Cluster is the id of the only cluster in which the seal is valid.
	Cluster string
	Name    string
	Kind    Kind
	Author  abi.Address
	// Serial rises with each record of this author and name, from 1 to [SerialMax].
	Serial uint64
	// Date is the day of signing, and LastDay the last day on which the seal is valid. Both are
	// values of [Day].
	Date, LastDay time.Time
	// Members are 1 to [MembersMax] nodes, in ascending order.
	Members []abi.Address
	// Subject is the digest of a list's header or of a Brain's module.
	Subject abi.Digest
	// Envelope is the digest of the encrypted envelope.
	Envelope abi.Digest
}

// Day returns the start of t's day in UTC.
func Day(t time.Time) time.Time { return t.UTC().Truncate(day) }

// CompareAddresses orders the members of a record and the accounts of an envelope.
func CompareAddresses(a, b abi.Address) int { return bytes.Compare(a[:], b[:]) }

// ID identifies the seal across all its serials. It is the subject of vouchers.
func (r *Record) ID() abi.Digest { return order.SealSubject(r.Author, r.Name) }

// HasMember reports whether node is a member.
func (r *Record) HasMember(node abi.Address) bool { return slices.Contains(r.Members, node) }

// Check returns [ErrInvalid] if the record is for another cluster or name, and [ErrExpired] if its
// last day ended before now.
func (r *Record) Check(cluster, name string, now time.Time) error {
	switch {
	case r.Name != name:
		return fmt.Errorf("%w: it is signed for the name %q, not %q", ErrInvalid, r.Name, name)
	case r.Cluster != cluster:
		return fmt.Errorf("%w: %s is signed for cluster %s, not %s; its author has to publish it again",
			ErrInvalid, r.Name, r.Cluster, cluster)
	case Day(now).After(r.LastDay):
		return fmt.Errorf("%w: the last day of %s was %s; its author can renew it with "+
			"`cerberus seal set`", ErrExpired, r.Name, r.LastDay.Format(time.DateOnly))
	}
	return nil
}

// ExpiresSoon reports whether the record has reached its last week, or the last quarter of its
// period if that is shorter.
func (r *Record) ExpiresSoon(now time.Time) bool {
	return r.LastDay.Sub(now) < min(7*day, r.LastDay.Sub(r.Date)/4)
}

// validate checks the fields that do not depend on the reader.
func (r *Record) validate() error {
	var problem string
	switch {
	case !abi.ValidName(r.Cluster):
		problem = "the cluster's id is not a valid name"
	case !abi.ValidName(r.Name):
		problem = "a name has 1 to 64 letters from a to z, digits, spaces, _, - and ."
	case r.Kind != List && r.Kind != Brain:
		problem = "the kind is neither list nor brain"
	case r.Serial == 0 || r.Serial > SerialMax:
		problem = "the serial is out of range"
	case !validDay(r.Date) || !validDay(r.LastDay) || r.LastDay.Before(r.Date):
		problem = "the date or the last day is out of range"
	case len(r.Members) == 0 || len(r.Members) > MembersMax:
		problem = fmt.Sprintf("it has %d members, not 1 to %d", len(r.Members), MembersMax)
	case !ascending(r.Members):
		problem = "the members are not distinct addresses in ascending order"
	case r.Author.IsZero() || r.Subject.IsZero():
		problem = "the author or the subject is missing"
	default:
		return nil
	}
	return fmt.Errorf("%w: %s", ErrInvalid, problem)
}

func validDay(t time.Time) bool {
	return t.Equal(Day(t)) && t.Unix() >= 0 && t.UTC().Year() <= 9999
}

// ascending reports whether the addresses are nonzero and strictly ascending.
func ascending(list []abi.Address) bool {
	var previous abi.Address
	for _, a := range list {
		if CompareAddresses(previous, a) >= 0 {
			return false
		}
		previous = a
	}
	return true
}

// body returns the lines that the author signs.
func (r *Record) body() []byte {
	b := fmt.Appendf([]byte(recordLabel), "cluster %s\nname %s\nkind %s\nauthor 0x%x\nserial %d\n",
		r.Cluster, r.Name, r.Kind, r.Author[:], r.Serial)
	b = fmt.Appendf(b, "date %s\nlast-day %s\n", r.Date.UTC().Format(time.DateOnly),
		r.LastDay.UTC().Format(time.DateOnly))
	for _, m := range r.Members {
		b = fmt.Appendf(b, "member 0x%x\n", m[:])
	}
	return fmt.Appendf(b, "subject %x\nenvelope %x\n", r.Subject[:], r.Envelope[:])
}

// Signed is a record whose author's signature has been verified. It must not be modified.
type Signed struct {
	Record

	text []byte
}

func newSigned(r *Record, signature identity.Signature) *Signed {
	return &Signed{Record: *r, text: fmt.Appendf(r.body(), "signature %x\n", signature[:])}
}

// Parse reads the result of [Signed.Text] and verifies the author's signature. It accepts one text
// for each record, and returns [ErrInvalid] for all others.
func Parse(text []byte) (*Signed, error) {
	if len(text) > RecordBytesMax || !bytes.HasPrefix(text, []byte(recordLabel)) {
		return nil, fmt.Errorf("%w: it is not a record of format 1", ErrInvalid)
	}
	r, signature := scan(text)
	s := newSigned(&r, signature)
	if !bytes.Equal(s.text, text) {
		return nil, fmt.Errorf("%w: the record is malformed", ErrInvalid)
	}
	if err := r.validate(); err != nil {
		return nil, err
	}
	if !signedBy(r.Author, sha256.Sum256(r.body()), signature[:]) {
		return nil, fmt.Errorf("%w: %s is not signed by its author %s", ErrInvalid, r.Name, r.Author)
	}
	return s, nil
}

// Peek returns the fields of a record without validating or verifying it. It is for diagnostics.
func Peek(text []byte) Record {
	r, _ := scan(text)
	return r
}

func scan(text []byte) (r Record, signature identity.Signature) {
	for line := range strings.Lines(string(text)) {
		key, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		if key == "signature" {
			decodeHex(signature[:], value)
		} else {
			r.set(key, value)
		}
	}
	return r, signature
}

// set assigns the field of one line. It ignores errors, because [Parse] compares the canonical text
// of the result with its input.
func (r *Record) set(key, value string) {
	switch key {
	case "cluster":
		r.Cluster = value
	case "name":
		r.Name = value
	case "kind":
		r.Kind = Kind(value)
	case "author":
		decodeHex(r.Author[:], value)
	case "serial":
		r.Serial, _ = strconv.ParseUint(value, 10, 64)
	case "date":
		r.Date, _ = time.Parse(time.DateOnly, value)
	case "last-day":
		r.LastDay, _ = time.Parse(time.DateOnly, value)
	case "member":
		var member abi.Address
		decodeHex(member[:], value)
		r.Members = append(r.Members, member)
	case "subject":
		decodeHex(r.Subject[:], value)
	case "envelope":
		decodeHex(r.Envelope[:], value)
	}
}

func decodeHex(dst []byte, value string) {
	b, _ := hex.DecodeString(strings.TrimPrefix(value, "0x"))
	copy(dst, b)
}

// Text returns the record with its signature. The caller must not modify it.
func (s *Signed) Text() []byte { return s.text }

// Digest returns the SHA-256 of [Signed.Text].
func (s *Signed) Digest() abi.Digest { return sha256.Sum256(s.text) }

// Confirm returns a member's signature that it serves this record and no older one.
func (s *Signed) Confirm(node *identity.Key) []byte {
	signature := node.Sign(s.confirmation())
	return signature[:]
}

// Confirmed reports whether signature is the result of [Signed.Confirm] with the key of member.
func (s *Signed) Confirmed(member abi.Address, signature []byte) bool {
	return signedBy(member, s.confirmation(), signature)
}

func (s *Signed) confirmation() abi.Digest {
	digest := s.Digest()
	return sha256.Sum256(fmt.Appendf(nil, "cerberus seal confirmation 1\nseal %x\n", digest[:]))
}

// Report returns a member's signature that the record's envelope has the quotas q.
func (s *Signed) Report(node *identity.Key, q Quotas) []byte {
	signature := node.Sign(s.report(q))
	return signature[:]
}

// Reported reports whether signature is the result of [Signed.Report] with the key of member.
func (s *Signed) Reported(member abi.Address, q Quotas, signature []byte) bool {
	return signedBy(member, s.report(q), signature)
}

func (s *Signed) report(q Quotas) abi.Digest {
	digest := s.Digest()
	text := fmt.Appendf(nil, "cerberus seal report 1\nseal %x\nanybody %d\n", digest[:], q.Anybody)
	for _, account := range slices.SortedFunc(maps.Keys(q.Accounts), CompareAddresses) {
		text = fmt.Appendf(text, "0x%x %d\n", account[:], q.Accounts[account])
	}
	return sha256.Sum256(text)
}

func signedBy(signer abi.Address, digest abi.Digest, signature []byte) bool {
	if len(signature) != identity.SignatureBytes {
		return false
	}
	recovered, err := identity.Recover(digest, identity.Signature(signature))
	return err == nil && recovered == signer
}
