package client_test

import (
	"errors"
	"testing"

	"github.com/cerberus-host/cerberus/client"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// TestRerun: a client computes the same bytes as the node, and decrypts nothing that differs.
func TestRerun(t *testing.T) {
	u := newUser(t, square(t).URL)
	brain, err := u.Open(t.Context(), "square", client.OpenOptions{Attest: client.AttestRerun})
	if err != nil {
		t.Fatal(err)
	}
	for range 2 { // the second time with what was loaded
		r, err := brain.Ask(t.Context(), []byte("text"))
		if err != nil {
			t.Fatal(err)
		}
		if a := r.Attestation; a.State != client.AttestationRerun || a.VerifyMS <= 0 || a.Setup != "" ||
			r.Answer.Label != "yes" || r.Bytes.Download != 0 {
			t.Errorf("%+v", r)
		}
	}
	brain.Rest()
	u.wire.after[cerberusv1connect.TaskServiceWatchTaskProcedure] = changeStream(t,
		func(task *cerberusv1.Task) {
			for _, o := range task.GetOutputs() {
				o.Digest[0] ^= 1
			}
		})
	r, err := brain.Ask(t.Context(), []byte("text"))
	if !errors.Is(err, client.ErrVerification) || r != nil {
		t.Errorf("another output: %+v, %v", r, err)
	}
}

// TestRerunOfAnotherQuestion: what the node has truly computed, of another input or under other
// keys, is not decrypted.
func TestRerunOfAnotherQuestion(t *testing.T) {
	u := newUser(t, square(t).URL)
	askWith := func(key string) (*client.Result, error) {
		brain, err := u.Open(t.Context(), "square",
			client.OpenOptions{Attest: client.AttestRerun, Key: key})
		if err != nil {
			t.Fatal(err)
		}
		return brain.Ask(t.Context(), []byte("text"))
	}
	var first []*cerberusv1.NamedBlob
	u.wire.after[cerberusv1connect.TaskServiceWatchTaskProcedure] = changeStream(t,
		func(task *cerberusv1.Task) {
			if first == nil {
				first = task.GetOutputs()
			}
			task.Outputs = first
		})
	if _, err := askWith("one"); err != nil {
		t.Fatal(err)
	}
	for name, key := range map[string]string{"another input": "one", "other keys": "two"} {
		if r, err := askWith(key); !errors.Is(err, client.ErrVerification) || r != nil {
			t.Errorf("%s: %+v, %v", name, r, err)
		}
	}
}
