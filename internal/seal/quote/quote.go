package quote

import (
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
)

// A Status says how a row has ended.
type Status string

// The values of [Result.Status].
const (
	// Scored means that the row has a result.
	Scored Status = "scored"
	// Refused means that the answer is intact, and that the module has refused the row or its scores.
	Refused Status = "refused"
	// Damaged means that the signed answer does not open for this row.
	Damaged Status = "damaged"
)

// A Quote is one paid row with its signed answer. It is personal data in plaintext.
type Quote struct {
	Context

	Author abi.Address `json:"author"`
	Module abi.Digest  `json:"module"`

	// Request is the row as the module takes it. Keys are the integers that were sent for it, which
	// are zero if the module has refused to encode it.
	Request json.RawMessage `json:"request"`
	Keys    []uint64        `json:"keys"`
	Result  Result          `json:"result"`

	// Seed is the secret from which the question follows. It hides only this row.
	Seed abi.Digest `json:"seed"`
	// Signatures begin with that of the member that has answered.
	Signatures []Signature `json:"signatures"`
	// Answer is the garbled program.
	Answer []byte `json:"-"`
}

// A Context is the part of a quote that no signature covers.
type Context struct {
	// Model is the name under which the model was served.
	Model string    `json:"model"`
	Time  time.Time `json:"time"`
	// Call is the ID of the call to the server, and Index the row's position in it, from 0.
	Call  string `json:"call"`
	Index int    `json:"index"`
	// Identifiers has the row's cells in columns such as "loan_id".
	Identifiers map[string]string `json:"identifiers,omitempty"`
}

// A Result is the module's decoding of an answer. Only a scored one has more than its status.
type Result struct {
	Status Status             `json:"status"`
	Label  string             `json:"label,omitempty"`
	Text   string             `json:"text,omitempty"`
	Scores map[string]float64 `json:"scores,omitempty"`
	// Reasons has the main reasons in order.
	Reasons []string `json:"reasons,omitempty"`
}

// Equal reports whether two results are exactly the same.
func (r Result) Equal(other Result) bool {
	return r.Status == other.Status && r.Label == other.Label && r.Text == other.Text &&
		maps.Equal(r.Scores, other.Scores) && slices.Equal(r.Reasons, other.Reasons)
}

// A Signature is that of one member.
type Signature struct {
	// Seal is the text of the record that the member was called under. An author can renew its seal
	// between the two calls for a row, so each signature has its own.
	Seal  string `json:"seal"`
	Value []byte `json:"value"`
}
