package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/internal/history"
	"github.com/cerberus-host/cerberus/proofs/receipt"
)

const checkpointLong = `Checkpoint saves the signed root of all receipts, with their hashes, and prints
its digest of 32 bytes. Publish the digest where the cluster's voters cannot
change it, such as on a blockchain or in a repository, and keep the file.

"cerberus verify RECEIPT --checkpoint FILE" then checks offline that a receipt
belongs to the same history. The file reveals no names or amounts.`

func newNetworkCheckpoint(g *globals) *cobra.Command {
	var out string
	c := &cobra.Command{
		Use: "checkpoint --out FILE", Short: "Save a signed root of all receipts", Long: checkpointLong,
		Args: cobra.NoArgs,
		RunE: g.withClient(func(ctx context.Context, o *opened, _ []string) error {
			if out == "" {
				return usagef("--out FILE is required")
			}
			now, data, err := o.ExportCheckpoint(ctx)
			if err != nil {
				return err
			}
			if err := writeNew(out, data, 0o644); err != nil {
				return err
			}
			if o.progress.done(); g.json {
				return g.printJSON(newCheckpointView(out, &now.Checkpoint))
			}
			return g.printf("wrote the checkpoint of %d receipts to %s; publish its digest:\n%s\n", now.Size,
				out, now.SigningDigest())
		}),
	}
	g.addWait(c)
	c.Flags().StringVarP(&out, "out", "o", "", "save the checkpoint to this new file (required)")
	return c
}

type checkpointView struct {
	File     string `json:"file"`
	Digest   string `json:"digest"`
	Receipts uint64 `json:"receipts"`
	Time     string `json:"time"`
}

func newCheckpointView(file string, c *receipt.Checkpoint) checkpointView {
	return checkpointView{file, c.SigningDigest().String(), c.Size, billing.TimeText(c.AtMS)}
}

// checkHistory checks that the checkpoints in some files extend one another, and that a verified
// receipt belongs to their history.
func checkHistory(files []string, b *client.Booked, v *receipt.Verified) ([]checkpointView, error) {
	var list []*history.History
	var views []checkpointView
	for _, name := range files {
		data, err := readFile(name, history.BytesMax)
		if err != nil {
			return nil, err
		}
		h, err := history.Parse(data)
		if err != nil {
			return nil, fmt.Errorf("%w: %s: %w", client.ErrVerification, name, err)
		}
		list, views = append(list, h), append(views, newCheckpointView(name, &h.Checkpoint))
	}
	slices.SortFunc(list, func(a, b *history.History) int { return cmp.Compare(a.Size, b.Size) })
	var undecided error
	confirmed := false
	for i, h := range list {
		err := h.Check(&receipt.Proof{Number: b.Number, Leaf: b.Leaf, Path: b.Path}, &v.Checkpoint)
		// A later receipt that continues this checkpoint could still leave a newer one.
		confirmed = confirmed || err == nil && (b.Number < h.Size || i == len(list)-1)
		if errors.Is(err, history.ErrUndecided) {
			undecided, err = usageError{err}, nil
		}
		if err == nil && i > 0 {
			err = h.Extends(&list[i-1].Checkpoint)
		}
		if errors.Is(err, history.ErrUndecided) {
			return nil, usageError{err}
		} else if err != nil {
			return nil, fmt.Errorf("%w: %w", client.ErrVerification, err)
		}
	}
	if !confirmed {
		return nil, undecided
	}
	return views, nil
}
