package score

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/replies/redistest"
	"github.com/cerberus-host/cerberus/cmd/internal/safeguard"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	scorev1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/score/v1"
)

func TestStricterReplicaWithholdsStoredReplies(t *testing.T) {
	t.Parallel()
	r, redis := newVendor(t), redistest.Start(t)
	member := must(r.buyer.Seal(t.Context(), "risk", client.SealOptions{})).Members[0]

	plain := r.replicaWith(redis, client.OpenOptions{})
	oneNode := r.replicaWith(redis, client.OpenOptions{OneNode: true})
	signed := r.replicaWith(redis, client.OpenOptions{Signers: []abi.Address{member}})

	oneNode.want(200, "yes", scorePath, oneRow, keyHeader, "a")
	plain.want(400, "a replica with --one-node", scorePath, oneRow, keyHeader, "a")
	plain.want(422, "with --one-node", "/invocations", `{"inputs":{"x":0.5}}`, keyHeader, "a")

	plain.want(200, "yes", scorePath, oneRow, keyHeader, "b")
	signed.want(400, "a replica without --signer", scorePath, oneRow, keyHeader, "b")

	first := signed.call(t.Context(), oneRow, "c")[0]
	for _, replica := range []*rig{plain, oneNode, signed} {
		got := replica.call(t.Context(), oneRow, "c")[0]
		if !proto.Equal(got, first) || len(got.ProtoReflect().GetUnknown()) > 0 {
			t.Errorf("one key got %v and %v", first, got)
		}
	}
	plain.wantPaid(3)

	checkReleasedResults(t, plain.models[0])
}

// checkReleasedResults checks results without a record, of a seal with one member.
func checkReleasedResults(t *testing.T, m *model) {
	t.Helper()
	answer := &scorev1.Result{Check: "member", Protocol: client.ProtocolCKKS, RenewsKeys: new(true)}
	lasting := &scorev1.Result{Check: "member", Protocol: client.ProtocolCKKS}
	withheld := &scorev1.Result{Error: &scorev1.RowError{Code: client.ProblemWithheld}}
	invalid := &scorev1.Result{Error: &scorev1.RowError{Code: client.ProblemInput}}
	limited, signed := safeguard.Set{LimitKeyUse: true}, safeguard.Set{Signers: []abi.Address{{1}}}

	for i, c := range []struct {
		result   *scorev1.Result
		required safeguard.Set
		opens    bool
	}{
		{answer, safeguard.Set{}, true},
		{answer, limited, true},
		{lasting, limited, false},
		{answer, signed, false},
		{withheld, safeguard.Set{}, true},
		{withheld, signed, false},
		{invalid, signed, true},
	} {
		if err := m.checkStored(c.result, c.required); c.opens != (err == nil) {
			t.Errorf("case %d: got %v", i, err)
		}
	}
}

// Releases up to 0.8.0 recorded their default as the mode of answers that they had not checked.
func TestUncheckedReplyOfADefaultIsWithheld(t *testing.T) {
	replay := func(check string, mode client.AttestMode) error {
		r := &scorev1.Result{Check: check}
		r.ProtoReflect().SetUnknown(encodeSafeguards(safeguard.Set{}))
		return new(model).checkStored(r, safeguard.Set{Attest: mode})
	}

	if err := replay("none", client.AttestDefault); err == nil {
		t.Error("a server that checks has replayed an unchecked answer")
	}
	if err := replay("none", client.AttestNone); err != nil {
		t.Errorf("with --attest=none: %v", err)
	}
	if err := replay("rerun", client.AttestDefault); err != nil {
		t.Errorf("a checked answer: %v", err)
	}
}

func FuzzTakeSafeguards(f *testing.F) {
	f.Add(encodeSafeguards(safeguard.Set{OneNode: true, Signers: []abi.Address{{1}}}))
	f.Add([]byte("\xc2\x3e\x02{}\xc8\x3e\x01"))
	f.Add([]byte("\xc0\x3e\x05"))
	f.Fuzz(func(t *testing.T, data []byte) {
		r := new(scorev1.Result)
		if proto.Unmarshal(data, r) != nil {
			return
		}
		if _, err := takeSafeguards(r); err != nil {
			return
		}
		if record, err := takeSafeguards(r); record != nil || err != nil {
			t.Errorf("the field was not removed: %v, %v", record, err)
		}
	})
}

func TestProbeNamesAMissingSigner(t *testing.T) {
	r := newRig(t)

	_, err := r.author.Open(t.Context(), "risk", client.OpenOptions{Signers: []abi.Address{{1}}})
	if got := reasonOf(err); got.code != client.ProblemSigner || got.shared {
		t.Errorf("%v has the reason %+v", err, got)
	}
}

func TestIsolatedReplicaAndStoredReplies(t *testing.T) {
	t.Parallel()
	r, redis := newVendor(t, blindtest.WithGarbled(t, 2)), redistest.Start(t)
	const row = `{"rows":[{"x":0}]}`
	isolated := r.replicaWith(redis, client.OpenOptions{Isolated: true})
	isolated.wantMetrics("garbled_always 1")

	r.replicaFor(redis, client.GarbledNever).want(200, "ckks", scorePath, row, keyHeader, "a")
	isolated.want(400, "with --confidential-results", scorePath, row, keyHeader, "a")

	// A garbled row has used no key, whichever replica has asked.
	r.replica(redis).want(200, "garbled", scorePath, row, keyHeader, "b")
	isolated.want(200, "garbled", scorePath, row, keyHeader, "b")
	isolated.wantPaid(2)

	// The default of earlier releases has left an empty record, or none.
	m := isolated.models[0]
	required, _ := isolated.config.Gateway.Safeguards(m.brain)
	for _, record := range [][]byte{encodeSafeguards(safeguard.Set{}), nil} {
		paid := &scorev1.Result{Check: "member", Protocol: client.ProtocolCKKS}
		paid.ProtoReflect().SetUnknown(record)
		if err := m.checkStored(paid, required); err != nil {
			t.Errorf("with the record %q: %v", record, err)
		}
	}
}
