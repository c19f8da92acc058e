package worker_test

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/pool/pooltest"
	"github.com/cerberus-host/cerberus/cmd/internal/pool/worker"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/retry"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/proofs/bundle"
	"github.com/cerberus-host/cerberus/proofs/opening"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

func TestAdmittedPool(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.lab.start(func(c *worker.Config) { c.Setup = nil })
	r.annex.start(validator)
	r.ask(free, unchecked)()
	r.ask(free, client.OpenOptions{Attest: client.AttestLater})()
	r.ask(proved, client.OpenOptions{})()
	r.ask(rerun, client.OpenOptions{})()
	r.lab.want("1.6", "0")
	r.wantFree(r.user, "998")
	if n := r.annex.record().GetAccepted(); n != 3 {
		t.Errorf("%d verdicts counted, want 3", n)
	}
}

// A member commits to a client's keys after some proofs, and validators must fetch the commitments.
func TestValidatorChecksMember(t *testing.T) {
	slowtest.Only(t)
	t.Parallel()
	r := newRig(t, 1, allRoles)
	r.validate()
	r.user = r.admin
	hosttest.Await(t, "a proof with key commitments", func() bool {
		task := r.ask(free, client.OpenOptions{})()
		b, err := bundle.Parse(r.node.Admin.Download(task.GetAttestation().GetBundleDigest()))
		must(t, err)
		return !b.Statement.KeyCommitments.IsZero()
	})
}

func TestBondedMiner(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.validate()
	for brain := proved; brain <= rerun; brain++ {
		p := r.bond(brain, "10")
		w := p.start()
		r.ask(brain, outsourced)()
		p.want("0.8", "0")
		w.stop()
		account := r.client(p.account, r.urls)
		must(t, admin.New(account).SetPool(t.Context(), p.key.Address(), admin.PoolTerms{}))
		r.wantFree(account, "1000") // the pay is held for a day
	}
	r.wantFree(r.user, "998")
}

func TestCheatingMiner(t *testing.T) {
	t.Parallel()
	for brain := slowtest.Or(rerun, proved); brain <= rerun; brain++ {
		r := newRig(t, 1)
		p, answer := r.bond(brain, "30"), r.ask(brain, outsourced)
		p.stall(pooltest.Cheat).resume()
		r.validate()
		r.lab.start()
		answer()
		p.want("0", "10")
		r.lab.want("0.8", "0")
		r.wantFree(r.user, "999")
	}
}

// A setup's digest does not cover its proving key, so a node could serve a wrong one.
func TestInvalidProofIsNotSigned(t *testing.T) {
	slowtest.Only(t)
	t.Parallel()
	var verifying, proving bytes.Buffer
	good := hosttest.Setup(t)
	must(t, errors.Join(good.WriteVerifier(&verifying), good.WriteProver(&proving)))
	const pointBytes = 128
	key := proving.Bytes()[:proving.Len()-abi.DigestBytes]
	copy(key[len(key)-2*pointBytes:], key[len(key)-pointBytes:])
	sum := abi.SumDigest(key)
	bad, err := opening.ReadSetup(verifying.Bytes(), bytes.NewReader(append(key, sum[:]...)))
	must(t, err)

	r := newRig(t, 1)
	r.validate()
	p, answer := r.bond(proved, "10"), r.ask(proved, outsourced)
	p.start(func(c *worker.Config) { c.Setup = bad }).await("own proof is invalid")
	r.lab.start()
	answer()
	p.want("0", "0")
}

// Every other response with an assignment or to a report is lost.
func TestLostResponses(t *testing.T) {
	slowtest.Only(t)
	t.Parallel()
	r := newRig(t, 1)
	r.validate()
	p := r.bond(proved, "10")
	var polls, reports atomic.Int32
	lose := func(n *atomic.Int32) error {
		if n.Add(1)%2 == 1 {
			return client.ErrUnreachable
		}
		return nil
	}
	p.start(tap{
		polled: func(resp *cerberusv1.PollResponse) error {
			if len(resp.GetAssignments()) == 0 {
				return nil
			}
			return lose(&polls)
		},
		relayed: func() error { return lose(&reports) },
	}.install)
	r.ask(proved, outsourced)()
	p.want("0.8", "0")
}

