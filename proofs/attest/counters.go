package attest

import "fmt"

// Counters holds the cost of a run of the Plan and the size of the data that its proof commits to.
// The counters depend on the Plan, and Wires and CommittedBits also on whether commitments replace
// the keys. They need not be trusted, because the verifier of a statement recomputes them.
type Counters struct {
	// Work counts products modulo one prime. 14 * 2^13 of them are an FHE step: a
	// number-theoretic transform of one limb of degree 2^14.
	Work int64 `json:"work"`
	// Relinearisations, Rotations and HoistedRotations are the key switches. A hoisted rotation
	// takes digits that one of the Decompositions made for several.
	Relinearisations int64 `json:"relinearisations"`
	Rotations        int64 `json:"rotations"`
	HoistedRotations int64 `json:"hoisted_rotations"`
	Decompositions   int64 `json:"decompositions"`
	// CiphertextProducts multiply two ciphertexts, PlaintextProducts one with a constant or an
	// integer.
	CiphertextProducts int64 `json:"ciphertext_products"`
	PlaintextProducts  int64 `json:"plaintext_products"`
	Rescales           int64 `json:"rescales"`
	// Depth is the number of levels between the highest input and the lowest output.
	Depth int64 `json:"depth"`
	// InputBytes, OutputBytes and KeyBytes are those of the canonical blobs, with inputs seeded
	// and a key set of exactly the Plan's keys that is made for all levels.
	InputBytes  int64 `json:"input_bytes"`
	OutputBytes int64 `json:"output_bytes"`
	KeyBytes    int64 `json:"key_bytes"`
	// Wires are the polynomials that the proof commits to, CommittedBits the bits that their
	// coefficients have at most.
	Wires         int64 `json:"wires"`
	CommittedBits int64 `json:"committed_bits"`
}

// Counter is one of the [Counters] with its name in the text.
type Counter struct {
	Name  string
	Value int64
}

// List returns the counters in the order of the text.
func (c Counters) List() []Counter {
	fields := c.fields()
	out := make([]Counter, len(fields))
	for i, f := range fields {
		out[i] = Counter{f.name, *f.value}
	}
	return out
}

// counterField is where a counter of that name is kept.
type counterField struct {
	name  string
	value *int64
}

// fields are the lines of the text, in their order.
func (c *Counters) fields() []counterField {
	return []counterField{
		{"work", &c.Work},
		{"relinearisations", &c.Relinearisations},
		{"rotations", &c.Rotations},
		{"hoisted_rotations", &c.HoistedRotations},
		{"decompositions", &c.Decompositions},
		{"ciphertext_products", &c.CiphertextProducts},
		{"plaintext_products", &c.PlaintextProducts},
		{"rescales", &c.Rescales},
		{"depth", &c.Depth},
		{"input_bytes", &c.InputBytes},
		{"output_bytes", &c.OutputBytes},
		{"key_bytes", &c.KeyBytes},
		{"wires", &c.Wires},
		{"committed_bits", &c.CommittedBits},
	}
}

// appendTo appends the lines of the counters to a text.
func (c Counters) appendTo(text []byte) []byte {
	for _, f := range c.List() {
		text = fmt.Appendf(text, "%s %d\n", f.Name, f.Value)
	}
	return text
}

// counters takes the lines of the counters.
func (r *reader) counters() (c Counters) {
	for _, f := range c.fields() {
		*f.value = r.count(f.name)
	}
	return c
}

func (c Counters) check() error {
	for _, f := range c.List() {
		if f.Value < 0 {
			return formatError(f.Name, "%d is negative", f.Value)
		}
	}
	return nil
}
