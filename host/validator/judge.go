package validator

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/internal/logbook"
	"github.com/cerberus-host/cerberus/host/telemetry"
	"github.com/cerberus-host/cerberus/proofs/attest"
	"github.com/cerberus-host/cerberus/proofs/identity"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	// judgeDelay is how long a validator leaves a proof to each one before it whose turn it is.
	judgeDelay = 5 * time.Second
	// turnLabel separates the order of validators from every other digest.
	turnLabel = "cerberus turn to judge v1"
)

// Judge verifies the proofs in the log when it is this node's turn. All pending work is in the
// log, so a crash loses none.
type Judge struct {
	*logbook.Book

	validator *Validator
	metrics   *telemetry.Metrics

	bell  logbook.Bell
	rests *logbook.Rests
}

// NewJudge returns a Judge that verifies bundles with a validator.
func NewJudge(b *logbook.Book, v *Validator, m *telemetry.Metrics) *Judge {
	return &Judge{
		Book: b, validator: v, metrics: m, bell: logbook.NewBell(), rests: logbook.NewRests(b.Now),
	}
}

// Wake makes the judge look at the log again.
func (j *Judge) Wake() { j.bell.Ring() }

// Hear tells the judge of an event of the log.
func (j *Judge) Hear(e state.Event) {
	if e.Kind == state.EventTask && e.Attestation == state.AttestProved {
		j.Wake()
	}
}

// Run judges until ctx ends.
func (j *Judge) Run(ctx context.Context) { logbook.Repeat(ctx, j.bell, j.next) }

// next judges the proof that waits for longest, if there is one that it is this node's turn
// to judge.
func (j *Judge) next(ctx context.Context) bool {
	var list []state.Task
	err := j.Raft.Read(ctx, func(v *state.View) error {
		if list = v.TasksToJudge(j.Self(), logbook.LookBatch); len(list) == 0 {
			return nil
		}
		judges := v.Validators()
		list = slices.DeleteFunc(list, func(t state.Task) bool {
			return !j.validator.judges(t.Attestation.ByRerun) ||
				j.Time().Before(Turn(v, judges, j.Self(), &t))
		})
		return nil
	})
	if err != nil {
		return false
	}
	for i := range list {
		if j.rests.Over(list[i].Attestation.Bundle) {
			j.judge(ctx, &list[i])
			return true
		}
	}
	return false
}

// Turn returns the time from which one of the judges should check a task. A quorum begins at once,
// and the others follow one by one. Each proof has its own order, so that the work is shared. This
// is only a convention: the log takes a verdict at any time.
func Turn(v *state.View, judges []state.NodeRecord, self abi.Address, t *state.Task) time.Time {
	place := func(who abi.Address) abi.Digest {
		return abi.LabelledDigest(turnLabel, t.Attestation.Bundle[:], who[:])
	}
	own, first := place(self), 0
	for _, other := range judges {
		if other.Address == self || other.Address == t.Attestation.Lease.Node ||
			!state.InRegions(t.Regions, other.Region) {
			continue
		}
		if theirs := place(other.Address); bytes.Compare(theirs[:], own[:]) < 0 {
			first++
		}
	}
	startMS, delay, spare := t.Attestation.ProvedMS, judgeDelay, first-v.TrustedQuorum(t)+1
	if spare >= 0 { // a bonded validator may take the quorum's last place
		startMS = max(startMS, v.LeftToBonded(t))
	}
	if t.Attestation.ByRerun {
		delay += time.Duration(v.RunMS(t)/4) * time.Millisecond
	}
	return time.UnixMilli(startMS).Add(delay * time.Duration(max(0, spare)))
}

