package worker_test

import (
	"context"
	"encoding/hex"
	"errors"
	"io"
	"log/slog"
	"math"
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
	"github.com/cerberus-host/cerberus/host/config"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/compileonce"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// The Brains of a rig. The last two cost one unit, of which the miner gets 0.8.
const (
	free abi.BrainID = iota + 1
	proved
	rerun
)

var brainNames = []string{free: "free", proved: "proved", rerun: "rerun"}

// A rig is a cluster whose nodes only vote, so that a test decides which worker gets a task. The
// stake is 10 units, and the priced Brains are open to anyone.
type rig struct {
	t       *testing.T
	cluster *hosttest.Cluster // nil for a single node
	node    *hosttest.Node
	// urls lists the nodes, with the leader last.
	urls    string
	sandbox *runtime.Runtime
	// The user has 1000 units.
	admin, user *client.Client
	// lab and annex are admitted pools of two operators, with both roles.
	lab, annex *pool
}

func newRig(t *testing.T, nodes int, more ...func(*host.Options)) *rig {
	t.Helper()
	r, ctx, setup := &rig{t: t}, t.Context(), hosttest.Setup(t)
	mines := false
	change := func(_ int, o *host.Options) {
		o.Setup, o.Config.Roles = setup, []string{config.RoleVoter}
		for _, change := range more {
			change(o)
		}
		mines = o.Config.Has(config.RoleMiner)
	}
	if nodes == 1 {
		r.node = hosttest.Start(t, time.Now, func(o *host.Options) { change(0, o) })
	} else {
		r.cluster = hosttest.StartCluster(t, time.Now, nodes, change)
		leader := r.cluster.Leader(0)
		r.node = r.cluster.Node(leader)
		for _, i := range r.cluster.Others(leader) {
			r.urls += r.cluster.Node(i).URL + ","
		}
	}
	r.urls += r.node.URL
	var err error
	r.sandbox, err = runtime.New(ctx, runtime.Config{Compiler: compileonce.Command()})
	must(t, err)
	t.Cleanup(func() { r.sandbox.Close(context.Background()) })
	for brain := free; brain <= rerun; brain++ {
		r.node.Install(uint32(brain), squares(t, brainNames[brain], brain == rerun))
	}
	r.admin = r.client(r.node.Admin.Key, r.urls)
	if !mines {
		revokeValidators(t, r.admin)
	}
	r.lab, r.annex = r.admit(), r.admit()
	must(t, admin.New(r.admin).SetNetwork(ctx, &cerberusv1.Terms{
		PaidOn: cerberusv1.PaidOn_PAID_ON_PROOF, MinerShare: 80, ValidatorShare: 10, FundShare: 10,
	}))
	must(t, admin.New(r.admin).SetPoolStake(ctx, "10"))
	r.user = r.fund(hosttest.Key(t))
	for brain := proved; brain <= rerun; brain++ {
		_, err = admin.New(r.admin).Act(ctx, &typed.SetPrice{Brain: uint64(brain), Price: typed.Unit})
		must(t, err)
		for _, validators := range []bool{false, true} {
			must(t, admin.New(r.admin).SetBrainMembers(ctx, &cerberusv1.SetBrainMembersRequest{
				Brain: uint32(brain), Validators: validators, Open: true,
			}))
		}
	}
	return r
}

// revokeValidators keeps the founders of a cluster from giving verdicts.
func revokeValidators(t *testing.T, c *client.Client) {
	nodes, err := admin.New(c).Nodes(t.Context())
	must(t, err)
	for _, n := range nodes {
		must(t, admin.New(c).SetRole(t.Context(), abi.Address(n.GetAddress()),
			cerberusv1.Role_ROLE_VALIDATOR,
			false))
	}
}

// allRoles makes the nodes of a rig mine and validate.
func allRoles(o *host.Options) { o.Config.Roles = config.Defaults().Roles }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// wantRefusal checks the reason of a node's refusal, and a part of its message or fix.
func wantRefusal(t *testing.T, err error, reason api.Reason, text string) {
	t.Helper()
	e, ok := errors.AsType[*client.RPCError](err)
	if !ok || e.Reason != string(reason) || !strings.Contains(e.Message+e.Fix, text) {
		t.Errorf("got error %v, want %s with %q", err, reason, text)
	}
}

func receive[T any](t *testing.T, c <-chan T) (v T) {
	t.Helper()
	select {
	case v = <-c:
	case <-time.After(hosttest.Patience):
		t.Fatal("timed out")
	}
	return v
}

func (r *rig) client(key *identity.Key, urls string) *client.Client {
	store := client.NewMemStore()
	must(r.t, client.UseIdentity(store, key))
	c, err := client.New(client.Config{
		Node: urls, Store: store, Sandbox: r.sandbox, AllowInsecureParams: true,
		AllowDevelopmentSetup: true,
	})
	must(r.t, err)
	r.t.Cleanup(c.Close)
	return c
}

// fund issues 1000 units to a key, and returns its client.
func (r *rig) fund(key *identity.Key) *client.Client {
	to := key.Address()
	_, err := admin.New(r.admin).IssueUnits(r.t.Context(),
		&cerberusv1.IssueUnitsRequest{To: to[:], Amount: "1000"})
	must(r.t, err)
	return r.client(key, r.urls)
}

// open opens a Brain as the user, who agrees to its price.
func (r *rig) open(brain abi.BrainID, o client.OpenOptions) *client.Brain {
	r.t.Helper()
	o.Payment.MaxPrice, o.GuestTime = "1", time.Millisecond
	b, err := r.user.Open(r.t.Context(), brainNames[brain], o)
	must(r.t, err)
	return b
}

var (
	unchecked  = client.OpenOptions{Attest: client.AttestNone}
	outsourced = client.OpenOptions{Outsource: true}
)

// ask starts a question. The returned function waits for the right answer and for the end of the
// attestation, and returns the task.
func (r *rig) ask(brain abi.BrainID, o client.OpenOptions) func() *cerberusv1.Task {
	r.t.Helper()
	b, done := r.open(brain, o), make(chan error, 1)
	var result *client.Result
	go func() {
		var err error
		result, err = b.Ask(r.t.Context(), []byte("abc"))
		done <- err
	}()
	return func() *cerberusv1.Task {
		r.t.Helper()
		must(r.t, receive(r.t, done))
		if z, _ := result.Answer.Get("z"); math.Abs(z-9) > 0.01 {
			r.t.Errorf("the square of 3 is %g", z)
		}
		id, _ := hex.DecodeString(result.Task)
		var task *cerberusv1.Task
		hosttest.Await(r.t, "the settlement", func() bool {
			var err error
			task, err = r.user.Task(r.t.Context(), abi.TaskID(id))
			must(r.t, err)
			got := task.GetAttestation().GetState()
			return got == cerberusv1.AttestationState_ATTESTATION_STATE_SETTLED ||
				got <= cerberusv1.AttestationState_ATTESTATION_STATE_NONE
		})
		named := result.BondedPool == "0x"+hex.EncodeToString(task.GetNode())
		if named != task.GetBonded() {
			r.t.Errorf("BondedPool = %q for the task %v", result.BondedPool, task)
		}
		return task
	}
}

// wantFree checks the units that an account can spend.
func (r *rig) wantFree(account *client.Client, want string) {
	r.t.Helper()
	purse, err := account.Account(r.t.Context(), account.Address())
	if err != nil || purse.GetFree() != want {
		r.t.Errorf("account = %v, %v; want %s free units", purse, err, want)
	}
}

// validate starts both trusted validators.
func (r *rig) validate() {
	r.lab.start(validator)
	r.annex.start(validator)
}

// A pool makes calls with a pool's key.
type pool struct {
	*rig
	cerberusv1connect.WorkerServiceClient

	key, account *identity.Key
	clusterID    []byte
}

// dial returns a pool that calls the given nodes.
func (r *rig) dial(key *identity.Key, urls string) *pool {
	c := r.client(key, urls)
	status, err := c.Connect(r.t.Context(), false)
	must(r.t, err)
	return &pool{r, admin.New(c).WorkerService(), key, hosttest.Key(r.t), status.GetClusterId()}
}

func (r *rig) admit() *pool {
	p := r.dial(hosttest.Key(r.t), r.urls)
	must(r.t, admin.New(r.admin).SetPool(r.t.Context(), p.key.Address(), admin.PoolTerms{
		Account: p.account.Address(), Miner: true, Validator: true,
	}))
	return p
}

// bond returns a new account's pool with both roles.
func (r *rig) bond(brain abi.BrainID, units string) *pool {
	p := r.dial(hosttest.Key(r.t), r.urls)
	must(r.t, admin.New(r.fund(p.account)).SetPool(r.t.Context(), p.key.Address(), admin.PoolTerms{
		Miner: true, Validator: true, Brain: brain, Bond: units, Key: p.key,
	}))
	return p
}

func (p *pool) record() *cerberusv1.Pool {
	resp, err := admin.New(p.admin).Pools(p.t.Context(), 0, p.key.Address())
	must(p.t, err)
	return resp.GetPools()[0]
}

// want checks the pool's pay and losses.
func (p *pool) want(earned, forfeited string) {
	p.t.Helper()
	if got := p.record(); got.GetEarned() != earned || got.GetForfeited() != forfeited {
		p.t.Errorf("pool = %v, want %s units earned and %s forfeited", got, earned, forfeited)
	}
}

func (p *pool) fetch(digest []byte) error {
	_, err := p.Fetch(p.t.Context(), &cerberusv1.FetchRequest{Digest: digest})
	return err
}

// A process is a running worker.
type process struct {
	t      *testing.T
	cancel context.CancelFunc
	done   chan error

	mu  sync.Mutex
	log strings.Builder
}

type option = func(*worker.Config)

func validator(c *worker.Config) { c.Validator = true }

// start runs a worker, by default a miner, until the test ends.
func (p *pool) start(options ...option) *process {
	ctx, cancel := context.WithCancel(p.t.Context())
	w := &process{t: p.t, cancel: cancel, done: make(chan error, 1)}
	cfg := worker.Config{
		Node: p, Key: p.key, Cluster: hex.EncodeToString(p.clusterID), Slots: 1, MemoryBytes: 1 << 30,
		CacheDir: p.t.TempDir(), Sandbox: p.sandbox, Release: "test", Engine: config.EngineReference,
		Setup: hosttest.Setup(p.t), AllowInsecureParams: true,
		Log: slog.New(slog.NewTextHandler(io.MultiWriter(w, p.t.Output()), nil)).
			With("pool", p.key.Address().String()[:6]),
	}
	for _, change := range options {
		change(&cfg)
	}
	go func() {
		w.done <- worker.Run(ctx, cfg)
		close(w.done)
	}()
	p.t.Cleanup(w.stop)
	return w
}

func (w *process) stop() {
	w.cancel()
	must(w.t, receive(w.t, w.done))
}

func (w *process) Write(line []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.log.Write(line)
}

// await waits until the worker has logged a text.
func (w *process) await(text string) {
	w.t.Helper()
	hosttest.Await(w.t, "the message "+text, func() bool {
		w.mu.Lock()
		defer w.mu.Unlock()
		return strings.Contains(w.log.String(), text)
	})
}

// A tap sits between a worker and its node. Its functions are optional, and may change their
// argument or fail the call.
type tap struct {
	cerberusv1connect.WorkerServiceClient

	polling func(*cerberusv1.PollRequest)
	polled  func(*cerberusv1.PollResponse) error
	fetch   func(context.Context)
	report  func(context.Context, *cerberusv1.ReportRequest) error
	relayed func() error
}

func (x tap) install(c *worker.Config) {
	x.WorkerServiceClient = c.Node
	c.Node = x
}

func (x tap) Poll(
	ctx context.Context, req *cerberusv1.PollRequest,
) (*cerberusv1.PollResponse, error) {
	if x.polling != nil {
		x.polling(req)
	}
	resp, err := x.WorkerServiceClient.Poll(ctx, req)
	if err == nil && x.polled != nil {
		err = x.polled(resp)
	}
	return resp, err
}

func (x tap) Fetch(
	ctx context.Context, req *cerberusv1.FetchRequest,
) (*cerberusv1.FetchResponse, error) {
	if x.fetch != nil {
		x.fetch(ctx)
	}
	return x.WorkerServiceClient.Fetch(ctx, req)
}

func (x tap) Report(
	ctx context.Context, req *cerberusv1.ReportRequest,
) (*cerberusv1.ReportResponse, error) {
	if x.report != nil {
		if err := x.report(ctx, req); err != nil {
			return nil, err
		}
	}
	resp, err := x.WorkerServiceClient.Report(ctx, req)
	if err == nil && x.relayed != nil {
		err = x.relayed()
	}
	return resp, err
}

// A stall is a worker that keeps its assignment, but withholds its report until resume is called.
type stall struct {
	*process
	*cerberusv1.Assignment

	report *cerberusv1.WorkReport
	resume func()
}

// stall starts a worker, and waits until it tries to send its first report.
func (p *pool) stall(options ...option) *stall {
	p.t.Helper()
	var first atomic.Pointer[cerberusv1.Assignment]
	var once sync.Once
	reports := make(chan []byte, 1)
	gate, resume := context.WithCancel(p.t.Context())
	s := &stall{report: new(cerberusv1.WorkReport), resume: resume}
	s.process = p.start(append(options, tap{
		polled: func(resp *cerberusv1.PollResponse) error {
			for _, a := range resp.GetAssignments() {
				first.CompareAndSwap(nil, a)
			}
			return nil
		},
		report: func(ctx context.Context, req *cerberusv1.ReportRequest) error {
			once.Do(func() {
				reports <- req.GetData()
				select {
				case <-gate.Done():
				case <-ctx.Done():
				}
			})
			return nil
		},
	}.install)...)
	must(p.t, proto.Unmarshal(receive(p.t, reports), s.report))
	s.Assignment = first.Load()
	return s
}

// send reports on the stalled assignment as a pool.
func (s *stall) send(as *pool, m *cerberusv1.WorkReport) (ended bool, err error) {
	return pooltest.Send(s.t.Context(), as, s.GetTask(), s.GetFence(), m)
}

// awaitTasks waits until the user has submitted n tasks.
func (r *rig) awaitTasks(n int) {
	r.t.Helper()
	hosttest.Await(r.t, "the submissions", func() bool {
		tasks, _ := r.user.Tasks(r.t.Context(), false, n)
		return len(tasks) == n
	})
}
