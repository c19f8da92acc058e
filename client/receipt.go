package client

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/cerberus-host/cerberus/abi"
)

const (
	receiptFolder   = "receipts"
	receiptBytesMax = 16 << 20
)

// NamedDigest is the digest of an input or output of a task.
type NamedDigest struct {
	Name   string     `json:"name"`
	Digest abi.Digest `json:"digest"`
}

// Receipt is the client's own record of a task that it submitted. [Client.Verify] checks the task's
// attestation against it.
type Receipt struct {
	// Task is the task's id in hex.
	Task    string     `json:"task"`
	Cluster string     `json:"cluster"`
	Brain   string     `json:"brain"`
	Module  abi.Digest `json:"module"`
	// Arguments are the public arguments, as abi.Args prints them.
	Arguments string        `json:"arguments"`
	Plan      abi.Digest    `json:"plan"`
	Inputs    []NamedDigest `json:"inputs"`
	// KeySet is zero if the Plan needs no keys.
	KeySet abi.Digest `json:"key_set"`
	// Setup is the digest of the setup under which a proof was requested; zero if none was.
	Setup abi.Digest `json:"setup"`
	// Outputs identifies the outputs that were decrypted, if the task can be opened again or its proof
	// came later. It is empty for all other tasks.
	Outputs []NamedDigest `json:"outputs,omitempty"`

	// The remaining fields are for detached questions; see [Brain.Submit].

	// Key is the name of the stored secret key that the result needs.
	Key string `json:"key,omitempty"`
	// Secret has the task's renewed key and its plain result, encrypted to that key and the client's
	// identity. It is nil if the result is for the stored key itself.
	Secret []byte `json:"secret,omitempty"`
	// Wait says that the result is decrypted only when its proof verifies. Otherwise it is decrypted
	// only after a rerun, unless Key begins with "unchecked-".
	Wait bool `json:"wait,omitempty"`
	// Development says that its proof may be made under a development setup.
	Development bool `json:"development,omitempty"`
	// Refused is why the request has no answer, whatever the node computes.
	Refused string `json:"refused,omitempty"`
}

func receiptName(task string) string { return receiptFolder + "/" + task + ".json" }

// writeReceipt writes a task's receipt before its result is waited for.
func (c *Client) writeReceipt(r *Receipt) error {
	raw, err := json.MarshalIndent(r, "", "  ") //nolint:gosec // Its secret is encrypted.
	if err != nil {
		return fmt.Errorf("write receipt: %w", err)
	}
	return c.conn.Store.Write(receiptName(r.Task), append(raw, '\n'))
}

// Receipt returns the client's record of a task that it submitted. The error wraps fs.ErrNotExist
// for any other task, and [ErrStore] if the receipt is corrupt.
func (c *Client) Receipt(id abi.TaskID) (*Receipt, error) {
	raw, err := c.conn.Store.Read(receiptName(id.String()))
	if err != nil {
		return nil, err
	}
	r := new(Receipt)
	dec := json.NewDecoder(io.LimitReader(bytes.NewReader(raw), receiptBytesMax))
	dec.DisallowUnknownFields()
	if err := dec.Decode(r); err != nil || r.Task != id.String() {
		return nil, errors.Join(fmt.Errorf("%w: the receipt of task %s is corrupt", ErrStore, id), err)
	}

	if len(r.Outputs) == 0 {
		if r.Outputs, err = c.pinnedOutputs(id); err != nil {
			return nil, err
		}
	}
	return r, nil
}

// receiptIfAny is like [Client.Receipt], but returns nil for another client's task.
func (c *Client) receiptIfAny(id abi.TaskID) (*Receipt, error) {
	r, err := c.Receipt(id)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil //nolint:nilnil // to have none is normal, and no error
	}
	return r, err
}
