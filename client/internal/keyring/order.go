package keyring

import (
	"crypto/sha3"
	"fmt"
	"io"
	"math"
	"path"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/fhe"
)

const (
	secretFolder = "keys"
	keySetFolder = "keysets"
	secretSuffix = ".secret"

	// These labels separate the derived values from all other digests.
	secretLabel    = "cerberus client secret mark v1"
	keyListLabel   = "cerberus client key list v1"
	keyStreamLabel = "cerberus client renewed key stream v1"
)

// An Order names the keys that a request needs.
type Order struct {
	// Name is that of the stored secret key.
	Name   string
	Params *fhe.Params
	Need   fhe.KeyNeed
	// Regions restricts where the key set is stored. Each list of regions has its own key sets,
	// because a cluster binds a blob to the regions of its first upload.
	Regions []string
	// Seed, if not zero, determines a renewed key and its key set, in place of the stored key.
	Seed abi.Digest
	// Transient keeps the key set of a renewed key out of the store.
	Transient bool
	// Linger is how long the key set of a renewed key stays in the cluster after its release. If the
	// Keyring is closed earlier, the set stays until it expires.
	Linger time.Duration
}

// UntilExpiry is the [Order.Linger] of a key set that is never revoked. A cluster keeps it for as
// long as it has a task that names it.
const UntilExpiry time.Duration = math.MaxInt64

// Renewed reports whether the order is for a renewed key.
func (o Order) Renewed() bool { return !o.Seed.IsZero() }

// Random returns the randomness for one part of a renewed key.
func (o Order) Random(part string) io.Reader {
	random := sha3.NewCSHAKE256(nil, fmt.Appendf(nil, "%s %s", keyStreamLabel, part))
	_, _ = random.Write(o.Seed[:]) // It never fails.
	return random
}

// mark identifies a renewed key without revealing it.
func (o Order) mark() abi.Digest { return abi.LabelledDigest(secretLabel, o.Seed[:]) }

// cacheKey returns the cache key of the key set that covers the levels up to the given one.
func (o Order) cacheKey(level int) string {
	return fmt.Sprintf("%s%s %q", o.cachePrefix(), o.list(level), o.Regions)
}

// cachePrefix returns the prefix of the cache keys of the ordered secret key.
func (o Order) cachePrefix() string {
	return cachePrefix(o.Name, o.Params.Name()) + o.mark().String()
}

// cachePrefix returns the prefix of the cache keys of all material derived from one secret key.
func cachePrefix(name, params string) string { return name + " " + params + " " }

// list describes the keys of a set that covers the levels up to the given one. A set for all levels
// keeps the description that predates partial sets.
func (o Order) list(level int) string {
	text := fmt.Sprintf("%s relin=%t galois=%v", o.Params.Name(), o.Need.Relin, o.Need.Galois)
	if level < o.Params.MaxLevel() {
		text += fmt.Sprintf(" level=%d", level)
	}
	return text
}

// file returns the file name of a key set. It binds the set to the secret key, by its mark, to the
// list of keys that it holds, and to its regions: a replacement key must not be paired with its
// predecessor's sets.
func (o Order) file(mark abi.Digest, level int) string {
	parts := [][]byte{[]byte(o.list(level)), mark[:]}
	if len(o.Regions) > 0 {
		parts = append(parts, fmt.Appendf(nil, "%q", o.Regions))
	}
	d := abi.LabelledDigest(keyListLabel, parts...)
	return path.Join(keySetFolder, o.Name, o.Params.Name()+"-"+d.Short())
}

func secretName(name, params string) (string, error) {
	for _, part := range []string{name, params} {
		if part == "" || len(part) > abi.NameBytesMax || strings.ContainsAny(part, `/\.: `) {
			return "", fmt.Errorf("%w: %.80q is not a valid key name: use letters, digits, - and _",
				base.ErrUsage, part)
		}
	}
	return path.Join(secretFolder, name, params+secretSuffix), nil
}
