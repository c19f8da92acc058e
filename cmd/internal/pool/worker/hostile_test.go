package worker_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/pool/pooltest"
	"github.com/cerberus-host/cerberus/cmd/internal/pool/worker"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/host/peer"
	"github.com/cerberus-host/cerberus/host/port"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/proofs/bundle"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

func TestPoolReadsOnlyItsAssignments(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.ask(free, unchecked)
	foreign := r.lab.stall().GetInputs()[0].GetDigest()
	p := r.bond(rerun, "10")
	r.ask(rerun, outsourced)
	s := p.stall()
	own := [][]byte{s.GetInputs()[0].GetDigest(), s.GetKeySet()}
	must(t, errors.Join(p.fetch(own[0]), p.fetch(own[1])))
	wantRefusal(t, p.fetch(foreign), api.PermissionDenied, "no assignment")
	wantRefusal(t, r.annex.fetch(foreign), api.PermissionDenied, "no assignment")
	s.resume()
	s.await("ran a task")
	for _, d := range append(own, foreign, bytes.Repeat([]byte{1}, 32)) {
		wantRefusal(t, p.fetch(d), api.PermissionDenied, "no assignment")
		for _, key := range []*identity.Key{p.key, r.annex.key} {
			_, err := r.node.As(key).Blobs.ReadBlob(t.Context(),
				&cerberusv1.ReadBlobRequest{Digest: d, Limit: 1})
			if code := connect.CodeOf(err); code != connect.CodeNotFound &&
				code != connect.CodePermissionDenied {
				t.Errorf("ReadBlob with a pool's key: %v", err)
			}
		}
	}
}

func TestPeerPortRefusesPools(t *testing.T) {
	slowtest.Only(t)
	t.Parallel()
	r := newRig(t, 1)
	for _, p := range []*pool{r.lab, r.bond(rerun, "10")} {
		dialer := &port.Dialer{
			Certificates: identity.NewCertificates(p.key, time.Now), Now: time.Now,
			Levels: port.NewLevels(state.Level, 0),
		}
		peers, err := peer.New(peer.Config{Dialer: dialer})
		must(t, err)
		node := raftstore.Member{Address: r.node.Address(), Endpoint: r.node.Addr().String()}
		if _, err := peers.ReadIndex(t.Context(), node); !errors.Is(err, peer.ErrRefused) {
			t.Errorf("ReadIndex with a pool's key: %v", err)
		}
		must(t, peers.Close())
	}
}

func TestBondedValidator(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1, allRoles)
	p := r.bond(rerun, "10")
	answer := r.ask(rerun, outsourced)
	s := p.stall(validator)
	task, err := r.user.Task(t.Context(), abi.TaskID(s.GetTask()))
	must(t, err)
	output := task.GetOutputs()[0].GetDigest()
	wantRefusal(t, p.fetch(output), api.PermissionDenied, "no assignment")
	seen, _ := proto.Marshal(s.Assignment)
	seen = slices.Concat(seen, p.callAll(p.key, task), p.callAll(p.account, task))
	for _, secret := range [][]byte{output, s.report.GetStatement(), s.report.GetSubject()} {
		if bytes.Contains(seen, secret) || bytes.Contains(seen, hex.AppendEncode(nil, secret[:6])) {
			t.Errorf("the validator can learn the digest %x", secret)
		}
	}
	s.resume()
	answer()
	p.want("0.4", "0")
}

// callAll returns the responses of all procedures to requests whose first field is a task or its
// client, and the node's pages.
func (p *pool) callAll(key *identity.Key, task *cerberusv1.Task) (seen []byte) {
	base := new(http.Transport)
	defer base.CloseIdleConnections()
	signer := identity.NewTransport(base, key, time.Now, rand.Reader)
	signer.SetCluster(p.clusterID)
	web := &http.Client{Transport: signer}
	keep := func(resp *http.Response, err error) {
		must(p.t, err)
		defer resp.Body.Close()
		body, _ := io.ReadAll(resp.Body)
		seen = append(seen, body...)
	}
	for _, field := range [][]byte{task.GetId(), task.GetClient(), nil} {
		body := protowire.AppendBytes(protowire.AppendTag(nil, 1, protowire.BytesType), field)
		for _, procedure := range api.Procedures() {
			//nolint:bodyclose // keep closes it
			keep(web.Post(p.node.URL+procedure, "application/proto", bytes.NewReader(body)))
		}
	}
	keep(web.Get(p.node.URL)) //nolint:bodyclose // keep closes it
	watched, _ := p.node.As(key).TryAwait(p.t.Context(), task.GetId())
	seen, _ = proto.MarshalOptions{}.MarshalAppend(seen, watched)
	return seen
}