// The worker starts at the leader, which dies during the run, and reports through a follower or the
// new leader. The validators start at a follower.
func TestLeaderChange(t *testing.T) {
	t.Parallel()
	r := newRig(t, 3, func(o *host.Options) { o.Heartbeat = 0 })
	urls := strings.Split(r.urls, ",")
	slices.Reverse(urls)
	p := r.dial(r.bond(rerun, "10").key, strings.Join(urls, ","))
	r.validate()
	w := r.lab.start()
	r.ask(free, unchecked)()
	w.stop()
	answer := r.ask(rerun, outsourced)
	s := p.stall()
	r.cluster.Kill(r.cluster.Leader(0))
	// Only heartbeats keep an assignment for longer than WorkerSilenceMS.
	must(t, retry.Sleep(t.Context(), slowtest.Or(0, (state.WorkerSilenceMS+10_000)*time.Millisecond)))
	s.resume()
	answer()
	p.want("0.8", "0")
}

func TestHundredAnswers(t *testing.T) {
	slowtest.Only(t)
	t.Parallel()
	r := newRig(t, 3)
	killed, cheat, honest := r.bond(proved, "10"), r.bond(proved, "10"), r.bond(proved, "100")
	first, second := r.ask(proved, outsourced), r.ask(proved, outsourced)
	// This worker never hears of its assignment, and stops polling.
	silent := make(chan struct{})
	hang := sync.OnceFunc(func() {
		close(silent)
		<-t.Context().Done()
	})
	killed.start(tap{polled: func(resp *cerberusv1.PollResponse) error {
		if len(resp.GetAssignments()) > 0 {
			hang()
		}
		return t.Context().Err()
	}}.install)
	receive(t, silent)
	cheat.stall(pooltest.Cheat).resume()
	r.validate()
	honest.start()
	for range 98 {
		r.ask(proved, outsourced)()
	}
	r.lab.start()
	first()
	second()
	honest.want("78.4", "0")
	r.lab.want("1.6", "0")
	killed.want("0", "0")
	cheat.want("0", "10")
	r.wantFree(r.user, "900")
}

func TestDrain(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	first := r.ask(free, unchecked)
	s := r.lab.stall(func(c *worker.Config) { c.Slots, c.StopTimeout = 2, time.Hour })
	s.cancel()
	s.await("stopping")
	s.resume()
	first()
	s.stop()

	// Without time to finish, the worker returns its task.
	second := r.ask(free, unchecked)
	fetching, fetched := context.WithCancel(t.Context())
	w := r.lab.start(tap{fetch: func(ctx context.Context) {
		fetched()
		<-ctx.Done()
	}}.install)
	receive(t, fetching.Done())
	w.stop()
	r.annex.start()
	if n := second().GetAttempts(); n != 1 {
		t.Errorf("the task took %d attempts, want 1", n)
	}
}

func TestRefusedPools(t *testing.T) {
	t.Parallel()
	r, ctx := newRig(t, 1), t.Context()
	p := r.dial(hosttest.Key(t), r.urls)
	wantRefusal(t, receive(t, p.start().done), api.PermissionDenied, "cerberus pool add")

	join := func(brain abi.BrainID, bond string) error {
		return admin.New(r.user).SetPool(ctx, p.key.Address(), admin.PoolTerms{
			Miner: true, Brain: brain, Bond: bond, Key: p.key,
		})
	}
	wantRefusal(t, join(proved, "9"), "bond_too_small", "10 units")
	wantRefusal(t, join(free, "10"), api.PermissionDenied, "cerberus brain members")
	r.wantFree(r.user, "1000")

	must(t, join(proved, "10"))
	wantRefusal(t, receive(t, p.start(validator).done), api.PermissionDenied, "lacks")
	must(t, admin.New(r.admin).SetBrainMembers(ctx,
		&cerberusv1.SetBrainMembersRequest{Brain: uint32(proved), Close: true}))
	p.start().await("cerberus brain members")
}

