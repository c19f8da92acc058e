package gateway

import (
	_ "embed" // for proofWords
	"encoding/json"
	"sync"

	"github.com/cerberus-host/cerberus/client"
)

//go:embed proof.json
var proofWords []byte

// ProofNone is the [Proof.State] of an unchecked answer.
const ProofNone = "none"

// Proof says in plain English how an answer was checked.
type Proof struct {
	// State is proven, operator or trial for a verified proof, depending on who could forge it; rerun
	// or checked for a check on this machine; local if no node took part; members or member for the
	// word of a sealed Brain's nodes; signed for a sealed list; and otherwise none.
	State string `json:"state"`
	Text  string `json:"text"`
}

// ProofWords returns the title of each state that stands for a check, and under STATE-means its
// explanation, by language. The caller must not change them.
func ProofWords() map[string]map[string]string { return parsedProofWords() }

//nolint:gochecknoglobals // it is constant
var parsedProofWords = sync.OnceValue(func() (words map[string]map[string]string) {
	_ = json.Unmarshal(proofWords, &words) // a test checks the file
	return words
})

// ProofOf describes an attestation.
func ProofOf(a client.Attestation) Proof {
	state := "proven"
	switch {
	case a.State == client.AttestationLocal:
		return Proof{"local", "Computed on this machine, without a node."}
	case a.State == client.AttestationChecked:
		state = "checked"
	case a.State == client.AttestationRerun:
		state = "rerun"
	case a.State == client.AttestationMembers && a.Members > 1:
		state = "members"
	case a.State == client.AttestationMembers:
		state = "member"
	case a.State != client.AttestationVerified:
		return Proof{ProofNone, "Not proven. This computer checked no proof, so you have to trust that " +
			"the node ran this Brain. It still could not read your question."}
	case a.Kind == "development":
		state = "trial"
	case a.Kind == "operator":
		state = "operator"
	}

	proof := proofIn(state)
	if !a.Signer.IsZero() {
		proof.Text += " The signer " + a.Signer.String() + " is one that you have required."
	}
	return proof
}

func proofIn(state string) Proof {
	words := ProofWords()
	return Proof{state, words[state]["en"] + ". " + words[state+"-means"]["en"]}
}
