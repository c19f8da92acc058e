package faults_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/proofs/bundle"
	"github.com/cerberus-host/cerberus/proofs/identity"
	"github.com/cerberus-host/cerberus/proofs/keyset"
	"github.com/cerberus-host/cerberus/proofs/opening"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const (
	// ringDegree is that of the Brain that the clients ask.
	ringDegree = 1 << 13
	// wave is how many proofs are asked for at once, batchLeast how many of them make a batch.
	wave, batchLeast = 18, 3
	// openingBytes of a proof's end are the same in all proofs of a batch.
	openingBytes = 100
)

var proofsRunning = regexp.MustCompile(`(?m)^cerberus_proofs_running (\d+)$`)

// A node dies while it makes a batch of proofs. Every member of the batch still gets a proof that
// its client accepts: from that node when it is back, or else from the others.
func TestProverLost(t *testing.T) {
	c, l, setup := threeProvers(t)
	for _, b := range []blow{
		{name: "killed", strike: (*node).kill, mend: (*node).start},
		{name: "power lost", strike: (*node).cutPower, mend: (*node).start},
		{name: "gone for good", strike: (*node).kill, mend: func(*node) {}},
	} {
		l.allReady()
		tasks := l.askProofs(b.name)
		victim, proofs := l.inBatch(c)
		b.strike(victim)
		b.mend(victim)
		through := l.client[(victim.host+1)%len(c.nodes)]
		openings := make(map[string]int)
		for _, id := range tasks {
			proof := l.verified(through, id, setup).Proof
			openings[string(proof[len(proof)-openingBytes:])]++
		}
		t.Logf("prover %s in a batch of %d: %d proofs verify, with %d openings",
			b.name, proofs, len(tasks), len(openings))
		if len(openings) > len(tasks)-batchLeast+1 {
			t.Errorf("%s: no %d proofs share an opening", b.name, batchLeast)
		}
	}
}

// threeProvers starts three nodes that prove under one setup.
func threeProvers(t *testing.T) (*cluster, *load, opening.Verifier) {
	t.Helper()
	t.Setenv("GOMAXPROCS", "2") // a node with two cores makes one opening at a time
	c := newCluster(t, 3)
	folder := filepath.Join(t.TempDir(), "setup")
	setup, err := opening.LoadDevelopment(t.Context(), folder, ringDegree, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, n := range c.nodes {
		n.more = []string{"--setup-dir", folder}
		n.start()
	}
	return c, newLoad(c), setup.Verifier()
}

// askProofs submits a wave of tasks with their inputs. Every third does not wait for its proof.
func (l *load) askProofs(name string) (tasks [][]byte) {
	l.t.Helper()
	in := l.work.submit.GetInputs()[0]
	for i := range wave {
		request := l.work.request(fmt.Sprint(name, i))
		request.Inputs = []*cerberusv1.NamedBlob{{
			Name: in.GetName(), Digest: in.GetDigest(), Data: l.work.question.Input,
		}}
		request.Attestation = cerberusv1.AttestationPolicy_ATTESTATION_POLICY_PROOF
		request.ProofVersion, request.ProofLater = uint32(identity.Batched), i%3 == 0
		eventually(l.t, "ask for a proof", func(ctx context.Context) error {
			resp, err := l.client[i%len(l.client)].tasks.SubmitTask(ctx, request)
			if err == nil {
				tasks = append(tasks, resp.GetTask().GetId())
			}
			return err
		})
	}
	return tasks
}

// inBatch waits until a node makes a batch, and returns it and the size of the batch.
func (l *load) inBatch(c *cluster) (found *node, proofs int) {
	l.t.Helper()
	eventually(l.t, "find a node in a batch", func(ctx context.Context) (err error) {
		for i, n := range c.nodes {
			if proofs, err = l.admins[i].proving(ctx); err == nil && proofs >= batchLeast {
				found = n
				return nil
			}
		}
		return errors.Join(err, errors.New("no node makes one"))
	})
	return found, proofs
}

// proving returns how many proofs the node makes now.
func (a *api) proving(ctx context.Context) (int, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, a.url+"/metrics", nil)
	if err != nil {
		return 0, err
	}
	resp, err := a.http.Do(r)
	if err != nil {
		return 0, err
	}
	text, err := io.ReadAll(resp.Body)
	if err := errors.Join(err, resp.Body.Close()); err != nil {
		return 0, err
	}
	found := proofsRunning.FindSubmatch(text)
	if found == nil {
		return 0, fmt.Errorf("the metrics (%s) do not count proofs", resp.Status)
	}
	return strconv.Atoi(string(found[1]))
}

// verified waits until validators have accepted a task's proof, and checks it as a client does.
func (l *load) verified(a *api, id []byte, setup opening.Verifier) (b *bundle.Bundle) {
	l.t.Helper()
	var commitments []byte
	eventually(l.t, "wait for a proof", func(ctx context.Context) error {
		resp, err := a.tasks.GetTask(ctx, &cerberusv1.GetTaskRequest{Id: id})
		if err != nil {
			return err
		}
		got := resp.GetTask().GetAttestation()
		if got.GetState() != cerberusv1.AttestationState_ATTESTATION_STATE_SETTLED {
			return fmt.Errorf("%s %s", got.GetState(), got.GetFailureMessage())
		}
		data, err := a.download(ctx, abi.Digest(got.GetBundleDigest()))
		if err == nil {
			b, err = bundle.Parse(data)
		}
		if err == nil && !b.Statement.KeyCommitments.IsZero() {
			commitments, err = a.download(ctx, b.Statement.KeyCommitments)
		}
		return err
	})
	m, err := l.work.materials(l.t.Context(), commitments, setup)
	if err == nil {
		want := bundle.Expect{Module: abi.Digest(l.work.submit.GetModuleDigest()), Task: (*[32]byte)(id)}
		_, err = bundle.Verify(l.t.Context(), b, want, m, bundle.Policy{AllowDevelopmentSetup: true})
	}
	if err != nil {
		l.t.Fatalf("the proof of task %x: %v", id, err)
	}
	return b
}

// materials returns what the client checks a proof against. commitments are the node's to the
// client's keys, or nil.
func (w *work) materials(
	ctx context.Context, commitments []byte, setup opening.Verifier,
) (m bundle.Materials, err error) {
	q := w.question
	m = bundle.Materials{Compiled: &fhe.Compiled{Plan: q.Plan}, Setup: setup}
	if m.Inputs, err = fhe.ParseInput(q.Plan.Params, q.Plan.Inputs[0], q.Input); err != nil {
		return m, err
	}
	keys, err := fhe.ReadKeySet(bytes.NewReader(q.KeySet), q.Plan.Params)
	if err != nil || commitments == nil {
		m.Keys = keys
		return m, err
	}
	made, err := keyset.Parse(commitments)
	if err != nil {
		return m, err
	}
	m.KeySet = abi.SumDigest(q.KeySet)
	m.KeyCommitments, err = made.Check(ctx, keys, m.KeySet, setup)
	return m, err
}
