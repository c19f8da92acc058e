package identity

import (
	"fmt"
	"strconv"
	"strings"
)

// Version is a version of the proof protocol, which fixes how a proof is verified. Every version
// stays verifiable, because users retain proofs as evidence. 0 means 1, the version of all data
// that names none. proofs/DESIGN.md explains how to add one.
type Version uint32

// released is the newest version that programs of this source offer and accept.
const released Version = 3

// Batched is the first version whose proofs can share an opening.
const Batched Version = 2

// Summed is the first version that commits to one weighted sum of the quotients instead of each.
const Summed Version = 3

// versionPrefix precedes the number in a version's name.
const versionPrefix = "cerberus-attestation/"

// Versions returns the versions that this binary can verify, newest first.
func Versions() []Version {
	out := make([]Version, newest)
	for i := range out {
		out[i] = newest - Version(i)
	}
	return out
}

// Number returns the version, and 1 for 0.
func (v Version) Number() uint32 { return max(1, uint32(v)) }

// String returns the name that statements and transcripts have.
func (v Version) String() string { return fmt.Sprintf("%s%d", versionPrefix, v.Number()) }

// Check returns an error that wraps [ErrVersion] if this program cannot check proofs of the
// version.
func (v Version) Check() error {
	if v > newest {
		return fmt.Errorf("created with proof version %d: %w", v, ErrVersion)
	}
	return nil
}

// ParseVersion parses the output of [Version.String]. The error wraps [ErrVersion] if this binary
// cannot verify proofs of the version.
func ParseVersion(name string) (Version, error) {
	number, err := strconv.ParseUint(strings.TrimPrefix(name, versionPrefix), 10, 31)
	v := Version(number)
	if err != nil || v.String() != name {
		return 0, fmt.Errorf("created with protocol %.100q: %w", name, ErrVersion)
	}
	return v, v.Check()
}
