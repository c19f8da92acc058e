package attest

import (
	"encoding/binary"

	"github.com/cerberus-host/cerberus/abi"
)

// accountLabel separates declarations from everything else that a node's key signs.
const accountLabel = "cerberus account v1"

// AccountDigest returns the digest that a node's key signs to declare its operator's account from
// sinceMS on, in milliseconds since 1970. The zero account means the node's own. The digest is
// SHA-256 over the label "cerberus account v1", the cluster's id as hexadecimal digits, the node's
// address, the account's, and the time in 8 bytes, big endian, each preceded by its length.
func AccountDigest(cluster string, node, account abi.Address, sinceMS int64) abi.Digest {
	return abi.LabelledDigest(accountLabel, []byte(cluster), node[:], account[:],
		binary.BigEndian.AppendUint64(nil, uint64(sinceMS)))
}
