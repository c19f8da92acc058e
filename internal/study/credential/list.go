package credential

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"
	"sort"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/cerberus-host/cerberus/abi"
)

// A list's file is listMagic, the version, the issuer's address, the number of attributes, each
// attribute's name after its length in one byte, the powers, and the members in ascending order of
// their keys. A member is a key and four big-endian values.
const (
	listMagic   = "cerberus members\n"
	listVersion = 1

	nameBytesMax = 64
	valueBytes   = attributeBits / 8
	keyBytes     = len(Key{})
	memberBytes  = keyBytes + Attributes*valueBytes

	// ListBytesMax bounds the size of a list's file.
	ListBytesMax = 2<<20 + MembersMax*memberBytes
)

// List is an issuer's list of members. It is immutable and safe for concurrent use.
type List struct {
	digest     abi.Digest
	issuer     abi.Address
	attributes []string
	powers     []byte
	members    []byte
}

// NewList returns the file of a list with a new setup, whose secret it draws from random and then
// discards. The file does not reveal the order in which the members were given.
func NewList(issuer abi.Address, attributes []string, members []Member, random io.Reader) (
	[]byte, error,
) {
	if err := CheckAttributes(attributes); err != nil {
		return nil, err
	}
	l := &List{attributes: attributes, members: encodeMembers(members)}
	if err := l.checkMembers(); err != nil {
		return nil, err
	}
	setup, err := drawPowers(random)
	if err != nil {
		return nil, err
	}
	b := append(append([]byte(listMagic), listVersion), issuer[:]...)
	b = append(b, byte(len(attributes)))
	for _, name := range attributes {
		b = append(append(b, byte(len(name))), name...)
	}
	return append(setup.appendTo(b), l.members...), nil
}

// ParseList checks the form of a list's file, which the caller must not change afterwards. The
// setup is checked by [List.Keys].
func ParseList(data []byte) (*List, error) {
	rest, ok := bytes.CutPrefix(data, []byte(listMagic))
	switch {
	case !ok || len(rest) == 0:
		return nil, fmt.Errorf("%w: it is not a file of `cerberus study members`", ErrList)
	case rest[0] != listVersion:
		return nil, fmt.Errorf("%w: it has version %d, and this program reads version %d; "+
			"upgrade cerberus", ErrList, rest[0], listVersion)
	}
	in := bytes.NewBuffer(rest[1:])
	counted := func() int { n, _ := in.ReadByte(); return int(n) } // the end is noticed below
	l := &List{}
	copy(l.issuer[:], in.Next(abi.AddressBytes))
	for range counted() {
		l.attributes = append(l.attributes, string(in.Next(counted())))
	}
	l.powers, l.members = in.Next(powersBytes), in.Bytes()
	if len(l.powers) != powersBytes || len(l.members)%memberBytes != 0 {
		return nil, fmt.Errorf("%w: the file is truncated", ErrList)
	}
	if err := CheckAttributes(l.attributes); err != nil {
		return nil, err
	}
	if err := l.checkMembers(); err != nil {
		return nil, err
	}
	l.digest = abi.SumDigest(data)
	return l, nil
}

// CheckAttributes checks the names of a list's attributes.
func CheckAttributes(names []string) error {
	if len(names) > Attributes {
		return fmt.Errorf("%w: it has %d attributes, and the limit is %d", ErrList, len(names),
			Attributes)
	}
	hidden := func(r rune) bool { return !unicode.IsPrint(r) }
	for i, name := range names {
		if name == "" || len(name) > nameBytesMax || !utf8.ValidString(name) ||
			strings.ContainsFunc(name, hidden) {
			return fmt.Errorf("%w: the name of attribute %d must be 1 to %d bytes of printable text",
				ErrList, i+1, nameBytesMax)
		}
		if slices.Contains(names[:i], name) {
			return fmt.Errorf("%w: two attributes are named %q", ErrList, name)
		}
	}
	return nil
}

// Digest returns the SHA-256 of the file, by which a study names the list.
func (l *List) Digest() abi.Digest { return l.digest }

// Issuer returns the address that the file names. Only an endorsement proves that the list is that
// issuer's.
func (l *List) Issuer() abi.Address { return l.issuer }

// Attributes returns the names of the attributes.
func (l *List) Attributes() []string { return slices.Clone(l.attributes) }

// Len returns the number of members.
func (l *List) Len() int { return len(l.members) / memberBytes }

// Find returns the member with a key.
func (l *List) Find(k Key) (Member, bool) {
	i, ok := l.index(k)
	if !ok {
		return Member{}, false
	}
	return l.member(i), true
}

// Ranges converts a study's conditions, which map attributes to their least and greatest values.
// An attribute without a condition may have any value.
func (l *List) Ranges(where map[string][2]uint32) (Ranges, error) {
	var r Ranges
	for i := range r {
		r[i][1] = math.MaxUint32
	}
	for _, name := range slices.Sorted(maps.Keys(where)) {
		i := slices.Index(l.attributes, name)
		if i < 0 {
			return Ranges{}, fmt.Errorf("%w: the list has no attribute %q; it has %q", ErrPolicy, name,
				l.attributes)
		}
		if r[i] = where[name]; r[i][0] > r[i][1] {
			return Ranges{}, fmt.Errorf("%w: the range of %q is empty", ErrPolicy, name)
		}
	}
	return r, nil
}

// Count returns the number of members who fit the ranges. A credential hides among these at most.
func (l *List) Count(r Ranges) int {
	n := 0
	for i := range l.Len() {
		if r.Fit(l.member(i)) {
			n++
		}
	}
	return n
}

func (l *List) key(i int) []byte { return l.members[i*memberBytes:][:keyBytes] }

func (l *List) index(k Key) (int, bool) {
	return sort.Find(l.Len(), func(i int) int { return bytes.Compare(k[:], l.key(i)) })
}

func (l *List) member(i int) Member {
	m := Member{Key: Key(l.key(i))}
	for j := range m.Values {
		m.Values[j] = binary.BigEndian.Uint32(l.members[i*memberBytes+keyBytes+j*valueBytes:])
	}
	return m
}

func (l *List) checkMembers() error {
	if l.Len() == 0 || l.Len() > MembersMax {
		return fmt.Errorf("%w: it has %d members, and must have 1 to %d", ErrList, l.Len(), MembersMax)
	}
	for i := range l.Len() {
		m := l.member(i)
		switch {
		case !canonical(m.Key[:]):
			return fmt.Errorf("%w: the key %s is not below the field's modulus", ErrList, m.Key)
		case i > 0 && bytes.Compare(l.key(i-1), l.key(i)) >= 0:
			return fmt.Errorf("%w: the key %s is repeated or out of order", ErrList, m.Key)
		case slices.ContainsFunc(m.Values[len(l.attributes):], func(v uint32) bool { return v != 0 }):
			return fmt.Errorf("%w: the key %s has more values than there are attributes", ErrList, m.Key)
		}
	}
	return nil
}

func encodeMembers(members []Member) []byte {
	members = slices.Clone(members)
	slices.SortFunc(members, func(a, b Member) int { return bytes.Compare(a.Key[:], b.Key[:]) })
	b := make([]byte, 0, len(members)*memberBytes)
	for _, m := range members {
		b = append(b, m.Key[:]...)
		for _, v := range m.Values {
			b = binary.BigEndian.AppendUint32(b, v)
		}
	}
	return b
}
