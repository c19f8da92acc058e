package order

import (
	"crypto/sha256"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
)

// SealWork is the work that one question to a seal adds to a monthly budget. The log knows no Plan
// of a seal, so all questions count alike.
const SealWork = 1

// SealSubject returns the subject of the vouchers for a seal. It is the same for all serials, so
// that a new record loses none of the open sessions' earnings.
func SealSubject(author abi.Address, name string) abi.Digest {
	return sha256.Sum256(slices.Concat([]byte("cerberus seal id 1\n"), author[:], []byte(name)))
}