// judge verifies one proof and records the signed verdict.
func (j *Judge) judge(ctx context.Context, t *state.Task) {
	left := time.UnixMilli(t.Attestation.Lease.DeadlineMS).Sub(j.LogTime())
	limited, stop := context.WithTimeout(ctx, left)
	defer stop()
	started := j.Now()
	verdict, err := j.verdict(limited, t)
	j.Tracer.Work(ctx, t.ID, "verify task", started, verdictFailure(verdict, err))
	if err != nil {
		if ctx.Err() == nil {
			j.metrics.Verdict(telemetry.VerdictNone, 0)
			j.Log.WarnContext(ctx, "cannot reach a verdict on a proof", "task", t.ID, "error", err)
			j.rests.Begin(t.Attestation.Bundle)
		}
		return
	}
	took := j.Now().Sub(started)
	signature := j.Key.Sign(verdict.SigningDigest())
	self := j.Self()
	record, end := j.Lasting(time.UnixMilli(t.Attestation.Lease.DeadlineMS))
	defer end()
	err = logbook.ProposeOutcome(record, j.Book, &raftlogv1.JudgeTask{
		TaskId: t.ID[:], Validator: self[:], BundleDigest: verdict.Bundle[:],
		StatementDigest: verdict.Statement[:], Accepted: verdict.Accepted,
		Reason: verdict.Reason, Signature: signature[:],
	})
	if err != nil {
		j.metrics.Verdict(telemetry.VerdictLost, took)
		level := slog.LevelWarn
		if errors.Is(err, &state.Error{Code: state.CodeAttestationEnded}) {
			level = slog.LevelDebug // others were quicker
		}
		j.Log.Log(ctx, level, "recording a verdict failed", "task", t.ID, "error", err)
		j.rests.Begin(t.Attestation.Bundle)
		return
	}
	j.report(ctx, t, verdict, took)
}

// verdictFailure returns the word for a verification that did not accept the result, or "".
func verdictFailure(v attest.Verdict, err error) string {
	switch {
	case err != nil:
		return telemetry.VerdictNone
	case !v.Accepted:
		return telemetry.VerdictRejected
	}
	return ""
}

// report counts and logs a recorded verdict.
func (j *Judge) report(ctx context.Context, t *state.Task, v attest.Verdict, took time.Duration) {
	outcome, a := telemetry.VerdictRejected, &t.Attestation
	if v.Accepted {
		outcome = telemetry.VerdictAccepted
	}
	j.metrics.Verdict(outcome, took)
	switch {
	case a.ByRerun && v.Accepted:
		j.Log.InfoContext(ctx, "a rerun gave the same outputs", "task", t.ID, "seconds", took.Seconds())
	case a.ByRerun:
		j.Log.WarnContext(ctx, "a rerun gave other outputs", "task", t.ID, "miner", a.Lease.Node)
	case v.Accepted:
		j.Log.InfoContext(ctx, "a proof was accepted", "task", t.ID, "seconds", took.Seconds())
	default:
		j.Log.WarnContext(ctx, "a proof was rejected", "task", t.ID, "miner", a.Lease.Node, "bundle",
			v.Bundle, "reason", v.Reason)
	}
}

// verdict never panics: a bundle is anybody's bytes.
func (j *Judge) verdict(
	ctx context.Context, t *state.Task,
) (verdict attest.Verdict, err error) {
	defer func() {
		if cause := recover(); cause != nil {
			j.Log.ErrorContext(ctx, "a verification panicked", "task", t.ID, "cause", cause)
			err = ErrNoVerdict
		}
	}()
	return j.validator.Judge(ctx, Subject{
		Task: t.ID, Module: t.Module, Args: t.Args, Program: t.Program, Plan: t.Plan,
		KeySet: t.KeySet, Client: t.Client, Node: t.Attestation.Lease.Node,
		Inputs: logbook.NamedDigests(t.Inputs), Outputs: logbook.NamedDigests(t.Proven().Outputs),
		Bundle: t.Attestation.Bundle, Statement: t.Attestation.Statement,
		Setup: t.Attestation.Setup.Digest, ProofVersion: identity.Version(t.ProofVersion),
		ByRerun: t.Attestation.ByRerun,
	})
}
