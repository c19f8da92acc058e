package pooltest

import (
	"context"
	"slices"
	"sync"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/pool/worker"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/internal/pool"
	"github.com/cerberus-host/cerberus/proofs/attest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// Cheat changes the configuration of a bonded worker so that it signs wrong results. A miner flips
// a bit of each output, and sends the proof of the right ones. A validator guesses.
func Cheat(cfg *worker.Config) {
	cfg.Node = &cheat{WorkerServiceClient: cfg.Node, cfg: *cfg, jobs: map[uint64]*job{}}
}

type cheat struct {
	cerberusv1connect.WorkerServiceClient

	cfg worker.Config
	mu  sync.Mutex
	// jobs are by fence.
	jobs map[uint64]*job
}

type job struct {
	pool.Job

	// report is the honest report so far, and outputs are the forged ones.
	report  []byte
	outputs []attest.NamedDigest
}

// Poll records the worker's assignments.
func (c *cheat) Poll(
	ctx context.Context, req *cerberusv1.PollRequest,
) (*cerberusv1.PollResponse, error) {
	resp, err := c.WorkerServiceClient.Poll(ctx, req)
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, a := range resp.GetAssignments() {
		if c.jobs[a.GetFence()] == nil {
			j, _ := worker.JobOf(a) // the worker reports the same error
			c.jobs[a.GetFence()] = &job{Job: j}
		}
	}
	return resp, err
}

// Report collects the worker's report, and sends a forged one instead.
func (c *cheat) Report(
	ctx context.Context, req *cerberusv1.ReportRequest,
) (*cerberusv1.ReportResponse, error) {
	c.mu.Lock()
	j := c.jobs[req.GetFence()]
	c.mu.Unlock()
	j.report = append(j.report[:req.GetOffset()], req.GetData()...)
	resp := &cerberusv1.ReportResponse{Offset: int64(len(j.report))}
	if resp.GetOffset() < req.GetTotalBytes() {
		return resp, nil
	}
	m := new(cerberusv1.WorkReport)
	err := proto.Unmarshal(j.report, m)
	if err == nil {
		claim := c.cfg.Key.Sign(j.Claim(c.cfg.Cluster, req.GetFence(), j.forge(m)...))
		m.Claim = claim[:]
		resp.Ended, err = Send(ctx, c.WorkerServiceClient, req.GetTask(), req.GetFence(), m)
	}
	return resp, err
}

// forge falsifies a report, and returns the digests for its claim.
func (j *job) forge(m *cerberusv1.WorkReport) []abi.Digest {
	if len(m.GetBundle()) > 0 {
		return []abi.Digest{
			j.Result(j.outputs), abi.SumDigest(m.GetBundle()), abi.Digest(m.GetStatement()),
		}
	}
	j.outputs = nil
	for _, o := range m.GetOutputs() {
		data := o.GetData()
		data[len(data)-8] ^= 1
		j.outputs = append(j.outputs, attest.NamedDigest{Name: o.GetName(), Digest: abi.SumDigest(data)})
	}
	result := j.Result(j.outputs)
	m.Statement = result[:]
	return []abi.Digest{result}
}

// Send uploads a report without retries, and reports whether its assignment was already over.
func Send(
	ctx context.Context, node cerberusv1connect.WorkerServiceClient, task []byte, fence uint64,
	m *cerberusv1.WorkReport,
) (ended bool, err error) {
	data, err := proto.Marshal(m)
	if err != nil {
		return false, err
	}
	d := abi.SumDigest(data)
	req := &cerberusv1.ReportRequest{
		Task: task, Fence: fence, Digest: d[:], TotalBytes: int64(len(data)),
	}
	for piece := range slices.Chunk(data, blob.PostedBytes) {
		req.Data = piece
		resp, err := node.Report(ctx, req)
		if err != nil || resp.GetEnded() {
			return resp.GetEnded(), err
		}
		req.Offset = resp.GetOffset()
	}
	return false, nil
}
