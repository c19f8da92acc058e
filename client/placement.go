package client

import (
	"bytes"
	"cmp"
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/proofs/attest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const (
	// PlacementBytesMax bounds the file that [ParsePlacement] reads.
	PlacementBytesMax = 64 << 20
	// placementFormat is the version of that file.
	placementKind   = "cerberus placement "
	placementFormat = placementKind + "1"
	// HoldingUnknown is the state of a blob on a node that gave no valid statement. The node may
	// still store the blob.
	HoldingUnknown = "unknown"
)

// Placement reports which nodes have stored some blobs. Each statement is signed by its node, but
// the queried node is trusted not to omit any node.
type Placement struct {
	Format string `json:"format"`
	// Cluster is the cluster's id in hex.
	Cluster string `json:"cluster"`
	// Task is the task's id in hex; empty in a report about a key.
	Task  string       `json:"task,omitempty"`
	Blobs []PlacedBlob `json:"blobs"`
}

// PlacedBlob holds the nodes' statements about one blob.
type PlacedBlob struct {
	// Name describes the blob, such as "input features", "key set", "output sum" or "proof".
	Name   string     `json:"name"`
	Digest abi.Digest `json:"digest"`
	// Holdings is sorted by node address. It is empty if no node was asked, because the cluster
	// retains the blob or claims never to have known it.
	Holdings []Holding `json:"holdings"`
}

// Holding is one node's statement about one blob.
type Holding struct {
	Node abi.Address `json:"node"`
	// Region is the region that the node's operator declares, if any.
	Region string `json:"region_declared"`
	// State is present, deleted, absent (it never had the blob) or [HoldingUnknown].
	State string `json:"state"`
	// Stays are the intervals during which the node stored the blob.
	Stays []Stay `json:"stays,omitempty"`
	// Omitted counts earlier stays that the node does not list.
	Omitted int64 `json:"omitted,omitempty"`
	// Text is the signed statement, in the format of docs/FORMATS.md, and Signature is the node's
	// signature in hex. The fields above are parsed from Text.
	Text      string `json:"text,omitempty"`
	Signature string `json:"signature,omitempty"`
	// Missing says why there is no signed statement; empty if there is one.
	Missing string `json:"missing,omitempty"`
}

// Stay is an interval during which a node stored a blob, with the reasons for its arrival and
// removal. Times are the cluster's log time in Unix milliseconds.
type Stay struct {
	CameMS  int64  `json:"came_ms"`
	CameWhy string `json:"came_why"`
	// WentMS is 0 and WentWhy empty while the blob is there.
	WentMS  int64  `json:"went_ms,omitempty"`
	WentWhy string `json:"went_why,omitempty"`
}

// Silent returns the nodes that gave no statement about some blob, without duplicates and in order
// of appearance.
func (p *Placement) Silent() []abi.Address {
	var nodes []abi.Address
	seen := make(map[abi.Address]bool)
	for _, b := range p.Blobs {
		for _, h := range b.Holdings {
			if h.State == HoldingUnknown && !seen[h.Node] {
				seen[h.Node] = true
				nodes = append(nodes, h.Node)
			}
		}
	}
	return nodes
}

// Encode returns the file that [ParsePlacement] reads.
func (p *Placement) Encode() ([]byte, error) {
	var buf bytes.Buffer
	enc := json.NewEncoder(&buf)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", "  ")
	if err := enc.Encode(p); err != nil {
		return nil, fmt.Errorf("write placement: %w", err)
	}
	return buf.Bytes(), nil
}

// IsPlacement reports whether a file appears to be the output of [Placement.Encode].
func IsPlacement(data []byte) bool {
	return bytes.HasPrefix(data, []byte("{\n  \"format\": \""+placementKind))
}

// ParsePlacement parses the output of [Placement.Encode] and verifies every signature in it. It
// contacts no node. Errors wrap [ErrVerification].
func ParsePlacement(data []byte) (*Placement, error) {
	if len(data) > PlacementBytesMax {
		return nil, fmt.Errorf("%w: the file has %d bytes, more than %d", ErrVerification, len(data),
			PlacementBytesMax)
	}
	p := new(Placement)
	if err := json.Unmarshal(data, p); err != nil {
		return nil, fmt.Errorf("%w: invalid placement: %w", ErrVerification, err)
	}
	if p.Format != placementFormat {
		return nil, fmt.Errorf("%w: the file is not a %s", ErrVerification, placementFormat)
	}
	for i := range p.Blobs {
		b := &p.Blobs[i]
		for j, h := range b.Holdings {
			sig, err := hex.DecodeString(h.Signature)
			if err != nil {
				return nil, fmt.Errorf("%w: the signature of %s: %w", ErrVerification, h.Node, err)
			}
			read, err := readHolding(p.Cluster, b.Digest, &cerberusv1.Holding{
				Node: h.Node[:], Digest: b.Digest[:], Text: []byte(h.Text), Signature: sig,
				Missing: h.Missing,
			})
			if err != nil {
				return nil, err
			}
			b.Holdings[j] = read
		}
	}
	// The file's unsigned fields must match the signed texts.
	again, err := p.Encode()
	if err == nil && !bytes.Equal(again, data) {
		err = fmt.Errorf("%w: the file differs from the signed statements", ErrVerification)
	}
	return p, err
}

// readHolding verifies that a statement was signed by the node that it describes, for this blob and
// cluster.
func readHolding(cluster string, want abi.Digest, h *cerberusv1.Holding) (Holding, error) {
	out := Holding{Node: abi.Address(h.GetNode()), State: HoldingUnknown}
	if h.GetMissing() != "" || len(h.GetText()) == 0 {
		out.Missing = cmp.Or(h.GetMissing(), "there is no signed word")
		return out, nil
	}
	if len(h.GetSignature()) != len(attest.Signature{}) {
		return Holding{}, fmt.Errorf("%w: the signature of %s has %d bytes", ErrVerification,
			out.Node, len(h.GetSignature()))
	}
	said, err := attest.VerifyHolding(h.GetText(), attest.Signature(h.GetSignature()))
	if err != nil {
		return Holding{}, fmt.Errorf("%w: the statement of %s about %s: %w", ErrVerification, out.Node,
			want.Short(), err)
	}
	if said.Node != out.Node || said.Blob != want || said.Cluster != cluster {
		return Holding{}, fmt.Errorf("%w: the statement of %s is about another blob, node or cluster",
			ErrVerification, out.Node)
	}
	out.Region, out.State, out.Omitted = said.Region, string(said.State()), said.Omitted
	for _, s := range said.Stays {
		out.Stays = append(out.Stays, Stay{s.Came.LogMS, s.Came.Why, s.Went.LogMS, s.Went.Why})
	}
	out.Text, out.Signature = string(h.GetText()), hex.EncodeToString(h.GetSignature())
	return out, nil
}

// newPlacement groups the statements of a report by blob.
func newPlacement(
	cluster, task string, blobs []PlacedBlob, lines []*cerberusv1.Holding,
) (*Placement, error) {
	p := &Placement{Format: placementFormat, Cluster: cluster, Task: task, Blobs: blobs}
	at := make(map[abi.Digest]int, len(blobs))
	for i := range blobs {
		at[blobs[i].Digest] = i
		blobs[i].Holdings = []Holding{}
	}
	for _, line := range lines {
		d, err := abi.DigestFromBytes(line.GetDigest())
		if err != nil {
			return nil, fmt.Errorf("%w: the node's report: %w", ErrVerification, err)
		}
		i, known := at[d]
		if !known { // a bundle that was rejected, or outputs of another run
			i = len(p.Blobs)
			at[d] = i
			p.Blobs = append(p.Blobs, PlacedBlob{Name: "of another run", Digest: d})
		}
		if len(line.GetNode()) != abi.AddressBytes {
			return nil, fmt.Errorf("%w: the node's report names %.20x as a node", ErrVerification,
				line.GetNode())
		}
		line.Missing = base.Clean(line.GetMissing())
		h, err := readHolding(cluster, d, line)
		if err != nil { // one node's bad word must not cost the others'
			h = Holding{Node: abi.Address(line.GetNode()), State: HoldingUnknown, Missing: err.Error()}
		}
		p.Blobs[i].Holdings = append(p.Blobs[i].Holdings, h)
	}
	return p, nil
}

// taskBlobs names the blobs of a task. The inputs and the key set come from this client's own
// receipt if it submitted the task.
func (c *Client) taskBlobs(id abi.TaskID, task *cerberusv1.Task) ([]PlacedBlob, error) {
	var blobs []PlacedBlob
	var errs []error
	add := func(name string, digest []byte) {
		if len(digest) == 0 {
			return
		}
		d, err := abi.DigestFromBytes(digest)
		errs = append(errs, err)
		for _, b := range blobs {
			if b.Digest == d {
				return
			}
		}
		blobs = append(blobs, PlacedBlob{Name: base.Clean(name), Digest: d})
	}
	receipt, err := c.receiptIfAny(id)
	if err != nil {
		return nil, err
	}
	if receipt != nil {
		for _, in := range receipt.Inputs {
			add("input "+in.Name, in.Digest[:])
		}
		if !receipt.KeySet.IsZero() {
			add("key set", receipt.KeySet[:])
		}
	}
	for _, in := range task.GetInputs() {
		add("input "+in.GetName(), in.GetDigest())
	}
	add("key set", task.GetKeySet())
	for _, out := range task.GetOutputs() {
		add("output "+out.GetName(), out.GetDigest())
	}
	add("proof", task.GetAttestation().GetBundleDigest())
	if err := errors.Join(errs...); err != nil {
		return nil, fmt.Errorf("%w: the blobs of the task: %w", ErrVerification, err)
	}
	return blobs, nil
}

// Placement asks every node that may have stored a task's blobs when it stored them. The task must
// be this client's own, unless the client is an admin.
func (c *Client) Placement(ctx context.Context, id abi.TaskID) (*Placement, error) {
	return c.placement(ctx, id, func() ([]*cerberusv1.Holding, error) {
		resp, err := c.conn.Tasks.GetPlacement(ctx, &cerberusv1.GetPlacementRequest{Id: id[:]})
		return resp.GetHoldings(), base.WrapRPC("locate the task's blobs", err)
	})
}

// RemoveTask drops an ended task of this client and deletes its ciphertexts on every node, unless
// other tasks name them. It returns the nodes' receipts; a blob without receipts was retained.
func (c *Client) RemoveTask(ctx context.Context, id abi.TaskID) (*Placement, error) {
	return c.placement(ctx, id, func() ([]*cerberusv1.Holding, error) {
		resp, err := c.conn.Tasks.RemoveTask(ctx, &cerberusv1.RemoveTaskRequest{Id: id[:]})
		return resp.GetHoldings(), base.WrapRPC("remove task", err)
	})
}

func (c *Client) placement(
	ctx context.Context, id abi.TaskID, ask func() ([]*cerberusv1.Holding, error),
) (*Placement, error) {
	conn, err := c.conn.Connect(ctx, false)
	if err != nil {
		return nil, err
	}
	resp, err := c.conn.Tasks.GetTask(ctx, &cerberusv1.GetTaskRequest{Id: id[:]})
	if err != nil {
		return nil, base.WrapRPC("get task", err)
	}
	blobs, err := c.taskBlobs(id, resp.GetTask())
	if err != nil {
		return nil, err
	}
	lines, err := ask()
	if err != nil {
		return nil, err
	}
	return newPlacement(conn.Cluster, id.String(), blobs, lines)
}
