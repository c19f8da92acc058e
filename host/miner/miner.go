package miner

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/host/holdings"
	"github.com/cerberus-host/cerberus/host/internal/catalog"
	"github.com/cerberus-host/cerberus/host/internal/logbook"
	"github.com/cerberus-host/cerberus/host/miner/sched"
	"github.com/cerberus-host/cerberus/host/miner/worker"
	"github.com/cerberus-host/cerberus/host/registry"
	"github.com/cerberus-host/cerberus/host/telemetry"
	"github.com/cerberus-host/cerberus/internal/cores"
	"github.com/cerberus-host/cerberus/internal/startup"
	"github.com/cerberus-host/cerberus/proofs/attest"
	"github.com/cerberus-host/cerberus/proofs/opening"
	"github.com/cerberus-host/cerberus/proofs/prover"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// Config configures a [Miner].
type Config struct {
	Book     *logbook.Book
	Catalog  *catalog.Catalog
	Store    *blob.Store
	Registry *registry.Registry
	Worker   *worker.Worker
	Metrics  *telemetry.Metrics
	// Keep stores and records a blob that belongs to a task's proof.
	Keep func(ctx context.Context, data []byte, t *state.Task) (abi.Digest, error)
	// Workers is how many tasks run at once, MemoryBytes their total memory limit, and TaskTimeout
	// how long one attempt may last.
	Workers     int
	MemoryBytes int64
	TaskTimeout time.Duration
	// ScaleTimeout extends TaskTimeout for long Plans, to [state.View.RunMS].
	ScaleTimeout bool
	// OwedMax is how many proofs that clients wait for the node owes before it takes no more of them,
	// if they do not take a minute before; 0 leaves it at that.
	OwedMax int
	// MinPrice is how many micro-units a task has to pay, if it pays anything; cheaper ones are left
	// to other nodes.
	MinPrice uint64
	// Full reports whether the node should leave all tasks to others, for lack of disk space.
	Full func(context.Context) bool
	// Proofs configures proving; without a setup the node proves nothing.
	Proofs Proofs
}

// Proofs configures how a [Miner] proves results.
type Proofs struct {
	// Setup is the setup for committing to key sets. Prover is the same setup for proofs, and may
	// use GPUs.
	Setup, Prover opening.Prover
	Cores         *cores.Pool
	// MemoryBytes limits the total memory of concurrent proofs. The spare seat adds up to a quarter.
	MemoryBytes int64
	// KeysDir keeps commitments to key sets, SpoolDir the witnesses that find no room in memory.
	KeysDir, SpoolDir string
	// Build is the version that the statements name.
	Build string
}

// Miner leases tasks, runs them, and proves their results.
type Miner struct {
	*logbook.Book

	scheduler *sched.Scheduler
	attester  *attester
}

// New returns a miner. It takes no task before [Miner.Run], and proves nothing before
// [Miner.Prove].
func New(cfg Config) (*Miner, error) {
	a, err := newAttester(cfg)
	if err != nil {
		return nil, err
	}
	foreign := &foreignPlans{Book: cfg.Book, plans: make(map[abi.Digest]time.Duration)}
	m := &Miner{Book: cfg.Book, attester: a}
	m.scheduler = sched.New(sched.Config{
		Queue: &taskQueue{
			Book: cfg.Book, registry: cfg.Registry, foreign: foreign, attester: a,
			owedMax: cfg.OwedMax, minPrice: cfg.MinPrice, scale: cfg.ScaleTimeout, wake: m.Wake,
			full: cfg.Full,
		},
		Runner: &taskRunner{
			Book: cfg.Book, worker: cfg.Worker, foreign: foreign, catalog: cfg.Catalog,
			metrics: cfg.Metrics,
		},
		Workers: cfg.Workers, MemoryBytes: cfg.MemoryBytes, Timeout: cfg.TaskTimeout,
		Interval: logbook.LookInterval, Now: cfg.Book.LogTime, Log: cfg.Book.Log,
	})
	return m, nil
}

// newAttester makes what proves.
func newAttester(cfg Config) (*attester, error) {
	a := &attester{
		Book: cfg.Book, worker: cfg.Worker, metrics: cfg.Metrics, keep: cfg.Keep,
		seats: newSeats(proofsAtOnce(runtime.GOMAXPROCS(0))),
		rests: logbook.NewRests(cfg.Book.Now),
		fetch: func(ctx context.Context, t *state.Task) error {
			return fetchInputs(ctx, cfg.Catalog, t)
		},
	}
	with := cfg.Proofs
	if with.Setup == nil {
		return a, nil
	}
	if pending, ok := with.Setup.(*startup.PendingProver); ok {
		pending.Bind = func(setup, prover opening.Prover) error {
			cfg.Proofs.Setup, cfg.Proofs.Prover = setup, prover
			return a.bind(cfg)
		}
		return a, nil
	}
	return a, a.bind(cfg)
}

