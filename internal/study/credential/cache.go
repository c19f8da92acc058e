package credential

import (
	"bytes"
	"encoding/hex"
	"io"
	"os"
	"path/filepath"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"github.com/cerberus-host/cerberus/abi"
)

// A cache file has a policy without ranges, the roots of the subtrees, and a checksum that also
// covers the list's digest. It exists only for a list whose setup passed the checks. A file that
// is damaged, even by two processes that write it at once, fails the checksum and is made again.

func (k *Keys) cachePath(dir string) string {
	return filepath.Join(dir, hex.EncodeToString(k.list.digest[:])+".keys")
}

func (k *Keys) checksum(content []byte) []byte {
	sum := abi.LabelledDigest("cerberus member keys v1", k.list.digest[:], content)
	return sum[:]
}

// load reports whether it found the keys in the cache.
func (k *Keys) load(dir string) bool {
	f, err := os.Open(k.cachePath(dir))
	if err != nil {
		return false
	}
	defer func() { _ = f.Close() }() // only read
	subtrees := make([]fr.Element, k.list.subtreeCount())
	size := PolicyBytes + len(subtrees)*fr.Bytes
	b := make([]byte, size+abi.DigestBytes)
	if _, err := io.ReadFull(f, b); err != nil || !bytes.Equal(b[size:], k.checksum(b[:size])) {
		return false
	}
	policy, err := ParsePolicy(b[:PolicyBytes])
	if err != nil {
		return false
	}
	for i := range subtrees {
		subtrees[i].SetBytes(b[PolicyBytes+i*fr.Bytes:][:fr.Bytes])
	}
	k.key, k.root, k.subtrees = policy.key, policy.root, subtrees
	return true
}

// store ignores failures, which only cost the next caller time.
func (k *Keys) store(dir string) {
	b := k.Policy(Ranges{}).Bytes()
	for i := range k.subtrees {
		b = appendScalars(b, &k.subtrees[i])
	}
	if os.MkdirAll(dir, 0o700) == nil {
		_ = os.WriteFile(k.cachePath(dir), append(b, k.checksum(b)...), 0o600)
	}
}
