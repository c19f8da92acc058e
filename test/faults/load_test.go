package faults_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/test/faults/history"
)

const (
	// loadWorkers are the clients that work at the same time.
	loadWorkers = 4
	// loadPause is what each of them waits between two requests, and refusedPause after one that
	// failed.
	loadPause, refusedPause = 5 * time.Millisecond, 50 * time.Millisecond
	// checkTimeout bounds the search for an order of one object's requests.
	checkTimeout = 30 * time.Second
	// attemptsMax is how often a cluster tries a task.
	attemptsMax = 3
	// window is how many objects of a kind are in use at a time, objectUses for how many
	// requests each: requests without an answer make the search for an order hard.
	window, objectUses = 4, 40
)

// load is what clients do while things break. They use the public API only.
type load struct {
	t      *testing.T
	rec    *history.Recorder
	admins []*api // one for each node
	client []*api
	work   *work

	made    atomic.Int64 // requests
	refused atomic.Bool  // whether the latest failed
	stop    context.CancelFunc
	busy    sync.WaitGroup

	mu    sync.Mutex
	flags map[history.Get]abi.Digest // blobs by their flag; roles have the zero digest
	tasks map[string]abi.TaskID
}

// newLoad installs a Brain and prepares the clients. Every node has to run.
func newLoad(c *cluster) *load {
	c.t.Helper()
	l := &load{
		t: c.t, rec: history.New(time.Now), flags: map[history.Get]abi.Digest{},
		tasks: map[string]abi.TaskID{},
	}
	customer := newKey(c.t)
	for _, n := range c.nodes {
		l.admins = append(l.admins, n.as(c.admin))
		l.client = append(l.client, n.as(customer))
	}
	for _, a := range l.admins {
		eventually(c.t, "wait for the node", a.ready)
	}
	l.work = l.admins[0].install(c.t, l.client[0])
	return l
}

// start lets the clients work until halt.
func (l *load) start() {
	ctx, stop := context.WithCancel(l.t.Context())
	l.stop = stop
	for worker := range loadWorkers {
		rng := rand.New(rand.NewPCG(uint64(l.made.Load()), uint64(worker)))
		l.busy.Go(func() {
			for ctx.Err() == nil {
				l.request(ctx, worker, rng)
				pause := loadPause
				if l.refused.Swap(false) {
					pause = refusedPause
				}
				select {
				case <-time.After(pause):
				case <-ctx.Done():
				}
			}
		})
	}
}

// halt stops the clients; requests under way may have taken effect.
func (l *load) halt() {
	l.stop()
	l.busy.Wait()
}

// past returns an error until so many requests were made.
func (l *load) past(requests int64) error {
	if made := l.made.Load(); made < requests {
		return fmt.Errorf("%d of %d", made, requests)
	}
	return nil
}

// request makes one request of any kind to any node.
func (l *load) request(ctx context.Context, worker int, rng *rand.Rand) {
	ctx, stop := context.WithTimeout(ctx, callTimeout)
	defer stop()
	node := rng.IntN(len(l.client))
	object := l.made.Add(1)/objectUses + rng.Int64N(window)
	role := history.Get{Flag: fmt.Sprintf("role of %d", object)}
	task := fmt.Sprint(object)
	switch rng.IntN(8) {
	case 0:
		l.setRole(ctx, worker, node, role, object, rng.IntN(2) == 0)
	case 1:
		l.look(ctx, worker, node, role)
	case 2:
		l.putBlob(ctx, worker, node, rng)
	case 3:
		if blob, ok := l.anyBlob(); ok {
			l.look(ctx, worker, node, blob)
		}
	case 4, 5:
		l.submit(ctx, worker, node, task)
	case 6:
		_, _ = l.lookTask(ctx, worker, node, task)
	default:
		if object%5 == 0 { // most tasks are to end with a result
			l.cancel(ctx, worker, node, task)
		}
	}
}

func (l *load) anyBlob() (history.Get, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for flag, d := range l.flags {
		if !d.IsZero() {
			return flag, true
		}
	}
	return history.Get{}, false
}

func (l *load) remember(flag history.Get, d abi.Digest) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.flags[flag] = d
}

// account is an address that nobody has the key of.
func account(object int64) abi.Address {
	var a abi.Address
	binary.BigEndian.PutUint64(a[:], uint64(object)+1)
	return a
}