// bind prepares the attester to prove under the configured setup. The miner must not be running.
func (a *attester) bind(cfg Config) error {
	with := cfg.Proofs
	commits, err := newKeyCommitter(cfg.Book, cfg.Catalog.Replicas.For(holdings.Run), cfg.Store,
		with.Setup, with.KeysDir)
	if err != nil {
		return err
	}
	a.commits.Store(commits)
	// Recorded integers and what the prover derives from them have a half each.
	half := max(1, with.MemoryBytes/int64(2*a.most))
	a.newProver = func(memory int64, onProgress func(prover.Progress)) (*prover.Prover, error) {
		return prover.New(prover.Config{
			Setup: with.Prover, Cores: with.Cores, MemoryMax: memory, Now: a.Now, OnProgress: onProgress,
		})
	}
	// What a killed process left there is of no use.
	if err := errors.Join(os.RemoveAll(with.SpoolDir), os.MkdirAll(with.SpoolDir, 0o700)); err != nil {
		return fmt.Errorf("create the directory for witnesses: %w", err)
	}
	a.setup = with.Setup.Verifier().Digest()
	a.proving = worker.Proving{
		Setup: a.setup, Node: a.Self(), Build: with.Build, Cores: with.Cores,
		WitnessBytesMax: half, SpoolDir: with.SpoolDir, KeyCommitments: commits.find,
		Sign: func(d abi.Digest) attest.Signature { return attest.Signature(a.Key.Sign(d)) },
	}
	a.proving.Prover, err = a.newProver(half, nil)
	if err != nil {
		return err
	}

	a.spare = a.proving
	a.spare.WitnessBytesMax = max(1, half/spareDivisor)
	a.spare.Prover, err = a.newProver(a.spare.WitnessBytesMax, nil)
	return err
}

const (
	// coresPerProof is how many cores one proof keeps busy for most of its time; what it does
	// on one core, other proofs fill.
	coresPerProof = 8
	// proofsAtOnceMax bounds the proofs that share the memory for proofs.
	proofsAtOnceMax = 8
	// spareDivisor divides the memory of a regular seat to give that of the spare one. A proof that
	// needs more is slower.
	spareDivisor = 4
)

// proofsAtOnce is how many proofs are made at once on a number of cores.
func proofsAtOnce(cores int) int {
	return min(proofsAtOnceMax, max(1, cores/coresPerProof))
}

// Run leases tasks and runs them until ctx ends.
func (m *Miner) Run(ctx context.Context) { m.scheduler.Run(ctx) }

// Prove makes the proofs that this node owes until ctx ends, and returns when none is under way.
func (m *Miner) Prove(ctx context.Context) { m.attester.run(ctx) }

// Hear tells the miner of an event of the log.
func (m *Miner) Hear(e state.Event) {
	if e.Kind != state.EventTask {
		return
	}
	switch e.TaskState {
	case state.TaskQueued:
		m.scheduler.Wake()
	case state.TaskDone:
		if e.Attestation == state.AttestFailed { // Another run is of no use any more.
			m.scheduler.Cancel(e.Task)
		}
		if e.Attestation != 0 { // to be proved, stopped or run again, or there is room for more proofs
			m.Wake()
		}
	case state.TaskCancelled:
		m.scheduler.Cancel(e.Task)
	default:
	}
}

// Wake makes the miner look at the log again.
func (m *Miner) Wake() {
	m.scheduler.Wake()
	m.attester.bell.Ring()
}

// Drain takes no more tasks, and returns when those that run have ended or ctx has.
func (m *Miner) Drain(ctx context.Context) { m.scheduler.Drain(ctx) }

// Load is a miner's current workload.
type Load struct {
	// Running are the attempts at tasks under way here, Proving the proofs.
	Running, Proving int
	// KeySets are those that were committed here since the start.
	KeySets int64
}

// Load returns the counts of the miner's work in progress.
func (m *Miner) Load() Load {
	return Load{m.scheduler.Running(), len(m.attester.underWay()), m.attester.commits.Load().count()}
}

// ProofsOwed counts the proofs that this node owes, those under way included; -1 if the state
// cannot be read.
func (m *Miner) ProofsOwed() int { return m.attester.waiting() }
