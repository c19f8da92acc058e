package client

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/transport"
	"github.com/cerberus-host/cerberus/internal/phases"
	ctxtime "github.com/cerberus-host/cerberus/internal/retry"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const (
	// silenceMax is the idle timeout after which a stream is reopened. It bounds the time to detect a
	// lost node, not the duration of a task.
	silenceMax = time.Minute
	// watchPause is the time between two streams about the same task.
	watchPause = 100 * time.Millisecond
)

// watch follows the task until it ends. If requested, the node may include the outputs in it.
func (c *Client) watch(
	ctx context.Context, task *cerberusv1.Task, outputs bool,
) (*cerberusv1.Task, error) {
	req := &cerberusv1.WatchTaskRequest{Id: task.GetId(), WithOutputs: outputs}
	if outputs && task.GetState() == cerberusv1.TaskState_TASK_STATE_DONE {
		task = &cerberusv1.Task{Id: task.GetId()} // ask for them all the same
	}
	task, err := c.until(ctx, task, req, func(t *cerberusv1.Task) bool {
		return ended(t.GetState())
	})
	if err != nil {
		return nil, err
	}
	if task.GetState() != cerberusv1.TaskState_TASK_STATE_DONE {
		return nil, c.refunded(ctx, task, endedError{taskError(task)})
	}
	return task, nil
}

// until follows the task until the caller's condition holds. A stream that breaks, falls silent or
// is refused by a node that is not ready is opened again, and begins with the present state: the
// cluster keeps the task when a node fails.
func (c *Client) until(
	ctx context.Context, task *cerberusv1.Task, req *cerberusv1.WatchTaskRequest,
	over func(*cerberusv1.Task) bool,
) (*cerberusv1.Task, error) {
	id := task.GetId()
	var trouble error
	backoff := c.conn.Transport.Link.NewBackoff(c.config.RetryTimeout)
	for !over(task) {
		at := c.conn.Transport.Position()
		now, err := c.follow(ctx, req, over)
		switch {
		case ctx.Err() != nil:
			return nil, unseen(ctx, id, trouble)
		case now != nil:
			task, trouble = now, nil
			backoff = c.conn.Transport.Link.NewBackoff(c.config.RetryTimeout)
		case err == nil:
			return nil, fmt.Errorf("%w: the node sent no state for task %x", ErrVerification, id)
		case !base.Unanswered(err):
			return nil, base.WrapRPC("watch task", err)
		}
		switch {
		case over(task):
		case now != nil && !base.Broken(err):
			_ = ctxtime.Sleep(ctx, watchPause)
		default:
			trouble = base.WrapRPC("watch task", err)
			c.conn.Transport.Leave(at)
			if !backoff.Wait(ctx, trouble) && ctx.Err() == nil {
				return nil, trouble
			}
		}
	}
	return task, nil
}

// unseen returns the error for a watch whose context ended, including the node's last failure.
func unseen(ctx context.Context, id []byte, trouble error) error {
	if trouble == nil || errors.Is(ctx.Err(), context.Canceled) {
		return fmt.Errorf("watch task %x: %w", id, ctx.Err())
	}
	return fmt.Errorf("watch task %x: %w: %w", id, ctx.Err(), trouble)
}

// follow reads one stream until the task or the stream ends, and returns the last state received,
// or nil.
func (c *Client) follow(
	ctx context.Context, req *cerberusv1.WatchTaskRequest, over func(*cerberusv1.Task) bool,
) (*cerberusv1.Task, error) {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	timer := time.AfterFunc(silenceMax, func() { stop(errSilent) })
	defer timer.Stop()
	id := req.GetId()
	stream, err := c.conn.Tasks.WatchTask(ctx, req)
	if err != nil {
		return nil, silence(ctx, err)
	}
	var last *cerberusv1.Task
	for (last == nil || !over(last)) && stream.Receive() {
		timer.Reset(silenceMax)
		task := stream.Msg().GetTask()
		if !bytes.Equal(task.GetId(), id) {
			err := fmt.Errorf("%w: the node reported task %.32x instead of %x", ErrVerification,
				task.GetId(), id)
			return nil, errors.Join(err, stream.Close())
		}
		last = task
		detail := waitOf(last)
		if detail == "" && last.GetState() == cerberusv1.TaskState_TASK_STATE_RUNNING {
			detail = transport.Estimate(ctx)
		}
		c.event(ctx, Event{Phase: progressOf(last), Detail: detail})
		if last.GetWaiting() != "" {
			c.event(ctx, Event{Phase: phases.WaitForMachine, Detail: detail})
		}
	}
	return last, silence(ctx, errors.Join(stream.Err(), stream.Close()))
}

// errSilent ends a stream that has exceeded its idle timeout.
var errSilent = errors.New("the node stopped responding")

// silence attributes an error to the stream's idle timeout if that caused it.
func silence(ctx context.Context, err error) error {
	if err != nil && errors.Is(context.Cause(ctx), errSilent) {
		return connect.NewError(connect.CodeDeadlineExceeded, errSilent)
	}
	return err
}
