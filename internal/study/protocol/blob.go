package protocol

import (
	"encoding/binary"
	"fmt"

	"github.com/cerberus-host/cerberus/internal/study"
	"github.com/cerberus-host/cerberus/proofs/attest"
)

const (
	// CredentialBytesMax bounds the proof of a person's credential.
	CredentialBytesMax = 1024
	// BlobBytesMax bounds the blob of any contribution or share.
	BlobBytesMax = 192 << 10

	// blobVersion is the first byte of both kinds of blobs.
	blobVersion = 1
	// contributionHeaderBytes are the version and the length of the credential, which is 0 for sites.
	contributionHeaderBytes = 3
	// shareHeaderBytes are the version and the aggregator's signature of the tally.
	shareHeaderBytes = 1 + attest.SignatureBytes
)

// ContributionBytesMax bounds the blob of a contribution to a study with this file.
func ContributionBytesMax(file *study.Study) int {
	n := contributionHeaderBytes + shapeOf(file).ContributionBytes()
	if file.People() {
		n += CredentialBytesMax
	}
	return n
}

// CredentialOf returns the credential's proof in the blob of a person's contribution.
func CredentialOf(blob []byte) ([]byte, error) {
	proof, _, err := splitContribution(blob)
	return proof, err
}

func joinContribution(proof, data []byte) []byte {
	blob := binary.BigEndian.AppendUint16([]byte{blobVersion}, uint16(len(proof)))
	return append(append(blob, proof...), data...)
}

func splitContribution(blob []byte) (proof, data []byte, err error) {
	if len(blob) < contributionHeaderBytes || blob[0] != blobVersion {
		return nil, nil, fmt.Errorf("%w: the blob is not a contribution of version 1", ErrFormat)
	}
	n, rest := int(binary.BigEndian.Uint16(blob[1:])), blob[contributionHeaderBytes:]
	if n > CredentialBytesMax || n > len(rest) {
		return nil, nil, fmt.Errorf("%w: the blob has no credential of %d bytes", ErrFormat, n)
	}
	return rest[:n:n], rest[n:], nil
}

func joinShare(tally attest.Signature, sealed []byte) []byte {
	return append(append([]byte{blobVersion}, tally[:]...), sealed...)
}

func splitShare(blob []byte) (tally attest.Signature, sealed []byte, err error) {
	if len(blob) < shareHeaderBytes || blob[0] != blobVersion {
		return tally, nil, fmt.Errorf("%w: the blob is not a share of version 1", ErrFormat)
	}
	return attest.Signature(blob[1:shareHeaderBytes]), blob[shareHeaderBytes:], nil
}
