package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/fhe/lattigo/yardstick"
	"github.com/cerberus-host/cerberus/internal/benchfile"
)

// finalists is how many of a worker's fastest trials take turns with the other libraries. Trials
// are short, so noise may swap neighbours.
const finalists = 2

// worker is a library in another process, which speaks the protocol of worker.py.
type worker struct {
	Library string
	Command []string
}

// workerRequest is a line that a worker reads. Do is "open", "time" or "decrypt", which also times.
type workerRequest struct {
	Do      string         `json:"do"`
	Problem *workerProblem `json:"problem,omitempty"`
	Setting string         `json:"setting"`
	Op      string         `json:"op"`
	Call    string         `json:"call"`
	Count   int            `json:"count"`
}

type workerProblem struct {
	LogN      int       `json:"log_n"`
	Q         []uint64  `json:"q"`
	P         []uint64  `json:"p"`
	ScaleBits int       `json:"scale_bits"`
	X         []float64 `json:"x"`
	Y         []float64 `json:"y"`
}

// workerReply is a line that a worker writes. After "open", NS is the time of an idle call. Values
// is empty if the library refuses to decrypt.
type workerReply struct {
	Version  string          `json:"version"`
	Settings []workerSetting `json:"settings"`
	NS       float64         `json:"ns"`
	Values   []float64       `json:"values"`
}

type workerSetting struct {
	Name        string `json:"name"`
	Limbs       int    `json:"limbs"`
	Special     int    `json:"special"`
	ModulusBits int    `json:"modulus_bits"`
	// Calls lists the ways to do each operation, the usual one first.
	Calls map[string][]string `json:"calls"`
}

// workerLibrary is a running [worker].
type workerLibrary struct {
	library, version string
	process          *exec.Cmd
	requests         io.WriteCloser
	replies          *json.Decoder

	problem  problem
	settings []workerSetting
	idleNS   float64
}

func startWorker(ctx context.Context, w worker) (*workerLibrary, error) {
	process := exec.CommandContext(ctx, w.Command[0], w.Command[1:]...)
	// With its default thresholds, glibc returns freed polynomials to the kernel, and the library
	// would pay for page faults in every operation.
	process.Env = append(os.Environ(), "OMP_NUM_THREADS=1", "OPENBLAS_NUM_THREADS=1",
		"MALLOC_MMAP_THRESHOLD_=33554432", "MALLOC_TRIM_THRESHOLD_=4294967296")
	process.Stderr = os.Stderr
	requests, err := process.StdinPipe()
	if err != nil {
		return nil, fmt.Errorf("start %s: %w", w.Library, err)
	}
	replies, err := process.StdoutPipe()
	if err == nil {
		err = process.Start()
	}
	if err != nil {
		return nil, fmt.Errorf("start %s: %w", w.Library, err)
	}
	return &workerLibrary{
		library: w.Library, process: process, requests: requests, replies: json.NewDecoder(replies),
	}, nil
}

func (w *workerLibrary) name() string { return w.library + " " + w.version }

func (w *workerLibrary) close() error {
	_ = w.requests.Close() // Wait reports why a worker is gone
	if err := w.process.Wait(); err != nil {
		return fmt.Errorf("%s: %w", w.library, err)
	}
	return nil
}

func (w *workerLibrary) ask(request workerRequest) (reply workerReply, err error) {
	if err = json.NewEncoder(w.requests).Encode(request); err == nil {
		err = w.replies.Decode(&reply)
	}
	if err != nil {
		return reply, fmt.Errorf("ask %s to %s: %w", w.library, request.Do, err)
	}
	return reply, nil
}

func (w *workerLibrary) open(_ context.Context, p problem) error {
	primes, limbs := p.params.ModuliQP(), p.params.QCount()
	reply, err := w.ask(workerRequest{Do: "open", Problem: &workerProblem{
		LogN: p.params.LogN(), Q: primes[:limbs], P: primes[limbs:],
		ScaleBits: p.params.ScaleBits(), X: p.x, Y: p.y,
	}})
	if err != nil {
		return err
	}
	for _, s := range reply.Settings {
		if s.Limbs != limbs {
			return fmt.Errorf("%w: %s with %s has %d limbs instead of %d", errResult, w.library,
				s.Name, s.Limbs, limbs)
		}
	}
	w.problem, w.version, w.settings, w.idleNS = p, reply.Version, reply.Settings, reply.NS
	return nil
}

// enter tries the usual call under every setting, then the other calls under the fastest setting.
func (w *workerLibrary) enter(_ context.Context, op yardstick.Operation) ([]entrant, error) {
	var tried []benchfile.Trial
	for _, s := range w.settings {
		if calls := s.Calls[op.Name]; len(calls) > 0 {
			t, err := w.try(op, s, calls[0])
			if err != nil {
				return nil, err
			}
			tried = append(tried, t)
		}
	}
	ranked := rankTrials(tried)
	if len(ranked) == 0 {
		return nil, fmt.Errorf("%w: %s, under every setting", errResult, w.name())
	}
	best := w.settings[slices.IndexFunc(w.settings, func(s workerSetting) bool {
		return s.Name == ranked[0].Setting
	})]
	for _, call := range best.Calls[op.Name][1:] {
		t, err := w.try(op, best, call)
		if err != nil {
			return nil, err
		}
		tried = append(tried, t)
	}
	ranked = rankTrials(tried)
	entrants := make([]entrant, min(finalists, len(ranked)))
	for i := range entrants {
		row := w.problem.row(w.name(), op.Name)
		row.Trial, row.Tried = ranked[i], tried
		entrants[i] = entrant{row, bestOf(func() (time.Duration, error) {
			reply, err := w.ask(workerRequest{
				Do: "time", Setting: row.Setting, Op: op.Name, Call: row.Call, Count: turnCalls,
			})
			// The trial is a sample, too.
			return time.Duration(min(reply.NS, row.NS)), err
		})}
	}
	return entrants, nil
}

// try times a call and checks its result. Smaller rings get more calls in about the same time.
func (w *workerLibrary) try(
	op yardstick.Operation, s workerSetting, call string,
) (benchfile.Trial, error) {
	const residuesPerTrial = 1 << 20
	p := w.problem.params
	reply, err := w.ask(workerRequest{
		Do: "decrypt", Setting: s.Name, Op: op.Name, Call: call,
		Count: max(turnCalls, residuesPerTrial/(p.N()*p.QCount())),
	})
	bits, wrong := errorBits(reply.Values, w.problem.want(op))
	return benchfile.Trial{
		Setting: s.Name, Call: call, Special: s.Special, ModulusBits: s.ModulusBits, NS: reply.NS,
		ErrorBits: bits, Wrong: wrong != nil,
	}, err
}

// rankTrials returns the trials with a correct result, fastest first.
func rankTrials(tried []benchfile.Trial) []benchfile.Trial {
	right := slices.DeleteFunc(slices.Clone(tried), func(t benchfile.Trial) bool { return t.Wrong })
	slices.SortFunc(right, func(a, b benchfile.Trial) int { return cmp.Compare(a.NS, b.NS) })
	return right
}
