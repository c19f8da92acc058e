package certificate

import (
	"bytes"
	"fmt"

	groth16 "github.com/consensys/gnark/backend/groth16/bn254"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/forest"
)

// The first line of a file is one of these names and the version, which also fixes the relation.
const (
	requestName     = "cerberus challenge "
	certificateName = "cerberus certificate "
	version         = "1\n"
)

// RowsMax bounds the rows of a request.
const RowsMax = 4096

// A Header is the part of a request that has a fixed size.
type Header struct {
	Requester, Author           abi.Address
	Module, Circuit, ProvingKey abi.Digest
	// TableRows is the length of the requester's table. Sampled reports that the requester drew the
	// rows at random.
	TableRows uint32
	Sampled   bool
}

// A Row is a disclosed row.
type Row struct {
	// Number is the row's position in its table, from 1.
	Number int
	Keys   []uint64
}

// A Request asks an author to certify the scores of some rows. It has no scores itself.
type Request struct {
	Header
	// Rows are in the order of their numbers.
	Rows []Row

	// signed is the encoded request up to its proving key, which a certificate omits.
	signed, provingKey []byte
	vk                 *groth16.VerifyingKey
}

// NewRequest returns a signed request for at least one row, with keys from [Circuit.Setup]. It sets
// the header's Requester and ProvingKey.
func NewRequest(h Header, rows []Row, keys []byte, requester *identity.Key) (*Request, error) {
	d := &decoder{rest: keys}
	vk := readVerifyingKey(d, sizeFor(len(rows), len(rows[0].Keys)))
	if d.err != nil {
		return nil, d.result("key")
	}
	h.Requester, h.ProvingKey = requester.Address(), abi.SumDigest(d.rest)
	data := appendFixed([]byte(requestName+version), h, uint32(len(rows)), uint32(len(rows[0].Keys)))
	for _, row := range rows {
		data = appendFixed(data, uint32(row.Number), row.Keys)
	}
	data = appendSignature(verifyingPoints(vk).append(data), requester)
	return ParseRequest(append(data, d.rest...))
}

// IsRequest reports whether data begins like a request.
func IsRequest(data []byte) bool { return bytes.HasPrefix(data, []byte(requestName)) }

// ParseRequest decodes a request, and verifies the signature of the requester that it names.
func ParseRequest(data []byte) (*Request, error) {
	d := &decoder{rest: data}
	r := readRequest(d)
	r.provingKey = d.rest
	if !d.require(abi.SumDigest(d.rest) == r.ProvingKey, "its key is truncated or corrupt") {
		return nil, d.result("request")
	}
	return r, nil
}

// readRequest reads the signed part of a request.
func readRequest(d *decoder) *Request {
	r, start := new(Request), d.rest
	d.magic(requestName)
	d.fixed(&r.Header)
	rows, columns := d.count(RowsMax), d.count(forest.ColumnsMax)
	for last := 0; len(r.Rows) < rows && d.err == nil; {
		row := Row{Number: d.count(int(r.TableRows)), Keys: make([]uint64, columns)}
		d.fixed(row.Keys)
		d.require(row.Number > last, "its rows are not in order")
		r.Rows, last = append(r.Rows, row), row.Number
	}
	if d.err == nil {
		r.vk = readVerifyingKey(d, r.size())
		d.bytes(identity.SignatureBytes)
		r.signed = start[:len(start)-len(d.rest)]
		d.require(signedBy(r.signed, r.Requester), "it is corrupt, or its requester did not sign it")
	}
	return r
}

// Encode returns the file of a request.
func (r *Request) Encode() []byte { return append(bytes.Clone(r.signed), r.provingKey...) }

// ID returns the digest that the requester has signed.
func (r *Request) ID() abi.Digest {
	return abi.SumDigest(r.signed[:len(r.signed)-identity.SignatureBytes])
}

func (r *Request) size() size { return sizeFor(len(r.Rows), len(r.Rows[0].Keys)) }

// check returns an error unless the request is for a subject. A key beyond its column's width would
// ask a question that no client can.
func (r *Request) check(s *Subject) error {
	if abi.SumDigest(s.Module) != r.Module || len(r.Rows[0].Keys) != len(s.Shape.Columns) {
		return fmt.Errorf("%w request: it is for another module", ErrInvalid)
	}
	for _, row := range r.Rows {
		for i, key := range row.Keys {
			if key > s.Shape.Columns[i].KeyMax() {
				return fmt.Errorf("%w request: row %d has a value that the module cannot encode", ErrInvalid,
					row.Number)
			}
		}
	}
	return nil
}