func TestOtherRelease(t *testing.T) {
	slowtest.Only(t)
	t.Parallel()
	r := newRig(t, 1)
	r.validate()
	answer := r.ask(rerun, client.OpenOptions{})
	r.awaitTasks(1)
	r.lab.start(func(c *worker.Config) { c.Release = "other" }).await("install the node's release")
	r.ask(free, unchecked)() // a later task
	r.annex.start()
	answer()
	r.annex.want("0.8", "0")
}

func TestProxyCutsPolls(t *testing.T) {
	slowtest.Only(t)
	t.Parallel()
	r := newRig(t, 1)
	target, _ := url.Parse(r.node.URL)
	forward := httputil.NewSingleHostReverseProxy(target)
	forward.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		body, _ := io.ReadAll(req.Body)
		var poll cerberusv1.PollRequest
		if req.URL.Path == cerberusv1connect.WorkerServicePollProcedure &&
			proto.Unmarshal(body, &poll) == nil && poll.GetWaitMs() > 3000 {
			w.WriteHeader(http.StatusGatewayTimeout)
			return
		}
		req.Body = io.NopCloser(bytes.NewReader(body))
		forward.ServeHTTP(w, req)
	}))
	t.Cleanup(proxy.Close)
	r.dial(r.lab.key, proxy.URL).start().await("raise the timeout of the proxy")
	r.ask(free, unchecked)()
}

func TestDamagedCache(t *testing.T) {
	slowtest.Only(t)
	t.Parallel()
	r, dir := newRig(t, 1), t.TempDir()
	cache := func(c *worker.Config) { c.CacheDir = dir }
	w := r.lab.start(cache)
	task := r.ask(free, unchecked)()
	file := filepath.Join(dir, "cerberus-work", hex.EncodeToString(task.GetKeySet()))
	w.stop()
	keys, err := os.ReadFile(file)
	must(t, err)
	keys[len(keys)-8] ^= 1
	must(t, os.WriteFile(file, keys, 0o600))
	r.lab.start(cache)
	r.ask(free, unchecked)()
}

func TestKeySetLimit(t *testing.T) {
	slowtest.Only(t)
	t.Parallel()
	r := newRig(t, 1)
	answer := r.ask(free, unchecked)
	r.awaitTasks(1)
	resp, err := r.lab.Poll(t.Context(),
		&cerberusv1.PollRequest{Slots: 1, WaitMs: 300, KeyBytesMax: 100})
	if err != nil || len(resp.GetAssignments()) > 0 {
		t.Fatalf("poll with too little memory for the keys = %v, %v", resp, err)
	}
	// The download evicts a sparse file that is larger than the whole cache.
	dir := t.TempDir()
	old := filepath.Join(dir, "cerberus-work", strings.Repeat("0", 64))
	must(t, errors.Join(os.Mkdir(filepath.Dir(old), 0o700), os.WriteFile(old, nil, 0o600),
		os.Truncate(old, 3<<30)))
	r.lab.start(func(c *worker.Config) { c.CacheDir = dir })
	answer()
	if _, err := os.Stat(old); err == nil {
		t.Error("the cache exceeds its size")
	}
}

// The node refuses the result and the first report of that failure.
func TestFailureIsReportedAgain(t *testing.T) {
	slowtest.Only(t)
	t.Parallel()
	r := newRig(t, 1)
	var reports atomic.Int32
	r.lab.start(tap{report: func(context.Context, *cerberusv1.ReportRequest) error {
		if reports.Add(1) <= 2 {
			return errors.New("the disk is full")
		}
		return nil
	}}.install)
	r.ask(free, unchecked)()
}

// A worker is stopped while its assignment is on the way, and its next poll fails too.
func TestStopWaitsForLastPoll(t *testing.T) {
	slowtest.Only(t)
	t.Parallel()
	r := newRig(t, 1)
	var w atomic.Pointer[process]
	var lost atomic.Int32
	w.Store(r.lab.start(func(c *worker.Config) { c.StopTimeout = time.Hour }, tap{
		polled: func(resp *cerberusv1.PollResponse) error {
			if len(resp.GetAssignments()) == 0 || lost.Add(1) > 3 {
				return nil
			}
			w.Load().cancel()
			return client.ErrUnreachable
		},
	}.install))
	r.ask(free, unchecked)()
}