func (l *load) setRole(
	ctx context.Context, worker, node int, flag history.Get, object int64, grant bool,
) {
	l.remember(flag, abi.Digest{})
	a := account(object)
	done := l.rec.Begin(worker, history.Set{Flag: flag.Flag, To: grant})
	_, err := l.admins[node].nodes.SetRole(ctx, &cerberusv1.SetRoleRequest{
		Address: a[:], Role: cerberusv1.Role_ROLE_AUTHOR, Grant: grant,
	})
	done(l.answer(err, history.Yes))
}

func (l *load) putBlob(ctx context.Context, worker, node int, rng *rand.Rand) {
	data := make([]byte, 1+rng.IntN(20_000))
	for i := range data {
		data[i] = byte(rng.Uint32())
	}
	d := abi.SumDigest(data)
	flag := history.Get{Flag: "blob " + d.String()}
	done := l.rec.Begin(worker, history.Set{Flag: flag.Flag, To: true})
	committing, err := l.client[node].upload(ctx, cerberusv1.BlobKind_BLOB_KIND_CIPHERTEXT, data)
	answer := l.answer(err, history.Yes)
	if !committing && err != nil {
		answer = history.Never
	}
	done(answer)
	l.remember(flag, d)
}

// look reads a role or a blob.
func (l *load) look(ctx context.Context, worker, node int, flag history.Get) {
	l.mu.Lock()
	d := l.flags[flag]
	l.mu.Unlock()
	done := l.rec.Begin(worker, flag)
	var err error
	found := history.No
	if d.IsZero() {
		var roles *cerberusv1.ListRolesResponse
		roles, err = l.admins[node].nodes.ListRoles(ctx, &cerberusv1.ListRolesRequest{})
		for _, a := range roles.GetAccounts() {
			object := binary.BigEndian.Uint64(a.GetAddress()) - 1
			if flag.Flag == fmt.Sprintf("role of %d", object) && len(a.GetRoles()) > 0 {
				found = history.Yes
			}
		}
	} else if _, err = l.client[node].download(ctx, d); err == nil {
		found = history.Yes
	} else if reason(err) == "unknown_blob" {
		err = nil
	}
	if l.answer(err, found) != found {
		found = history.Never // a question has no effect
	}
	done(found)
}

// once is the idempotency key of a task.
func once(task string) []byte {
	d := abi.SumDigest([]byte(task))
	return d[:16]
}

func (l *load) submit(ctx context.Context, worker, node int, task string) {
	request := l.work.request(task)
	a := l.client[node]
	self := a.key.Address()
	l.mu.Lock()
	l.tasks[task] = abi.TaskID(
		abi.LabelledDigest("cerberus task v1", a.cluster, self[:], request.GetIdempotencyKey()))
	l.mu.Unlock()
	// A node writes the task and then reads it, and other clients may see it in between.
	written := l.rec.Begin(worker, history.Submit{Key: task})
	read := l.rec.Begin(worker, history.Look{Key: task})
	resp, err := a.tasks.SubmitTask(ctx, request)
	if written(l.answer(err, history.Yes)); err != nil {
		read(history.Never)
		return
	}
	read(view(resp.GetTask()))
}

// view is what a client sees of a task.
func view(t *cerberusv1.Task) history.TaskView {
	v := history.TaskView{ID: fmt.Sprintf("%x", t.GetId()), Attempts: t.GetAttempts()}
	switch t.GetState() {
	case cerberusv1.TaskState_TASK_STATE_DONE:
		v.End = fmt.Sprintf("done %x", t.GetOutputs()[0].GetDigest())
	case cerberusv1.TaskState_TASK_STATE_FAILED:
		v.End = "failed: " + t.GetFailureMessage()
	case cerberusv1.TaskState_TASK_STATE_CANCELLED:
		v.End = history.Cancelled
	default:
	}
	return v
}

func (l *load) id(task string) (abi.TaskID, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	id, ok := l.tasks[task]
	return id, ok
}

