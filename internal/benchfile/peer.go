package benchfile

import (
	"fmt"
	"slices"
	"time"
)

// Peer is the time of one operation in one FHE library, with the library's fastest setting.
type Peer struct {
	Trial

	Library string `json:"library"`
	Op      string `json:"op"`
	// LogN is log2 of the ring degree, and Limbs is the number of primes of the operands.
	LogN  int `json:"log_n"`
	Limbs int `json:"limbs"`
	// Tried lists the settings and calls from which the fastest was chosen.
	Tried []Trial `json:"tried,omitempty"`
	// Limit is set for the native engine.
	Limit *Limit `json:"limit,omitempty"`
}

// Trial is a measurement of one call under one setting.
type Trial struct {
	Setting string `json:"setting,omitempty"`
	Call    string `json:"call,omitempty"`
	// Special is the number of primes that a key switch adds; ModulusBits includes them.
	Special     int `json:"special"`
	ModulusBits int `json:"modulus_bits,omitempty"`
	// NS is the least CPU time in nanoseconds.
	NS float64 `json:"ns"`
	// ErrorBits means that the largest error of a decrypted slot was 2^-ErrorBits.
	ErrorBits float64 `json:"error_bits,omitempty"`
	// Wrong is set if the result did not decrypt to the expected values.
	Wrong bool `json:"wrong,omitempty"`
}

// Limit holds lower bounds for the time of an operation on the machine that was measured.
type Limit struct {
	// Instructions counts the vector instructions of butterflies and products. CoreNS is their time
	// at the core's peak rate.
	Instructions int64   `json:"instructions"`
	CoreNS       float64 `json:"core_ns"`
	// Bytes counts operands, results and keys once. CacheNS is the time to read a buffer of that
	// size again, and MemoryNS the time to read as many bytes from main memory.
	Bytes    int64   `json:"bytes"`
	CacheNS  float64 `json:"cache_ns"`
	MemoryNS float64 `json:"memory_ns"`
}

// NewPeers begins the table of the area that compares FHE libraries.
func NewPeers(area string, now time.Time) *Peers { return begin[Peer](area, now) }

// String is the operation with its time.
func (p Peer) String() string { return p.name() + ": " + short(p.NS) }

func (p Peer) name() string { return fmt.Sprintf("%s, 2^%d, %s", p.Op, p.LogN, p.Library) }

func (p Peer) cells() []string {
	return []string{
		p.Op, fmt.Sprintf("2^%d", p.LogN), fmt.Sprintf("%d+%d limbs", p.Limbs, p.Special), p.Library,
		short(p.NS), p.Setting, p.Call,
	}
}

func (p Peer) rounded() Peer {
	p.Trial, p.Tried = p.Trial.rounded(), slices.Clone(p.Tried)
	for i, t := range p.Tried {
		p.Tried[i] = t.rounded()
	}
	if p.Limit != nil {
		l := *p.Limit
		l.CoreNS, l.CacheNS, l.MemoryNS = rounded(l.CoreNS), rounded(l.CacheNS), rounded(l.MemoryNS)
		p.Limit = &l
	}
	return p
}

func (t Trial) rounded() Trial {
	t.NS, t.ErrorBits = rounded(t.NS), rounded(t.ErrorBits)
	return t
}