func TestValidatorCannotGuessTwice(t *testing.T) {
	slowtest.Only(t)
	t.Parallel()
	r := newRig(t, 1, allRoles)
	p := r.bond(rerun, "30")
	answer := r.ask(rerun, outsourced)
	s := p.stall(validator, pooltest.Cheat)
	s.resume()
	s.await("reran a task")
	if ended, err := s.send(p, s.report); !ended {
		t.Errorf("the right result after a wrong one: error %v, want an ended assignment", err)
	}
	r.validate()
	answer()
	p.want("0", "10")
}

func TestInvalidReports(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	var answers []func() *cerberusv1.Task
	for text, spoil := range map[string]func(*stall){
		"not those of the Plan": func(s *stall) { // a digest instead of the content
			s.report.Outputs[0] = &cerberusv1.WorkBlob{Name: "y", Digest: s.GetKeySet()}
		},
		"the outputs are not": func(s *stall) { s.report.Outputs[0].Data = []byte("short") },
		"has not signed":      func(s *stall) { s.report.Outputs[0].Data[100] ^= 1 },
		"malformed": func(s *stall) {
			s.report.Outputs = slices.Repeat([]*cerberusv1.WorkBlob{{}}, 1000)
		},
	} {
		p := r.bond(rerun, "10")
		answers = append(answers, r.ask(rerun, outsourced))
		s := p.stall()
		if ended, err := s.send(r.annex, &cerberusv1.WorkReport{Failure: "internal"}); !ended {
			t.Fatalf("another pool's report: error %v, want an ended assignment", err)
		}
		_, err := p.Report(t.Context(), &cerberusv1.ReportRequest{
			Task: s.GetTask(), Fence: s.GetFence(), Digest: s.GetTask(), TotalBytes: 1 << 20,
		})
		wantRefusal(t, err, api.InvalidArgument, "exceeds")
		spoil(s)
		_, err = s.send(p, s.report)
		wantRefusal(t, err, api.InvalidArgument, text)
		if ended, err := s.send(p, s.report); !ended {
			t.Fatalf("%s: a second report: error %v, want an ended assignment", text, err)
		}
	}
	r.lab.start()
	r.annex.start(validator)
	for _, answer := range answers {
		answer()
	}
	r.lab.want("3.2", "0")
}

// A node tries to get an honest pool's signature on a wrong result or proof.
func TestNodeCannotFrame(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.ask(free, unchecked)
	other := r.annex.stall().GetInputs()[0].GetDigest()
	var input atomic.Value
	swap := func(rename bool) option {
		return func(c *worker.Config) {
			c.Node = swapper{c.Node, r.annex, other, rename, &input}
		}
	}
	var checks []func()
	for _, c := range []struct {
		brain   abi.BrainID
		node    option
		message string
	}{
		{rerun, swap(false), "the node sent other bytes"},
		{rerun, tap{polled: func(resp *cerberusv1.PollResponse) error {
			resp.Release = "other"
			return nil
		}}.install, "a rerun needs the node's release"},
		{rerun, swap(true), "has not signed"},
		{proved, alterProof(func(b *bundle.Bundle) { b.Proof[0] ^= 1 }), "has not signed"},
		{proved, alterProof(func(b *bundle.Bundle) { b.Statement.KeyCommitments[0] = 1 }), "key commitments"},
	} {
		if c.brain == proved && !slowtest.Asked() {
			continue
		}
		p, answer := r.bond(c.brain, "10"), r.ask(c.brain, outsourced)
		w := p.start(c.node)
		w.await(c.message)
		w.await("taking no tasks that need this Plan")
		w.stop()
		checks = append(checks, func() {
			answer()
			p.want("0", "0")
		})
	}
	r.lab.start()
	r.annex.start(validator)
	for _, check := range checks {
		check()
	}
}

// A swapper is a node that serves another ciphertext instead of an assignment's input.
type swapper struct {
	cerberusv1connect.WorkerServiceClient

	// source can fetch the blob other.
	source *pool
	other  []byte
	// rename makes the assignment name that blob too.
	rename bool
	input  *atomic.Value
}

func (s swapper) Poll(
	ctx context.Context, req *cerberusv1.PollRequest,
) (*cerberusv1.PollResponse, error) {
	resp, err := s.WorkerServiceClient.Poll(ctx, req)
	for _, a := range resp.GetAssignments() {
		if s.rename {
			a.Inputs[0].Digest = s.other
		}
		s.input.Store(string(a.GetInputs()[0].GetDigest()))
	}
	return resp, err
}

func (s swapper) Fetch(
	ctx context.Context, req *cerberusv1.FetchRequest,
) (*cerberusv1.FetchResponse, error) {
	if s.input.Load() == string(req.GetDigest()) {
		return s.source.Fetch(ctx, &cerberusv1.FetchRequest{Digest: s.other})
	}
	return s.WorkerServiceClient.Fetch(ctx, req)
}

