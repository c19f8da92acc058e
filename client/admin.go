package client

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Register uploads a built module and its model and registers them in a Brain's slot. It
// needs the author role. The model of a language Brain is the concatenation of its parts.
func (c *Client) Register(
	ctx context.Context, number abi.BrainID, module, model []byte,
) (*cerberusv1.ModuleVersion, error) {
	return c.RegisterFrom(ctx, number, module, bytes.NewReader(model))
}

// RegisterFrom is [Client.Register] for a model that may be too large for memory. It reads one part
// at a time, and reads nothing for a module without a model.
func (c *Client) RegisterFrom(
	ctx context.Context, number abi.BrainID, module []byte, model io.Reader,
) (*cerberusv1.ModuleVersion, error) {
	m, err := abi.ModuleManifest(module)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUsage, err)
	}
	if m.IsSealed() {
		return nil, fmt.Errorf("%w: Brain %s is sealed, and registering it would make its model public: "+
			"use `cerberus seal publish`", ErrUsage, m.Name)
	}
	conn, err := c.conn.Connect(ctx, false)
	if err != nil {
		return nil, err
	}
	if m.Model != nil {
		if err := c.uploadModel(ctx, m.Model, model); err != nil {
			return nil, err
		}
	}
	digest := abi.SumDigest(module)
	_, err = c.conn.Upload(ctx, cerberusv1.BlobKind_BLOB_KIND_MODULE, digest, module,
		nil, c.conn.Progress(ctx, "upload module"))
	if err != nil {
		return nil, base.WrapRPC("upload module", err)
	}
	c.event(ctx, Event{Phase: "register", Detail: m.Name})
	resp, err := c.conn.Brains.RegisterModule(ctx, &cerberusv1.RegisterModuleRequest{
		Brain: uint32(number), ModuleDigest: digest[:],
	})
	if err != nil {
		return nil, adviseUpgrade(base.WrapRPC("register module", err), m, int(conn.Status.GetLevel()))
	}
	return resp.GetVersion(), nil
}

// adviseUpgrade corrects the advice of a node that is too old to read a valid manifest.
func adviseUpgrade(err error, m *abi.Manifest, clusterLevel int) error {
	refusal, ok := errors.AsType[*RPCError](err)
	if ok && refusal.Reason == "manifest_invalid" && clusterLevel < m.Level() {
		refusal.Fix = fmt.Sprintf("The manifest needs cluster level %d, and this cluster has level %d. "+
			"Upgrade every node, then run `cerberus cluster upgrade`.", m.Level(), clusterLevel)
	}
	return err
}

// uploadModel uploads each part of a model after checking it against the manifest.
func (c *Client) uploadModel(ctx context.Context, m *abi.Model, model io.Reader) error {
	progress, done := c.conn.Progress(ctx, "upload model"), int64(0)
	var buffer []byte
	for i, part := range m.Blobs() {
		// One more byte at the end reveals a model that is too long.
		size := int(part.Bytes)
		if i == len(m.Parts) {
			size++
		}
		buffer = slices.Grow(buffer[:0], int(part.Bytes)+1)
		n, err := io.ReadFull(model, buffer[:size])
		if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) {
			return fmt.Errorf("read model: %w", err)
		}
		if !abi.SumDigest(buffer[:n]).Equal(part.Digest) {
			return fmt.Errorf("%w: the model does not match %s, which the manifest pins: build again",
				ErrUsage, part.Digest)
		}
		_, err = c.conn.Upload(ctx, cerberusv1.BlobKind_BLOB_KIND_MODEL, part.Digest, buffer[:n], nil,
			func(sent, total int64) { progress(done+sent, m.Size()-part.Bytes+total) })
		if err != nil {
			return base.WrapRPC("upload model", err)
		}
		done += part.Bytes
	}
	return nil
}

// Activate makes a registered version the one that new tasks run, and withdraws the version that
// was active. If the cluster still has a task of that version, it changes nothing and returns
// [ErrVersionInUse]: choose [Client.ActivateKeepingPrevious] or
// [Client.ActivateWithdrawingPrevious].
func (c *Client) Activate(ctx context.Context, number abi.BrainID, module abi.Digest) error {
	brain, err := c.listedBrain(ctx, number)
	if err != nil {
		return err
	}

	// The node's refusal of an unknown module is the better error.
	if versionOf(brain, module[:]) != nil {
		if err := c.checkReplacement(ctx, brain, module); err != nil {
			return err
		}
	}
	return c.ActivateWithdrawingPrevious(ctx, number, module)
}

// Retire takes all versions of a Brain out of service.
func (c *Client) Retire(ctx context.Context, number abi.BrainID) error {
	if _, err := c.conn.Connect(ctx, false); err != nil {
		return err
	}
	_, err := c.conn.Brains.RetireBrain(ctx, &cerberusv1.RetireBrainRequest{Brain: uint32(number)})
	return base.WrapRPC("retire Brain", err)
}

// SetQuorum sets how many validators must agree on the proofs of a Brain's tasks, at most 32; 0
// means the cluster's default. The caller must be the Brain's author or an admin.
func (c *Client) SetQuorum(ctx context.Context, number abi.BrainID, validators uint32) error {
	if _, err := c.conn.Connect(ctx, false); err != nil {
		return err
	}
	_, err := c.conn.Brains.SetBrainQuorum(ctx, &cerberusv1.SetBrainQuorumRequest{
		Brain: uint32(number), VerdictQuorum: validators,
	})
	return base.WrapRPC("set quorum", err)
}

// Brains lists the slots in use.
func (c *Client) Brains(ctx context.Context) ([]*cerberusv1.Brain, error) {
	brains, _, err := c.Slots(ctx)
	return brains, err
}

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

// Cancel cancels a task of this client that has not ended.
func (c *Client) Cancel(ctx context.Context, id abi.TaskID) error {
	if _, err := c.conn.Connect(ctx, false); err != nil {
		return err
	}
	_, err := c.conn.Tasks.CancelTask(ctx, &cerberusv1.CancelTaskRequest{Id: id[:]})
	return base.WrapRPC("cancel task", err)
}

// Roles lists the accounts that hold roles, sorted by address, and reports whether accounts without
// a role may act as clients.
func (c *Client) Roles(ctx context.Context) (*cerberusv1.ListRolesResponse, error) {
	resp, err := c.conn.Nodes.ListRoles(ctx, &cerberusv1.ListRolesRequest{})
	return resp, base.WrapRPC("list roles", err)
}

// SetRole grants or revokes a role. It needs the admin role.
func (c *Client) SetRole(
	ctx context.Context, account abi.Address, role cerberusv1.Role, grant bool,
) error {
	if _, err := c.conn.Connect(ctx, false); err != nil {
		return err
	}
	_, err := c.conn.Nodes.SetRole(ctx, &cerberusv1.SetRoleRequest{
		Address: account[:], Role: role, Grant: grant,
	})
	return base.WrapRPC("set role", err)
}
