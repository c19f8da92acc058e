package client

import (
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// TasksListedMax is the maximum number of tasks that one call lists.
const TasksListedMax = 1000

// Tasks lists up to limit tasks, newest first: this client's own or, with all set, those of all
// accounts, which needs the admin role.
func (c *Client) Tasks(ctx context.Context, all bool, limit int) ([]*cerberusv1.Task, error) {
	tasks, _, err := c.TasksBefore(ctx, all, limit, 0)
	return tasks, err
}

// TasksBefore is [Client.Tasks] with pagination. Pass 0 as before for the first page, and then the
// previous page's next. next is 0 after the last page.
func (c *Client) TasksBefore(
	ctx context.Context, all bool, limit int, before uint64,
) (tasks []*cerberusv1.Task, next uint64, err error) {
	if _, err := c.conn.Connect(ctx, false); err != nil {
		return nil, 0, err
	}
	if limit < 1 || limit > TasksListedMax {
		return nil, 0, fmt.Errorf("%w: a list has 1 to %d tasks, not %d", ErrUsage, TasksListedMax,
			limit)
	}
	req := &cerberusv1.ListTasksRequest{Limit: uint32(limit), Before: before}
	if !all {
		self := c.Address()
		req.Client = self[:]
	}
	resp, err := c.conn.Tasks.ListTasks(ctx, req)
	if err != nil {
		return nil, 0, base.WrapRPC("list tasks", err)
	}
	next = resp.GetNext()
	if next != 0 && (len(resp.GetTasks()) == 0 || before != 0 && next >= before) {
		return nil, 0, fmt.Errorf("%w: the node's list of tasks does not end", ErrVerification)
	}
	return resp.GetTasks(), next, nil
}

// Task returns one task of this client, or any task for an admin.
func (c *Client) Task(ctx context.Context, id abi.TaskID) (*cerberusv1.Task, error) {
	if _, err := c.conn.Connect(ctx, false); err != nil {
		return nil, err
	}
	resp, err := c.conn.Tasks.GetTask(ctx, &cerberusv1.GetTaskRequest{Id: id[:]})
	if err != nil {
		return nil, base.WrapRPC("get task", err)
	}
	return resp.GetTask(), nil
}

// Cancel cancels a task of this client that has no result, and a priced one only while it is
// queued. From cluster level 9 on, it also cancels the pending proof of a free task, unless that is
// detached or was asked with [AttestLater].
func (c *Client) Cancel(ctx context.Context, id abi.TaskID) error {
	if _, err := c.conn.Connect(ctx, false); err != nil {
		return err
	}
	_, err := c.conn.Tasks.CancelTask(ctx, &cerberusv1.CancelTaskRequest{Id: id[:]})
	return base.WrapRPC("cancel task", err)
}
