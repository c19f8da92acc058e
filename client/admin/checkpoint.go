package admin

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/connection"
	"github.com/cerberus-host/cerberus/internal/history"
	"github.com/cerberus-host/cerberus/proofs/receipt"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// checkpointsLock is the name of the file in the store with the last signed root of the receipts of
// each cluster, by its id.
const checkpointsLock = "checkpoints.lock"

// Checkpoint is a signed root of a cluster's receipts.
type Checkpoint struct {
	receipt.Checkpoint

	// Voters are the cluster's voters, as claimed by the queried node. More than half of them signed.
	Voters []abi.Address
	// Signatures holds the voters' signatures of [receipt.Checkpoint.SigningDigest].
	Signatures [][]byte
}

// Checkpoint returns and stores the newest signed root of the cluster's receipts. If the root does
// not extend the stored one, the error wraps [client.ErrVerification] and [client.ErrChanged]:
// receipts were changed or dropped, or the cluster was restored from a backup.
func (c *Client) Checkpoint(ctx context.Context) (*Checkpoint, error) {
	conn, err := c.conn.Connect(ctx, false)
	if err != nil {
		return nil, err
	}
	last, err := c.lastCheckpoint(conn.Cluster)
	if err != nil {
		return nil, err
	}
	now, err := c.checkpointSince(ctx, conn.Cluster, last)
	if err != nil {
		return nil, err
	}
	return now, c.keepCheckpoint(&now.Checkpoint)
}

// ExportCheckpoint is [Client.Checkpoint] for all receipts so far. It also returns a file with
// their hashes, against which `cerberus verify` checks receipts offline.
func (c *Client) ExportCheckpoint(ctx context.Context) (*Checkpoint, []byte, error) {
	// A node reuses a recent checkpoint unless the caller needs a larger one.
	_, err := c.conn.Accounts.GetCheckpoint(ctx,
		&cerberusv1.GetCheckpointRequest{Since: receipt.SizeMax})
	if err != nil {
		return nil, nil, base.WrapRPC("get the receipt root", err)
	}
	now, err := c.Checkpoint(ctx)
	if err != nil {
		return nil, nil, err
	}
	f := history.File{
		Format: history.Format, Checkpoint: now.Text(), Signatures: now.Signatures, Voters: now.Voters,
	}
	for first := uint64(0); first < now.Size; first += receipt.PageLength {
		c.conn.Emit(ctx, base.Event{Phase: "read hashes", Done: int64(first), Total: int64(now.Size)})
		page, err := c.conn.History.GetReceiptHashes(ctx, &cerberusv1.GetReceiptHashesRequest{
			Page:     uint32(first / receipt.PageLength),
			RootOnly: now.Size-first > history.DetailedPages*receipt.PageLength,
		})
		if err != nil {
			return nil, nil, base.WrapRPC("get the hashes of the receipts", err)
		}
		hashes := page.GetHashes()
		hashes = hashes[:min(uint64(len(hashes)), (now.Size-first)*abi.DigestBytes)]
		f.Roots, f.Hashes = append(f.Roots, page.GetRoot()...), append(f.Hashes, hashes...)
		if len(hashes)+len(page.GetRoot()) == 0 || len(f.Roots)+len(f.Hashes) > history.BytesMax {
			break // Parse refuses the file
		}
	}
	data, err := json.MarshalIndent(f, "", "  ")
	if err == nil {
		_, err = history.Parse(data)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %w", client.ErrVerification, err)
	}
	return now, append(data, '\n'), nil
}

// lastCheckpoint returns the stored checkpoint of a cluster, or one of size 0 if there is none.
func (c *Client) lastCheckpoint(cluster string) (*receipt.Checkpoint, error) {
	c.conn.PinsMu.Lock()
	defer c.conn.PinsMu.Unlock()
	known, err := connection.ReadTable[string](c.conn.Store, checkpointsLock)
	if err != nil {
		return nil, err
	}
	text, ok := known[cluster]
	if !ok {
		return &receipt.Checkpoint{}, nil
	}
	last, err := receipt.ParseCheckpoint(text)
	if err != nil {
		return nil, connection.CorruptTable(checkpointsLock, err)
	}
	return last, nil
}

// keepCheckpoint stores a checkpoint, unless another call has stored a later one.
func (c *Client) keepCheckpoint(now *receipt.Checkpoint) error {
	return connection.UpdateTable(c.conn, checkpointsLock,
		func(known map[string]string) (bool, error) {
			if old, err := receipt.ParseCheckpoint(known[now.Cluster]); err == nil && old.Size >= now.Size {
				return false, nil
			}
			known[now.Cluster] = now.Text()
			return true, nil
		})
}

// checkpointSince requests a checkpoint that extends the given one, or any if that is zero.
func (c *Client) checkpointSince(
	ctx context.Context, cluster string, last *receipt.Checkpoint,
) (*Checkpoint, error) {
	resp, err := c.conn.Accounts.GetCheckpoint(ctx, &cerberusv1.GetCheckpointRequest{Since: last.Size})
	if err != nil {
		return nil, base.WrapRPC("get the receipt root", err)
	}
	now, err := receipt.ParseCheckpoint(resp.GetCheckpoint().GetText())
	if err != nil {
		return nil, fmt.Errorf("%w: %w", client.ErrVerification, err)
	}
	out := &Checkpoint{Checkpoint: *now, Signatures: signaturesOf(resp.GetCheckpoint())}
	for _, n := range resp.GetVoters() {
		if len(n.GetAddress()) == abi.AddressBytes {
			out.Voters = append(out.Voters, abi.Address(n.GetAddress()))
		}
	}
	if err := now.Check(out.Signatures, out.Voters); err != nil {
		return nil, fmt.Errorf("%w: %w", client.ErrVerification, err)
	}
	if now.Cluster != cluster {
		return nil, fmt.Errorf("%w: the receipts belong to cluster %s", client.ErrVerification, now.Cluster)
	}
	if last.Size == 0 {
		return out, nil
	}
	path, err := pathOf(resp.GetPath())
	if err == nil {
		err = receipt.CheckGrowth(last, now, path)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w: the cluster's receipts do not extend the %d seen before, with "+
			"root %s: %w. If an admin confirms that it was restored from a backup, rename %s in the "+
			"client's home directory",
			client.ErrVerification, client.ErrChanged, last.Size, last.Root, err, checkpointsLock)
	}
	return out, nil
}

func signaturesOf(c *cerberusv1.Checkpoint) [][]byte {
	var list [][]byte
	for _, s := range c.GetSignatures() {
		list = append(list, s.GetSignature())
	}
	return list
}

func pathOf(hashes [][]byte) ([]abi.Digest, error) {
	var path []abi.Digest
	for _, h := range hashes {
		d, err := abi.DigestFromBytes(h)
		if err != nil {
			return nil, err
		}
		path = append(path, d)
	}
	return path, nil
}
