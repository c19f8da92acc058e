package admin

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/proofs/receipt"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const (
	// BookedBytesMax bounds the file that [ParseBooked] reads.
	BookedBytesMax = 1 << 20
	// bookedFormat is the version of that file.
	bookedKind   = "cerberus receipt "
	bookedFormat = bookedKind + "1"
)

// Booked is a cluster's receipt with its inclusion proof, for offline verification.
type Booked struct {
	Format string `json:"format"`
	// Number is the receipt's index in the tree of receipts.
	Number uint64 `json:"number"`
	// Leaf is the receipt and Names lists its parties, both in canonical encoding.
	Leaf  []byte `json:"leaf"`
	Names []byte `json:"names,omitempty"`
	// Path holds the hashes from the leaf to the root that the checkpoint names.
	Path       []abi.Digest `json:"path"`
	Checkpoint string       `json:"checkpoint"`
	Signatures [][]byte     `json:"signatures"`
	// Voters are the cluster's voters, as claimed by the queried node.
	Voters []abi.Address `json:"voters"`
}

// Encode returns the file that [ParseBooked] reads.
func (b *Booked) Encode() ([]byte, error) {
	raw, err := json.MarshalIndent(b, "", "  ")
	if err != nil {
		return nil, fmt.Errorf("write receipt: %w", err)
	}
	return append(raw, '\n'), nil
}

// IsBooked reports whether a file appears to be the output of [Booked.Encode].
func IsBooked(data []byte) bool {
	return bytes.HasPrefix(data, []byte("{\n  \"format\": \""+bookedKind))
}

// ParseBooked parses the output of [Booked.Encode]. Errors wrap [client.ErrVerification].
func ParseBooked(data []byte) (*Booked, error) {
	if len(data) > BookedBytesMax {
		return nil, fmt.Errorf("%w: the file has %d bytes, more than %d", client.ErrVerification, len(data),
			BookedBytesMax)
	}
	b := new(Booked)
	if err := json.Unmarshal(data, b); err != nil {
		return nil, fmt.Errorf("%w: invalid receipt: %w", client.ErrVerification, err)
	}
	if b.Format != bookedFormat {
		return nil, fmt.Errorf("%w: the file is not a %s", client.ErrVerification, bookedFormat)
	}
	return b, nil
}

// Verify checks that the receipt is in a tree whose root more than half of the given voters signed,
// and returns its contents. It contacts no node. Errors wrap [client.ErrVerification].
func (b *Booked) Verify(voters []abi.Address) (*receipt.Verified, error) {
	proof := receipt.Proof{
		Number: b.Number, Leaf: b.Leaf, Names: b.Names, Path: b.Path, Checkpoint: b.Checkpoint,
		Signatures: b.Signatures,
	}
	v, err := proof.Verify(voters)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", client.ErrVerification, err)
	}
	return v, nil
}

// Reversal returns the proof with which [Client.CorrectUnits] reverses the issue of units that b
// records. The proof expires when the cluster seals its next page of receipts.
func (b *Booked) Reversal() (*cerberusv1.Reversal, error) {
	c, err := receipt.ParseCheckpoint(b.Checkpoint)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", client.ErrVerification, err)
	}
	r := &cerberusv1.Reversal{Receipt: b.Leaf, Names: b.Names, TreeSize: c.Size}
	for _, hash := range b.Path {
		r.Path = append(r.Path, hash[:])
	}
	return r, nil
}

// Booked returns a receipt with its inclusion proof. It verifies the proof, and that the cluster's
// receipts extend those that the client has seen before. The caller must be named in the receipt or
// be an admin.
func (c *Client) Booked(
	ctx context.Context, req *cerberusv1.GetReceiptRequest,
) (*Booked, error) {
	const attempts = 3 // the cluster may sign another root between two calls
	for range attempts {
		resp, err := c.BookedReceipt(ctx, req)
		if err != nil {
			return nil, err
		}
		now, err := c.Checkpoint(ctx)
		if err != nil {
			return nil, err
		}
		if now.Text() != resp.GetCheckpoint().GetText() {
			continue
		}
		b := &Booked{
			Format: bookedFormat, Number: resp.GetReceipt().GetNumber(), Leaf: resp.GetLeaf(),
			Names: resp.GetNames(), Checkpoint: now.Text(),
			Signatures: signaturesOf(resp.GetCheckpoint()), Voters: now.Voters,
		}
		if b.Path, err = pathOf(resp.GetPath()); err != nil {
			return nil, fmt.Errorf("%w: the path of receipt %d: %w", client.ErrVerification, b.Number, err)
		}
		v, err := b.Verify(b.Voters)
		if err != nil {
			return nil, err
		}
		return b, isAsked(req, b.Number, v.Receipt.Task[:])
	}
	return nil, fmt.Errorf("%w: the nodes report different receipt roots: query a single node",
		client.ErrVerification)
}
