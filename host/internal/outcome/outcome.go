package outcome

import (
	"context"
	"errors"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/internal/catalog"
	"github.com/cerberus-host/cerberus/host/internal/logbook"
	"github.com/cerberus-host/cerberus/host/replica"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// Finish replicates a task's outputs, which this node has stored, and records the result.
//
// The outputs count against the client's quota. If that has filled up since the submission, those
// of a task with a price become the node's, so that the miner does not work for nothing. The client
// can read them all the same.
func Finish(
	ctx context.Context, c *catalog.Catalog, t *state.Task, cmd *raftlogv1.FinishTask,
	blobs []replica.Blob,
) error {
	for i := range blobs {
		blobs[i].Owed = true
	}

	return c.Replicas.PublishAll(ctx, blobs, func(ctx context.Context, by [][]abi.Address) error {
		err := commit(ctx, c, cmd, blobs, by, t.Client)
		if t.Charge.Price > 0 && errors.Is(err, &state.Error{Code: state.CodeBlobQuota}) {
			err = commit(ctx, c, cmd, blobs, by, c.Self())
		}
		return catalog.RefusedByLog(err)
	})
}

// commit records the outputs with their holders, and the result. It takes one command if the
// cluster's level allows that.
func commit(
	ctx context.Context, c *catalog.Catalog, cmd *raftlogv1.FinishTask, blobs []replica.Blob,
	holders [][]abi.Address, owner abi.Address,
) error {
	together := false
	// The level never sinks: an older state, or none, leads to more commands at most.
	_ = c.Raft.ReadStale(func(v *state.View) error {
		together = v.TakesBlobsWithTasks()
		return nil
	})
	cmd.Blobs = nil
	for i, x := range blobs {
		record := c.Commit(x, state.BlobCiphertext, owner, holders[i], c.Time().UnixMilli())
		if together {
			cmd.Blobs = append(cmd.Blobs, record)
		} else if _, err := logbook.ProposeOwn(ctx, c.Book, record); err != nil {
			return err
		}
	}
	_, err := logbook.ProposeOwn(ctx, c.Book, cmd)
	return err
}

// FailureCode returns the log's code for the word of a cause.
func FailureCode(cause string) raftlogv1.FailureCode {
	for code := state.FailureGuest; code < state.FailureAttempts; code++ {
		if code.String() == cause {
			return raftlogv1.FailureCode(code)
		}
	}
	return raftlogv1.FailureCode_FAILURE_CODE_INTERNAL
}

// Message truncates the message of a failure to the log's limit.
func Message(text string) string {
	return strings.ToValidUTF8(text[:min(len(text), state.FailureBytesMax)], "")
}