// lookTask asks for a task; without an error nil means that there is none.
func (l *load) lookTask(
	ctx context.Context, worker, node int, task string,
) (*cerberusv1.Task, error) {
	id, ok := l.id(task)
	if !ok {
		return nil, nil //nolint:nilnil // that is how a task looks that is not there
	}
	done := l.rec.Begin(worker, history.Look{Key: task})
	resp, err := l.client[node].tasks.GetTask(ctx, &cerberusv1.GetTaskRequest{Id: id[:]})
	switch {
	case reason(err) == "unknown_task":
		done(history.TaskView{})
		return nil, nil //nolint:nilnil // see above
	case err != nil:
		l.answer(err, history.Never) // complains about what is no answer
		done(history.Never)
		return nil, err
	default:
		done(view(resp.GetTask()))
		return resp.GetTask(), nil
	}
}

func (l *load) cancel(ctx context.Context, worker, node int, task string) {
	id, ok := l.id(task)
	if !ok {
		return
	}
	done := l.rec.Begin(worker, history.Cancel{Key: task})
	_, err := l.client[node].tasks.CancelTask(ctx, &cerberusv1.CancelTaskRequest{Id: id[:]})
	switch reason(err) {
	case "task_ended":
		done(history.No)
	case "unknown_task":
		done(history.Never)
	default:
		done(l.answer(err, history.Yes))
	}
}

// answer returns what a client knows after an error: with one of these words the node promises
// that nothing was changed, with others it does not know. Any other word is a fault.
func (l *load) answer(err error, otherwise history.Answer) history.Answer {
	if err == nil {
		return otherwise
	}
	l.refused.Store(true)
	var op *net.OpError
	switch word := reason(err); word {
	case "":
		if errors.As(err, &op) && op.Op == "dial" {
			return history.Never
		}
		return history.Unknown
	case "not_ready", "not_leader", "busy", "disk_full", "client_quota", "queue_full",
		"unknown_upload", "upload_incomplete", "too_few_copies", "holders_away":
		return history.Never
	case "outcome_unknown", "storage_failed", "deadline_exceeded", "cancelled":
		return history.Unknown
	default:
		l.t.Errorf("a node answers %s: %v", word, err)
		return history.Unknown
	}
}

// verify asks each node for everything that the clients ever used, waits until every task has
// ended, and judges the whole history.
func (l *load) verify() {
	l.t.Helper()
	var outputs []byte
	for task := range l.tasks {
		eventually(l.t, "wait for task "+task, func(ctx context.Context) error {
			t, err := l.lookTask(ctx, 0, 0, task)
			switch {
			case err != nil:
				return err
			case t == nil:
				return nil // it was never submitted: the history knows whether that may be
			case t.GetState() == cerberusv1.TaskState_TASK_STATE_FAILED:
				// A task whose every attempt ends with its node may be what ends them.
				if t.GetAttempts() < attemptsMax {
					l.t.Errorf("task %s failed: %s", task, t.GetFailureMessage())
				}
			case t.GetState() == cerberusv1.TaskState_TASK_STATE_DONE:
				d := t.GetOutputs()[0].GetDigest()
				if outputs != nil && !bytes.Equal(outputs, d) {
					l.t.Errorf("task %s has another result than those before", task)
				}
				outputs = d
			case t.GetState() != cerberusv1.TaskState_TASK_STATE_CANCELLED:
				return errors.New(t.GetState().String())
			}
			return nil
		})
	}
	ctx, stop := context.WithTimeout(l.t.Context(), patience)
	defer stop()
	l.askAll(ctx)
	sum, err := l.rec.Check(checkTimeout)
	if err != nil {
		l.t.Errorf("no order explains the answers: %v", err)
	}
	l.t.Logf("history: %s", sum)
	l.result(ctx, outputs)
}

// askAll asks every node for every role, blob and task.
func (l *load) askAll(ctx context.Context) {
	for node := range l.client {
		for flag := range l.flags {
			l.look(ctx, node, node, flag)
		}
		for task := range l.tasks {
			_, _ = l.lookTask(ctx, node, node, task)
		}
	}
}

// result decrypts what the tasks came to.
func (l *load) result(ctx context.Context, output []byte) {
	l.t.Helper()
	if output == nil {
		l.t.Error("no task was done")
		return
	}
	data, err := l.client[0].download(ctx, abi.Digest(output))
	if err != nil {
		l.t.Error(err)
		return
	}
	got := fmt.Sprintf("%.2f", l.work.question.Read(l.t, data))
	if want := "[1.00 4.00 9.00 0.25]"; got != want {
		l.t.Errorf("the result is %s, want %s", got, want)
	}
}
