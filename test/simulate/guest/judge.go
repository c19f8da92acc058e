package main

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/retry"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/sim"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	// auditPause is the time between two looks at the logs. A snapshot leaves enough entries
	// that none can come and go unseen.
	auditPause = 250 * time.Millisecond
	// digestPerMille is in how many of 1,000 looks a node's state is noted down.
	digestPerMille = 200
)

// judge decides whether what the cluster did was right.
//
// Every answer and every read names the command that it follows. So the order in which things
// took effect is known, and need not be searched for: a history is linearizable if that order
// agrees with real time, which is checked at once, and if every value is the one that follows
// from it, which is checked at the end by applying the log to a state that saw no fault.
type judge struct {
	// restored says that the state is that of a backup, or soon will be: it does not know all of the
	// commands that took effect.
	restored atomic.Bool

	run     *run
	auditor *sim.Auditor

	mu sync.Mutex
	// known is the latest command that somebody outside was told about.
	known state.Index
	// leaders names who won each term.
	leaders map[string]string
	answers []answer
	reads   []reading
	digests []digest
}

// answer is what a client was told about a command.
type answer struct {
	cmd  *raftlogv1.Command
	resp state.Response
}

// reading is what a client read.
type reading struct {
	where  string
	index  state.Index
	values registers
}

// digest is a node's whole state.
type digest struct {
	where string
	index state.Index
	sum   abi.Digest
}

func newJudge(r *run) *judge {
	return &judge{run: r, auditor: sim.NewAuditor(), leaders: make(map[string]string)}
}

// begin returns what an operation that begins now must not be older than.
func (j *judge) begin() state.Index {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.known
}

// answered notes what a client was told.
func (j *judge) answered(cmd *raftlogv1.Command, floor state.Index, resp state.Response) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if resp.Index <= floor {
		j.run.brokenf("a new command took effect as %d, before %d, which was already observed",
			resp.Index, floor)
	}
	j.known = max(j.known, resp.Index)
	j.answers = append(j.answers, answer{cmd, resp})
}

// saw notes how far a read went.
func (j *judge) saw(where string, floor, index state.Index) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if index < floor {
		j.run.brokenf("%s served the state after %d when %d was already observed", where, index, floor)
	}
	j.known = max(j.known, index)
}

// elected notes who leads.
func (j *judge) elected(who, term string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if other, ok := j.leaders[term]; ok && other != who {
		j.run.brokenf("%s and %s lead in term %s", other, who, term)
	}
	j.leaders[term] = who
}

// repeat has a command that was answered proposed once more: the answer must be the same.
func (j *judge) repeat(cmd *raftlogv1.Command, first state.Response) {
	j.run.count("command repeated")
	j.run.work.Go(func() {
		for retry.Sleep(j.run.ctx, j.run.rand.Between(0, time.Second)) == nil {
			l := j.run.any()
			if l == nil {
				continue
			}
			resp, err := l.node.Propose(j.run.ctx, cmd)
			if j.restored.Load() {
				return
			}
			var refusal *state.Error
			if (err != nil && !errors.As(err, &refusal)) || l.process.Pass() != nil {
				continue
			}
			if !resp.Replayed || resp.Index != first.Index || resp.Code != first.Code {
				j.run.brokenf("a command took effect as %d and, when retried, as %d: %s, %s", first.Index,
					resp.Index, first.Code, resp.Code)
			}
			return
		}
	})
}

// audit compares the logs while they grow, and returns when the goroutines of r.work have ended.
func (r *run) audit() {
	for retry.Sleep(r.busy, auditPause) == nil {
		r.judge.look()
		if l := r.any(); l != nil && r.rand.Chance(digestPerMille) {
			r.judge.note(l)
		}
	}

	// Requests that are still pending can add more entries than a snapshot leaves in the log.
	ended := make(chan struct{})
	go func() {
		r.work.Wait()
		close(ended)
	}()
	for {
		select {
		case <-ended:
			return
		case <-time.After(auditPause):
			r.judge.look()
		}
	}
}

// look reads what is new in every log.
func (j *judge) look() {
	j.run.mu.Lock()
	members := slices.Clone(j.run.members)
	j.run.mu.Unlock()
	for _, m := range members {
		if err := j.auditor.Look(m.machine.Disk); err != nil {
			j.run.brokenf("%s: %w", m.machine.Name(), err)
		}
	}
}

