package served

import (
	"sync"

	"github.com/cerberus-host/cerberus/abi"
)

// The ways in which a library is asked.
const (
	// Asked means that nodes searched under encryption.
	Asked = "asked"
	// Downloaded means that this machine has all texts, and searched them itself.
	Downloaded = "downloaded"
)

// Signer identifies a node that signed an answer or a header.
type Signer struct {
	Node abi.Address `json:"node"`
	URL  string      `json:"url"`
}

// Traffic counts bytes of messages. It is safe for concurrent use until it is returned.
type Traffic struct {
	Sent     int64 `json:"sent"`
	Received int64 `json:"received"`
}

// TrafficSum adds up traffic of concurrent calls.
type TrafficSum struct {
	mu  sync.Mutex
	all Traffic
}

// Add counts the bytes of one call.
func (m *TrafficSum) Add(sent, received int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.all.Sent += sent
	m.all.Received += received
}

// Total returns the sum so far.
func (m *TrafficSum) Total() Traffic {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.all
}

// Signers describes nodes to the user.
func Signers(nodes []*Node) []Signer {
	list := make([]Signer, len(nodes))
	for i, n := range nodes {
		list[i] = Signer{n.Address, n.URL}
	}
	return list
}
