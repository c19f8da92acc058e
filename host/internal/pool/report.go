package pool

import (
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/holdings"
	"github.com/cerberus-host/cerberus/host/internal/logbook"
	"github.com/cerberus-host/cerberus/host/internal/outcome"
	"github.com/cerberus-host/cerberus/host/replica"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// recordTimeout bounds the replication and the proposal of a report.
const recordTimeout = time.Minute

var (
	errEnded  = errors.New("the assignment is over")
	errReport = errors.New("invalid report")
)

// A job is an assignment whose report has arrived.
type job struct {
	state.Assignment

	task   state.Task
	bonded bool
	// sizes has the size of each output, if the pool is bonded.
	sizes map[string]int64
}

// Report takes a piece of a worker's report, and records the report when it is complete. An invalid
// report ends the assignment, so that a pool cannot fill the log with refusals.
func (r *Relay) Report(
	ctx context.Context, who abi.Address, req *cerberusv1.ReportRequest,
) (*cerberusv1.ReportResponse, error) {
	offset, err := r.report(ctx, who, req)
	if errors.Is(err, errEnded) {
		return &cerberusv1.ReportResponse{Ended: true}, nil
	}
	return &cerberusv1.ReportResponse{Offset: offset}, r.blame(err)
}

func (r *Relay) report(
	ctx context.Context, who abi.Address, req *cerberusv1.ReportRequest,
) (offset int64, err error) {
	j := new(job)
	err = r.read(ctx, who, func(v *state.View, p state.Pool) error {
		j.Assignment, _ = v.Assignment(abi.TaskID(req.GetTask()), state.Index(req.GetFence()))
		if j.Pool != who {
			return errEnded
		}
		j.task, _ = v.Task(j.Task)
		j.bonded = p.Bonded()
		return nil
	})
	if err != nil {
		return 0, err
	}
	u, err := r.lockUpload(j)
	if err != nil {
		return 0, err
	}
	defer u.mu.Unlock()
	limit, err := r.reportBytesMax(ctx, j)
	if err != nil {
		return 0, err
	}
	if req.GetTotalBytes() > limit {
		return 0, api.Refuse(api.InvalidArgument, "total_bytes", "the report exceeds %d bytes", limit)
	}
	data, offset := r.add(u, req)
	if data == nil {
		return offset, nil
	}
	// A caller that hangs up must not leave a refusal in the log and keep its assignment.
	ctx, stop := context.WithTimeout(context.WithoutCancel(ctx), recordTimeout)
	defer stop()
	err = r.record(ctx, j, data)
	if _, refused := errors.AsType[*state.Error](err); refused || errors.Is(err, errReport) {
		failure := &cerberusv1.WorkReport{Message: err.Error(), Retryable: true}
		if _, over := errors.AsType[*state.Error](r.fail(ctx, j, failure)); over {
			return 0, errEnded
		}
		return 0, &api.Error{
			Reason: api.InvalidArgument, Message: "the report was refused: " + err.Error(),
			Fix: "If this recurs, install the node's release, or list other voters in --node.",
		}
	}
	return req.GetTotalBytes(), err
}

// record turns an encoded report into a log command.
func (r *Relay) record(ctx context.Context, j *job, data []byte) error {
	m, err := parseReport(data)
	switch {
	case err != nil:
		return err
	case m.GetFailure() != "":
		return r.fail(ctx, j, m)
	case j.Verdict:
		_, err := logbook.ProposeOwn(ctx, r.Book, &raftlogv1.JudgeTask{
			TaskId: j.Task[:], Validator: j.Pool[:], BundleDigest: m.GetSubject(),
			StatementDigest: m.GetStatement(), Accepted: m.GetReason() == "", Reason: m.GetReason(),
			Signature: m.GetSignature(), Claim: m.GetClaim(),
		})
		return err
	case j.task.Executing():
		return r.finish(ctx, j, m)
	case len(m.GetBundle()) == 0:
		return nil // the result again, after a lost response
	}
	return r.attest(ctx, j, m)
}

// parseReport decodes a report, and bounds the parts that reach the log.
func parseReport(data []byte) (*cerberusv1.WorkReport, error) {
	m := new(cerberusv1.WorkReport)
	if countFields(data) > reportFieldsMax || proto.Unmarshal(data, m) != nil ||
		len(m.GetOutputs()) > abi.OutputsMax {
		return nil, fmt.Errorf("%w: it is malformed", errReport)
	}
	framing := len(data) - len(m.GetBundle())
	for _, o := range m.GetOutputs() {
		framing -= len(o.GetData())
	}
	if framing > framingBytes {
		return nil, fmt.Errorf("%w: a field is too long", errReport)
	}
	return m, nil
}

// reportFieldsMax bounds the fields of a report, each of which may cost an allocation.
const reportFieldsMax = 64

// countFields counts the leading valid fields of a message, up to one more than reportFieldsMax.
func countFields(data []byte) (count int) {
	for ; count <= reportFieldsMax; count++ {
		_, _, n := protowire.ConsumeField(data)
		if n < 0 {
			break
		}
		data = data[n:]
	}
	return count
}

// finish stores the outputs and records the result. The node computes their digests, so a pool
// cannot name a blob whose content it lacks.
func (r *Relay) finish(ctx context.Context, j *job, m *cerberusv1.WorkReport) error {
	cmd := &raftlogv1.FinishTask{
		TaskId: j.Task[:], Node: j.Pool[:], Fence: uint64(j.Fence), Engine: m.GetEngine(),
		Timings:  []*raftlogv1.PhaseTiming{{Name: logbook.PhaseExecute, Micros: m.GetMicros()}},
		Counters: []*raftlogv1.Counter{{Name: logbook.CounterGas, Value: m.GetGas()}},
		Claim:    m.GetClaim(),
	}
	var blobs []replica.Blob
	for _, o := range m.GetOutputs() {
		size := int64(len(o.GetData()))
		if size == 0 ||
			j.bonded && (size != j.sizes[o.GetName()] || len(m.GetOutputs()) != len(j.sizes)) {
			return fmt.Errorf("%w: the outputs are not those of the Plan", errReport)
		}
		d, err := r.Replicas.Put(ctx, o.GetData(), holdings.Run)
		if err != nil {
			return err
		}
		blobs = append(blobs, replica.Blob{Digest: d, Bytes: size})
		cmd.Outputs = append(cmd.Outputs, &raftlogv1.NamedDigest{Name: o.GetName(), Digest: d[:]})
	}
	return outcome.Finish(ctx, r.Catalog, &j.task, cmd, blobs)
}

// attest stores a bundle and records the proof.
func (r *Relay) attest(ctx context.Context, j *job, m *cerberusv1.WorkReport) error {
	if !commitmentsOf(m.GetBundle()).IsZero() {
		// Validators could reach no verdict without them, or be led to read another client's blob.
		return fmt.Errorf("%w: a worker's proof cannot use key commitments", errReport)
	}
	d, err := r.Keep(ctx, m.GetBundle(), &j.task)
	if err != nil {
		return err
	}
	_, err = logbook.ProposeOwn(ctx, r.Book, &raftlogv1.AttestTask{
		TaskId: j.Task[:], Node: j.Pool[:], Fence: uint64(j.Fence), BundleDigest: d[:],
		StatementDigest: m.GetStatement(), SetupDigest: j.task.Attestation.Setup.Digest[:],
		Timings: []*raftlogv1.PhaseTiming{{Name: logbook.PhaseProve, Micros: m.GetMicros()}},
		Claim:   m.GetClaim(),
	})
	return err
}

// fail ends an assignment without a result.
func (r *Relay) fail(ctx context.Context, j *job, m *cerberusv1.WorkReport) error {
	cmd := &raftlogv1.FailTask{
		TaskId: j.Task[:], Node: j.Pool[:], Fence: uint64(j.Fence),
		Code: outcome.FailureCode(m.GetFailure()), Retryable: true,
	}
	if !j.bonded {
		cmd.Message, cmd.Returned = outcome.Message(m.GetMessage()), m.GetReturned()
		cmd.Retryable = m.GetRetryable() || m.GetReturned()
	}
	if j.Verdict && !m.GetReturned() {
		r.rests.Begin(restKey(j.Pool, &j.task))
	}
	_, err := logbook.ProposeOwn(ctx, r.Book, cmd)
	return err
}