// note remembers a node's state, to be compared later.
func (j *judge) note(l *life) {
	index, sum, err := l.node.Digest()
	if err != nil || index == 0 {
		return
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.digests = append(j.digests, digest{l.machine.Name(), index, sum})
}

// conclude applies the whole log to a state of its own, and compares everything that was seen
// with it. The cluster is at rest.
func (j *judge) conclude() {
	lives := j.run.lives()
	for _, l := range lives {
		j.note(l)
	}
	j.look()
	slices.SortStableFunc(j.reads, func(a, b reading) int { return int(a.index) - int(b.index) })
	slices.SortStableFunc(j.digests, func(a, b digest) int { return int(a.index) - int(b.index) })
	h := &history{
		judge: j, done: make(map[state.Index]answer), fences: make(map[abi.TaskID]uint64),
		tally: newTally(j.run),
	}
	if err := j.auditor.Replay(lives[0].machine.Disk, h.visit); err != nil {
		j.run.brokenf("the log does not explain the observed history: %w", err)
		return
	}
	if err := h.end(); err != nil {
		j.run.brokenf("%w", err)
		return
	}
	j.run.countStakes(h.last.View())
	if err := j.run.expireStudies(h.last); err != nil {
		j.run.brokenf("%w", err)
	}
}

// history is the log as it is applied again.
type history struct {
	*judge

	// done are the commands that took effect, by index.
	done map[state.Index]answer
	// fences are the latest leases.
	fences map[abi.TaskID]uint64
	now    registers
	tally  *tally
	// last is the state after the latest entry.
	last *state.State
}

// visit compares one log entry with what was seen.
func (h *history) visit(s *state.State, commands [][]byte, responses []state.Response) error {
	for i, raw := range commands {
		cmd := &raftlogv1.Command{}
		if err := proto.Unmarshal(raw, cmd); err != nil {
			return fmt.Errorf("command %d: %w", responses[i].Index, err)
		}
		if err := h.run.checkStamp(cmd); err != nil {
			return err
		}
		// What was read before this command is as the ones before it left it.
		if err := h.compareReads(responses[i].Index); err != nil {
			return err
		}
		if responses[i].Replayed {
			continue
		}
		h.done[responses[i].Index] = answer{cmd, responses[i]}
		if err := h.checkFence(cmd, responses[i]); err != nil {
			return err
		}
		if err := h.tally.visit(cmd, responses[i]); err != nil {
			return err
		}
	}
	if err := h.tally.entry(s.View()); err != nil {
		return err
	}
	h.now, h.last = readRegisters(s.View()), s
	return h.compareDigests(s)
}

// compareReads checks the reads of states before an index.
func (h *history) compareReads(before state.Index) error {
	for len(h.reads) > 0 && h.reads[0].index < before {
		if r := h.reads[0]; r.values != h.now {
			return fmt.Errorf("%s read %v after %d, where %v was written", r.where, r.values, r.index,
				h.now)
		}
		h.reads = h.reads[1:]
	}
	return nil
}

// compareDigests checks the states that were noted after this entry.
func (h *history) compareDigests(s *state.State) error {
	index := s.View().Index()
	var want abi.Digest
	for len(h.digests) > 0 && h.digests[0].index <= index {
		d := h.digests[0]
		h.digests = h.digests[1:]
		if d.index < index {
			return fmt.Errorf("%s had a state after %d, which is not the end of an entry", d.where, d.index)
		}
		if want.IsZero() {
			var b bytes.Buffer
			if err := s.Freeze().Encode(&b); err != nil {
				return err
			}
			want = abi.SumDigest(b.Bytes())
		}
		if d.sum != want {
			return fmt.Errorf("the state of %s after %d differs from a replay of the log", d.where, index)
		}
	}
	return nil
}

// checkFence follows leases and assignments, and checks that a result is one of the latest lease.
func (h *history) checkFence(cmd *raftlogv1.Command, resp state.Response) error {
	if resp.Code != state.CodeOK || resp.Existing {
		return nil
	}
	switch cmd.GetType() {
	case raftlogv1.CommandType_COMMAND_TYPE_LEASE_TASK:
		h.fences[resp.Task] = uint64(resp.Fence)
	case raftlogv1.CommandType_COMMAND_TYPE_FINISH_TASK:
		m := &raftlogv1.FinishTask{}
		if err := proto.Unmarshal(cmd.GetBody(), m); err != nil {
			return err
		}
		want := h.run.plan.output(resp.Task, h.fences[resp.Task])
		if p := h.run.player(abi.Address(m.GetNode())); p != nil && p.forges {
			want = wrongOutput(resp.Task)
		}
		if !bytes.Equal(m.GetOutputs()[0].GetDigest(), want[:]) {
			return fmt.Errorf("task %s: the accepted result is not from its latest lease, %d",
				resp.Task, h.fences[resp.Task])
		}
	case raftlogv1.CommandType_COMMAND_TYPE_ASSIGN_WORK, raftlogv1.CommandType_COMMAND_TYPE_JUDGE_TASK:
		return h.visitPool(cmd, resp)
	default:
	}
	return nil
}

// end compares what clients were told with what took effect.
func (h *history) end() error {
	if err := h.compareReads(1 << 62); err != nil {
		return err
	}
	once := make(map[string]state.Index)
	for index, a := range h.done {
		if a.resp.Code == state.CodeNotSigned {
			continue // nobody has asked for it
		}
		key := string(a.cmd.GetRequest().GetSigner()) + string(a.cmd.GetRequest().GetNonce())
		if other, ok := once[key]; ok {
			return fmt.Errorf("one command took effect as %d and as %d", min(index, other),
				max(index, other))
		}
		once[key] = index
	}
	for _, a := range h.answers {
		d, ok := h.done[a.resp.Index]
		told, took := a.resp, d.resp
		told.Replayed, told.Message, took.Message = false, "", ""
		if !ok || !proto.Equal(d.cmd.GetRequest(), a.cmd.GetRequest()) || told != took {
			return fmt.Errorf("a client received %+v, but the log has %+v", told, took)
		}
	}
	if err := h.tally.compare(h.last.View()); err != nil {
		return err
	}
	if len(h.digests) > 0 {
		return fmt.Errorf("%s had a state after %d, which the log does not reach",
			h.digests[0].where, h.digests[0].index)
	}
	return nil
}
