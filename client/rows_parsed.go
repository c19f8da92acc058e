package client

import (
	"hash/maphash"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/hostcall"
)

// A parsedRequest spares a stream parsing a row of [Brain.ReadRows] again.
type parsedRequest struct {
	request *hostcall.Request
	args    abi.Args

	// A caller may edit the row's request, or give the row to another Brain. The result is valid only
	// for this manifest, and for a request with this hash.
	manifest *abi.Manifest
	seed     maphash.Seed
	hash     uint64
}

// parseAndKeep parses a request for later calls of [Brain.parseRow].
func (b *Brain) parseAndKeep(request []byte) (*parsedRequest, error) {
	parsed, args, err := b.parse(request)
	if err != nil {
		return nil, err
	}

	seed := maphash.MakeSeed()
	return &parsedRequest{
		request: parsed, args: args, manifest: b.manifest, seed: seed, hash: maphash.Bytes(seed, request),
	}, nil
}

// parseRow is [Brain.parse] for the request of a row.
func (b *Brain) parseRow(row Row) (*hostcall.Request, abi.Args, error) {
	p := row.parsed
	if p != nil && p.manifest == b.manifest && p.hash == maphash.Bytes(p.seed, row.Request) {
		return p.request, p.args, nil
	}
	return b.parse(row.Request)
}