func alterProof(alter func(*bundle.Bundle)) option {
	return tap{report: func(_ context.Context, req *cerberusv1.ReportRequest) error {
		var m cerberusv1.WorkReport
		if err := proto.Unmarshal(req.GetData(), &m); err != nil || m.Bundle == nil {
			return err
		}
		b, err := bundle.Parse(m.GetBundle())
		if err != nil {
			return err
		}
		alter(b)
		if m.Bundle, err = b.Encode(); err == nil {
			req.Data, err = proto.Marshal(&m)
			req.TotalBytes = int64(len(req.GetData()))
		}
		return err
	}}.install
}

func TestOnePollForEachStake(t *testing.T) {
	t.Parallel()
	p := newRig(t, 1).bond(rerun, "29")
	errs := make(chan error, 3)
	for id := range uint64(cap(errs)) {
		go func() {
			var err error
			for err == nil {
				_, err = p.Poll(t.Context(), &cerberusv1.PollRequest{Worker: id, WaitMs: 10_000})
			}
			errs <- err
		}()
	}
	wantRefusal(t, receive(t, errs), api.Busy, "all 2 are in use")
}

func TestOnlyCheckedQuestionsAreOutsourced(t *testing.T) {
	t.Parallel()
	r, ctx := newRig(t, 1), t.Context()
	for _, mode := range []client.AttestMode{client.AttestNone, client.AttestLater} {
		_, err := r.user.Open(ctx, "proved", client.OpenOptions{Outsource: true, Attest: mode})
		if !errors.Is(err, client.ErrUsage) {
			t.Errorf("Open with Outsource and mode %v: %v", mode, err)
		}
	}
	_, err := r.open(proved, outsourced).Submit(ctx, []byte("a"))
	if !errors.Is(err, client.ErrUsage) {
		t.Fatalf("Submit with Outsource: %v", err)
	}
	_, err = r.open(proved, client.OpenOptions{}).Submit(ctx, []byte("a"))
	must(t, err)
	r.ask(proved, client.OpenOptions{})
	r.ask(proved, client.OpenOptions{Attest: client.AttestLater})
	r.awaitTasks(3)
	r.ask(proved, outsourced)
	r.awaitTasks(4)
	newest, err := r.user.Tasks(ctx, false, 1)
	must(t, err)
	// A pool gets the oldest task that it may have.
	if got := r.bond(proved, "10").stall().GetTask(); !bytes.Equal(got, newest[0].GetId()) {
		t.Errorf("a bonded pool got task %x, which was not outsourced", got)
	}
}

// A node claims that a bonded pool ran a question whose client did not agree to that.
func TestClientEnforcesItsConsent(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1, allRoles)
	target, _ := url.Parse(r.node.URL)
	mux := http.NewServeMux()
	mux.Handle("/", httputil.NewSingleHostReverseProxy(target))
	const watch = cerberusv1connect.TaskServiceWatchTaskProcedure
	mux.Handle(watch, connect.NewServerStreamHandlerSimple(watch, func(
		ctx context.Context, req *cerberusv1.WatchTaskRequest,
		stream *connect.ServerStream[cerberusv1.WatchTaskResponse],
	) error {
		task, err := r.node.Admin.TryAwait(ctx, req.GetId())
		if err != nil {
			return err
		}
		task.Bonded, task.Attestation = true, &cerberusv1.Attestation{
			State: cerberusv1.AttestationState_ATTESTATION_STATE_SETTLED,
		}
		return stream.Send(&cerberusv1.WatchTaskResponse{Task: task})
	}))
	proxy := httptest.NewServer(mux)
	t.Cleanup(proxy.Close)
	r.user = r.client(hosttest.Key(t), proxy.URL)
	_, err := r.open(free, unchecked).Ask(t.Context(), []byte("a"))
	if !errors.Is(err, client.ErrVerification) {
		t.Errorf("Ask: %v, want ErrVerification", err)
	}
}

// A pool's account uploads the bundle as its own ciphertext, to keep the client from reading it.
func TestPoolCannotHideItsProof(t *testing.T) {
	slowtest.Only(t)
	t.Parallel()
	r := newRig(t, 1)
	p := r.bond(proved, "10")
	account, answer := r.node.As(p.account), r.ask(proved, outsourced)
	p.start(alterProof(func(b *bundle.Bundle) {
		data, _ := b.Encode()
		account.TryUpload(t.Context(), cerberusv1.BlobKind_BLOB_KIND_CIPHERTEXT, data)
	})).await("the report was refused")
	r.lab.start()
	r.annex.start(validator)
	answer()
	p.want("0", "0")
}
