package state

import (
	"fmt"
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
)

// requestKey identifies a request: a signer must not use the same nonce twice.
type requestKey struct {
	signer     abi.Address
	nonceBytes uint8
	nonceSpace [NonceBytesMax]byte
}

// newRequestKey takes a nonce of at most [NonceBytesMax] bytes.
func newRequestKey(signer abi.Address, nonce []byte) requestKey {
	k := requestKey{signer: signer, nonceBytes: uint8(len(nonce))}
	copy(k.nonceSpace[:], nonce)
	return k
}

func (k *requestKey) nonce() []byte { return k.nonceSpace[:k.nonceBytes] }

// request is a remembered request: its digest and its response.
type request struct {
	key      requestKey
	digest   abi.Digest
	expiryMS int64
	response Response
}

// requestTable remembers requests until their expiry is over. Every command adds one, and
// there may be a million: rows and expiries hold no pointers, so that the garbage collector
// does not look into them.
type requestTable struct {
	rows map[requestKey]requestRow
	// fields are the names that answers refer to, each once, in the order in which they came.
	fields   []string
	numbers  map[string]uint32
	expiries []expiry
}

// requestRow is a request without its key, and its answer without texts.
type requestRow struct {
	digest   abi.Digest
	task     abi.TaskID
	expiryMS int64
	index    Index
	fence    Index
	count    uint32
	field    uint32
	code     Code
	brain    abi.BrainID
	existing bool
}

// expiry says when a remembered request can be forgotten.
type expiry struct {
	expiryMS int64
	key      requestKey
}

func newRequestTable() *requestTable {
	return &requestTable{
		rows: map[requestKey]requestRow{}, fields: []string{""}, numbers: map[string]uint32{"": 0},
	}
}

func (t *requestTable) len() int { return len(t.rows) }

// clone returns a snapshot of the table for reading.
func (t *requestTable) clone() *requestTable {
	return &requestTable{rows: maps.Clone(t.rows), fields: slices.Clip(t.fields)}
}

// get returns a remembered request.
func (t *requestTable) get(key requestKey) (request, bool) {
	row, ok := t.rows[key]
	if !ok {
		return request{}, false
	}
	return t.request(key, &row), true
}

func (t *requestTable) request(key requestKey, r *requestRow) request {
	return request{key: key, digest: r.digest, expiryMS: r.expiryMS, response: Response{
		Index: r.index, Code: r.code, Field: t.fields[r.field], Brain: r.brain, Task: r.task,
		Fence: r.fence, Count: r.count, Existing: r.existing,
	}}
}

// all returns every request, in no order.
func (t *requestTable) all() []request {
	list := make([]request, 0, len(t.rows))
	for key, row := range t.rows {
		list = append(list, t.request(key, &row))
	}
	return list
}

// add remembers a request and its answer, without the answer's message: the text may change
// with a version, the state must not.
func (t *requestTable) add(r *request) {
	field, ok := t.numbers[r.response.Field]
	if !ok {
		field = uint32(len(t.fields))
		t.fields = append(t.fields, r.response.Field)
		t.numbers[r.response.Field] = field
	}
	a := &r.response
	t.rows[r.key] = requestRow{
		digest: r.digest, task: a.Task, expiryMS: r.expiryMS, index: a.Index, fence: a.Fence,
		count: a.Count, field: field, code: a.Code, brain: a.Brain, existing: a.Existing,
	}
	t.push(expiry{r.expiryMS, r.key})
}

// forget drops the requests whose expiry is over: they are refused as expired.
func (t *requestTable) forget(nowMS int64) {
	for len(t.expiries) > 0 && t.expiries[0].expiryMS < nowMS {
		delete(t.rows, t.expiries[0].key)
		t.pop()
	}
}

// push adds to the binary heap of expiries. Equal ones leave it in any order; that is
// harmless, because all of them leave at the same entry. (The heap of the standard library
// takes an allocation for each element.)
func (t *requestTable) push(e expiry) {
	t.expiries = append(t.expiries, e)
	i := len(t.expiries) - 1
	for i > 0 && t.expiries[(i-1)/2].expiryMS > e.expiryMS {
		t.expiries[i] = t.expiries[(i-1)/2]
		i = (i - 1) / 2
	}
	t.expiries[i] = e
}

// pop removes the least expiry.
func (t *requestTable) pop() {
	n := len(t.expiries) - 1
	last := t.expiries[n]
	t.expiries = t.expiries[:n]
	i := 0
	for {
		child := 2*i + 1
		if child+1 < n && t.expiries[child+1].expiryMS < t.expiries[child].expiryMS {
			child++
		}
		if child >= n || t.expiries[child].expiryMS >= last.expiryMS {
			break
		}
		t.expiries[i] = t.expiries[child]
		i = child
	}
	if n > 0 {
		t.expiries[i] = last
	}
}

// replay returns the recorded response to a retried request.
func (r *request) replay() Response {
	resp := r.response
	resp.Replayed = true
	if resp.Code != CodeOK {
		resp.Message = fmt.Sprintf("the same request was refused as entry %d", resp.Index)
	}
	return resp
}
