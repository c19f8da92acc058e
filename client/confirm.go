package client

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/internal/clock"
	"github.com/cerberus-host/cerberus/internal/ctxmutex"
	"github.com/cerberus-host/cerberus/internal/level"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const (
	// confirmBatch is the number of answers that one call acknowledges, at most.
	confirmBatch = 64
	// leftoversMax bounds each list of what the cluster has yet to hear. It drops the rest in time.
	leftoversMax = 4096
	// revokeBatch is the number of unused inputs that one question revokes, at most.
	revokeBatch = 8
)

// confirming collects what this client no longer needs from the cluster.
type confirming struct {
	// calling is held during a confirmation. Answers that arrive meanwhile share the next one.
	calling ctxmutex.Mutex

	// kept and released are tasks whose proofs may still be fetched, or not. inputs belong to no task.
	kept, released leftovers[[]byte]
	inputs         leftovers[abi.Digest]
}

// leftovers is a bounded queue that is safe for concurrent use.
type leftovers[T any] struct {
	mu   sync.Mutex
	list []T
}

func (q *leftovers[T]) add(items ...T) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.list = append(q.list, items[:min(len(items), leftoversMax-len(q.list))]...)
}

func (q *leftovers[T]) take(limit int) []T {
	q.mu.Lock()
	defer q.mu.Unlock()

	n := min(limit, len(q.list))
	taken := slices.Clone(q.list[:n])
	q.list = slices.Delete(q.list, 0, n)
	return taken
}

// answered lets the cluster discard a task whose outputs have passed their check, unless a resumed
// table may need it, or its proof is still to come.
func (b *Brain) answered(ctx context.Context, s *sending, task *cerberusv1.Task) {
	switch {
	case s.proofIsLater():
	case s.nonce != nil:
		s.unconfirmed = task.GetId()
	case b.releasesProofs():
		b.client.answers.released.add(task.GetId())
		b.client.confirm(ctx)
	default:
		b.client.confirm(ctx, task.GetId())
	}
}

// releasesProofs reports whether the cluster may drop a proof as soon as it has been verified.
func (b *Brain) releasesProofs() bool {
	return b.ephemeral && !b.shareable && b.level >= level.BoundedStorage
}

func (s *sending) proofIsLater() bool { return s.proof != nil && s.proof.setup == nil }

// repeatable reports whether a journal or a receipt may come back for the task.
func (s *sending) repeatable() bool { return s.nonce != nil || s.detached }

// abandon notes that the caller of a task has left. A task that had already ended cannot be
// cancelled, and would otherwise wait for its confirmation.
func (b *Brain) abandon(ctx context.Context, s *sending, id abi.TaskID) {
	if ctx.Err() == nil || b.price != "" || s.repeatable() || s.proofIsLater() {
		return
	}

	if b.level >= level.BoundedStorage {
		b.client.answers.released.add(id[:])
	}
}

// abandonInputs notes the uploaded inputs of a question that failed before it had a task.
func (b *Brain) abandonInputs(s *sending) {
	if s.repeatable() || s.proofIsLater() || b.encloses(s.inputs) {
		return
	}

	for _, in := range s.inputs {
		b.client.answers.inputs.add(in.Digest)
	}
}

// confirm acknowledges the answers to some tasks, and those that earlier calls have left over, so
// that the cluster can prune them. It runs before decryption, whose duration the timing of a call
// must not reveal.
func (c *Client) confirm(ctx context.Context, tasks ...[]byte) {
	x := &c.answers
	x.kept.add(tasks...)

	ctx, stop := withTidyTimeout(ctx)
	defer stop()
	if x.calling.LockContext(ctx) != nil {
		return
	}
	defer x.calling.Unlock()

	c.confirmBatchOf(ctx, &x.kept, false)
	c.confirmBatchOf(ctx, &x.released, true)
}

func (c *Client) confirmBatchOf(ctx context.Context, queue *leftovers[[]byte], release bool) {
	ids := queue.take(confirmBatch)
	if len(ids) == 0 {
		return
	}

	request := &cerberusv1.ConfirmTasksRequest{Ids: ids, ReleaseProofs: release}
	_, err := c.conn.Tasks.ConfirmTasks(ctx, request)
	if err != nil && !base.RefusedFor(base.WrapRPC("confirm", err), "unknown_task") {
		queue.add(ids...)
	}
}

// tidy tells the cluster what earlier questions have left over. It runs before a new question,
// because their bytes may be the reason for which the cluster would refuse it.
func (c *Client) tidy(ctx context.Context) {
	x := &c.answers
	ctx, stop := withTidyTimeout(ctx)
	defer stop()

	c.confirmBatchOf(ctx, &x.kept, false)
	c.confirmBatchOf(ctx, &x.released, true)

	for _, input := range x.inputs.take(revokeBatch) {
		_, err := c.conn.Blobs.RevokeBlob(ctx, &cerberusv1.RevokeBlobRequest{Digest: input[:]})
		if err != nil && (ctx.Err() != nil || base.Unanswered(err)) {
			x.inputs.add(input)
		}
	}
}

// withTidyTimeout bounds a call that the caller does not need, and leaves it most of its time.
func withTidyTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	wait := cancelWait
	if deadline, ok := ctx.Deadline(); ok {
		wait = min(wait, deadline.Sub(clock.System())/4)
	}
	return context.WithTimeout(ctx, wait)
}

// proofUntil returns the time until which the cluster says that it keeps a task's proof, or zero.
func (b *Brain) proofUntil(task *cerberusv1.Task) time.Time {
	const plausible = 365 * 24 * time.Hour

	until := time.UnixMilli(task.GetAttestation().GetKeptUntilMs())
	left := until.Sub(b.client.conn.Now())
	if b.releasesProofs() || left <= 0 || left > plausible {
		return time.Time{}
	}
	return until.UTC().Truncate(time.Second)
}
