package client

import (
	"context"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Bytes is the network traffic of one request.
type Bytes struct {
	// Upload is the size of the encrypted input, Keys that of the key set if it was sent, and
	// Download that of the encrypted result.
	Upload   int64 `json:"upload"`
	Keys     int64 `json:"keys"`
	Download int64 `json:"download"`
}

// Timings holds the wall-clock duration of each phase of a request, in milliseconds. The node
// reports Queue, Infer and Execute; the client measures the others. Attest covers waiting for the
// proof once the result is ready, downloading it and verifying it.
type Timings struct {
	Encode   float64 `json:"encode"`
	Keygen   float64 `json:"keygen"`
	Encrypt  float64 `json:"encrypt"`
	Upload   float64 `json:"upload"`
	Queue    float64 `json:"queue"`
	Infer    float64 `json:"infer"`
	Execute  float64 `json:"execute"`
	Attest   float64 `json:"attest"`
	Download float64 `json:"download"`
	Decrypt  float64 `json:"decrypt"`
	Total    float64 `json:"total"`
}

// Result is the outcome of one request.
type Result struct {
	Task            string            `json:"task"`
	Brain           string            `json:"brain"`
	Module          abi.Digest        `json:"module"`
	Answer          Answer            `json:"answer"`
	Attestation     Attestation       `json:"attestation"`
	PublicArguments map[string]string `json:"public_arguments"`
	Bytes           Bytes             `json:"bytes"`
	Timings         Timings           `json:"timings_ms"`
	// ProofUntil is the time until which the cluster keeps the proof for [Client.Export], even if it
	// is short of space. With enough room it keeps it for its usual retention. It is zero unless the
	// proof was verified and the cluster promises a time.
	ProofUntil time.Time `json:"proof_until,omitzero"`
	// Version is the author's name for the module, from its manifest.
	Version string `json:"version,omitempty"`
	// ClientOnly names the parts of the answer that depend on no decrypted value, and that Attestation
	// therefore does not cover. It is nil if none are known; see [Brain.ClientOnly].
	ClientOnly *about.ClientOnly `json:"client_only,omitempty"`
	// Precision is nil for a language Brain, and for a Brain that is [Brain.Unchecked] and does not
	// declare its own error.
	Precision *Precision `json:"precision,omitempty"`
	// Engine and Gas are the FHE engine and the task's gas, as reported by the node. If the
	// attestation is verified, the node has signed both.
	Engine string `json:"engine"`
	Gas    uint64 `json:"gas"`
	// BondedPool is the address of the third-party pool that computed the answer, if one did: see
	// [OpenOptions.Outsource].
	BondedPool string `json:"bonded_pool,omitempty"`
	// Work is the cost of the Plan in modular multiplications, as counted by this client. One FHE
	// step is squeeze.StepWork multiplications.
	Work int64 `json:"work"`
	// Place is the zero-based position of the question among those of a task that answered several;
	// see [Brain.AskMany].
	Place int `json:"place,omitempty"`
	// Vector is the answer of a language Brain with the task embed.
	Vector []float32 `json:"vector,omitempty"`
	// Truncated reports that a language Brain saw only the start of the text.
	Truncated bool `json:"truncated,omitempty"`
	// Warnings are those of [LanguageUsage].
	Warnings []string `json:"warnings,omitempty"`
	// Notices are those of [Brain.Notices]. A detached question has them in [Submitted] instead.
	// An answer that is [Brain.Unchecked] has one more, and so has a label that the error could have
	// changed; see [Precision.LabelNotice].
	Notices []string `json:"notices,omitempty"`
	// NotGiven lists the values that the request omits; see [Brain.NotGiven]. A detached question has
	// them in [Submitted] instead.
	NotGiven *NotGiven `json:"not_given,omitempty"`
	// Reasons is nil unless the Brain has [Brain.ReasonGroups].
	Reasons *Explanation `json:"why,omitempty"`
	// RenewsKeys is [Brain.RenewsKeys], or nil for a public Brain. If it is false, the nodes must
	// see neither this result nor any action that depends on it.
	RenewsKeys *bool `json:"renews_keys,omitempty"`
	// Protocol is [ProtocolCKKS] or [ProtocolGarbled] for a sealed Brain, and empty for a public one.
	Protocol string `json:"protocol,omitempty"`
	// Cost is the charge that the cluster booked for the question.
	Cost
}

// Ask answers one request: encode, encrypt, upload, submit, wait, verify the attestation, decrypt,
// decode. The request is a JSON document, or plain text if the Brain's schema has exactly one text
// field. If the request waits for an attestation ([OpenOptions]) and that fails verification,
// nothing is decrypted. Ask is safe for concurrent use.
//
// A request that the module or its ranges refuse is not sent. So that the node cannot tell, a task
// runs on zeros in its place, and the error is returned at the end.
//
// A language Brain answers without a task and without a proof, as in [Language.Ask].
//
// A sealed Brain answers without a task, too. Its answer is decrypted only if two members have
// signed it ([OpenOptions.OneNode]), whom the author chooses ([OpenOptions.Signers]). Members that
// lie together can hide parts of the secret key in a score, so keep scores from them, and do not
// ask again or stop asking because of one. For exact trees and linear models they may see one
// decision for each row: see SECURITY.md.
func (b *Brain) Ask(ctx context.Context, request []byte) (_ *Result, err error) {
	defer b.client.conn.Closing(ctx, &err)
	if b.language != nil {
		return b.askLanguage(ctx, request, false)
	}
	if err := b.agreed(); err != nil {
		return nil, err
	}
	return b.way().ask(ctx, request)
}

// Plain answers the request by evaluating the registered Program on plaintext, on this
// machine: nothing is encrypted and nothing is sent. It is the reference for [Brain.Ask].
func (b *Brain) Plain(ctx context.Context, request []byte) (_ Answer, err error) {
	defer b.client.conn.Closing(ctx, &err)
	if b.language != nil {
		r, err := b.askLanguage(ctx, request, true)
		if err != nil {
			return Answer{}, err
		}
		return r.Answer, nil
	}
	if err := b.needsModel(); err != nil {
		return Answer{}, err
	}
	enc, err := b.encode(ctx, request, true)
	if err != nil {
		return Answer{}, err
	}
	results, refused := b.twin(ctx, enc)
	return b.decode(ctx, enc, results, refused)
}

func nodeTimings(task *cerberusv1.Task, t *Timings) {
	us := func(n int64) float64 { return float64(n) / 1000 }
	t.Queue = us(task.GetTimings().GetQueueUs())
	t.Infer = us(task.GetTimings().GetInferUs())
	t.Execute = us(task.GetTimings().GetExecuteUs())
}

func argsMap(args abi.Args) map[string]string {
	m := make(map[string]string, len(args))
	for _, a := range args {
		m[a.Name] = a.Value
	}
	return m
}
