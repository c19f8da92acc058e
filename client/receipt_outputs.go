package client

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
)

// A task that can be opened again has one set of outputs. Otherwise a node could supply new ones
// each time, and the key would open more scores than it has counted. A later proof must also cover
// the outputs that were decrypted.
//
// Their digests have a file of their own, because only one process can create it.

func outputsName(id abi.TaskID) string { return receiptFolder + "/" + id.String() + ".outputs" }

// pinOutputs records the outputs of a task before they are decrypted, or refuses them if the task
// was opened with others.
func (c *Client) pinOutputs(
	id abi.TaskID, plan *fhe.Plan, outputs map[string]fhe.Ciphertext,
) error {
	var digests []NamedDigest
	for _, o := range plan.Outputs {
		data, err := fhe.EncodeCiphertexts(plan.Params, []fhe.Ciphertext{outputs[o.Name]})
		if err != nil {
			return fmt.Errorf("%w: output %s: %w", ErrVerification, o.Name, err)
		}
		digests = append(digests, NamedDigest{o.Name, abi.SumDigest(data)})
	}

	pinned, err := c.firstOutputs(id, digests)
	if err != nil {
		return err
	}

	if !slices.Equal(pinned, digests) {
		return fmt.Errorf("%w: task %s has other outputs than when it was first opened, so they were not "+
			"decrypted; ask again in a new task, and for a table with a new output file", ErrVerification, id)
	}
	return nil
}

// firstOutputs returns the recorded outputs of a task. If it has none, it records the given ones.
func (c *Client) firstOutputs(id abi.TaskID, digests []NamedDigest) ([]NamedDigest, error) {
	receipt, err := c.receiptIfAny(id)
	if err != nil {
		return nil, err
	}
	if receipt != nil && len(receipt.Outputs) > 0 {
		return receipt.Outputs, nil
	}

	text, err := json.Marshal(digests)
	if err != nil {
		return nil, fmt.Errorf("record the outputs: %w", err)
	}

	err = c.conn.Store.Create(outputsName(id), text)
	if errors.Is(err, fs.ErrExist) {
		return c.pinnedOutputs(id)
	}
	return digests, err
}

// pinnedOutputs returns the outputs that [Client.pinOutputs] has recorded, or nil.
func (c *Client) pinnedOutputs(id abi.TaskID) ([]NamedDigest, error) {
	text, err := c.conn.Store.Read(outputsName(id))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	var digests []NamedDigest
	if err := json.Unmarshal(text, &digests); err != nil || len(digests) == 0 {
		return nil, fmt.Errorf("%w: the recorded outputs of task %s are corrupt", ErrStore, id)
	}
	return digests, nil
}
