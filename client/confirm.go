package client

import (
	"context"
	"sync"

	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// confirmBatch is the number of answers that the client acknowledges in one call.
const confirmBatch = 64

// confirming collects the tasks whose answers have arrived and that the client no longer needs.
type confirming struct {
	mu    sync.Mutex
	tasks [][]byte
}

// add records a task, and returns the batch once it is full.
func (x *confirming) add(task []byte) [][]byte {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.tasks = append(x.tasks, task); len(x.tasks) < confirmBatch {
		return nil
	}
	full := x.tasks
	x.tasks = nil
	return full
}

// answered records that the answer to a question without a proof has arrived.
func (c *Client) answered(ctx context.Context, task *cerberusv1.Task) {
	c.confirm(ctx, c.answers.add(task.GetId())...)
}

// confirm acknowledges the answers to some tasks, so that the cluster can evict those tasks. It
// runs before decryption, whose duration the timing of a call must not reveal. The cluster keeps
// unacknowledged tasks for the usual retention period.
func (c *Client) confirm(ctx context.Context, tasks ...[]byte) {
	if len(tasks) == 0 {
		return
	}
	ctx, stop := context.WithTimeout(ctx, cancelWait)
	defer stop()
	// The call is best effort.
	_, _ = c.conn.Tasks.ConfirmTasks(ctx, &cerberusv1.ConfirmTasksRequest{Ids: tasks})
}
