package typed

import (
	"encoding/binary"
	"strings"

	"golang.org/x/crypto/sha3"

	"github.com/cerberus-host/cerberus/abi"
)

// The domain of all typed data here.
const (
	domainName    = "cerberus"
	domainVersion = "1"
	domainType    = "EIP712Domain"
)

// Digest returns the EIP-712 digest to sign.
func (d *Data) Digest() abi.Digest {
	name, fields := d.describe()
	domain := hashStruct(domainType, d.Cluster.fields())
	message := hashStruct(name, fields)
	return keccak([]byte{0x19, 0x01}, domain[:], message[:])
}

func (c *Cluster) fields() []field {
	name, version := domainName, domainVersion
	return []field{text("name", &name), text("version", &version), word("salt", (*[32]byte)(c))}
}

// hashStruct is hashStruct of EIP-712 for a type without types of its own in it.
func hashStruct(name string, fields []field) abi.Digest {
	kind := keccak([]byte(encodeType(name, fields)))
	encoded := append(make([]byte, 0, (len(fields)+1)*len(kind)), kind[:]...)
	for _, f := range fields {
		w := f.encode()
		encoded = append(encoded, w[:]...)
	}
	return keccak(encoded)
}

// encodeType writes a type as "Name(type field,type field)".
func encodeType(name string, fields []field) string {
	parts := make([]string, len(fields))
	for i, f := range fields {
		parts[i] = f.kind + " " + f.name
	}
	return name + "(" + strings.Join(parts, ",") + ")"
}

// encode returns the 32 bytes that stand for a field.
func (f *field) encode() [32]byte {
	var w [32]byte
	switch v := f.value.(type) {
	case *abi.Address:
		copy(w[len(w)-len(v):], v[:])
	case *uint64:
		binary.BigEndian.PutUint64(w[len(w)-8:], *v)
	case *[32]byte:
		w = *v
	case *string:
		w = keccak([]byte(*v))
	case *Amount:
		w = keccak([]byte(v.String()))
	}
	return w
}

func keccak(parts ...[]byte) abi.Digest {
	h := sha3.NewLegacyKeccak256()
	for _, p := range parts {
		_, _ = h.Write(p) // a hash does not fail
	}
	return abi.Digest(h.Sum(nil))
}
