package account

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
	"github.com/cerberus-host/cerberus/internal/history"
	"github.com/cerberus-host/cerberus/proofs/receipt"
)

const checkpointLong = `Checkpoint saves the signed root of all receipts, with their hashes, and prints
its digest of 32 bytes. Publish the digest where the cluster's voters cannot
change it, such as on a blockchain or in a repository, and keep the file.

"cerberus verify RECEIPT --checkpoint FILE" then checks offline that a receipt
belongs to the same history. The file reveals no names or amounts.`

func newNetworkCheckpoint(env *cli.Env) *cobra.Command {
	var out string
	c := &cobra.Command{
		Use: "checkpoint --out FILE", Short: "Save a signed root of all receipts", Long: checkpointLong,
		Example: "  cerberus network checkpoint --out december.checkpoint",
		Args:    cobra.NoArgs,
		RunE: env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
			if out == "" {
				return usage.Errorf("--out FILE is required")
			}

			now, data, err := conn.ExportCheckpoint(ctx)
			if err != nil {
				return err
			}
			if err := userfile.Create(out, data, 0o644); err != nil {
				return err
			}

			conn.Progress.Done()
			if env.JSON {
				return env.PrintJSON(newCheckpointView(out, &now.Checkpoint))
			}

			return env.Printf("wrote the checkpoint of %d receipts to %s; publish its digest:\n%s\n",
				now.Size,
				out, now.SigningDigest())
		}),
	}

	env.AddWait(c)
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

// readHistories reads checkpoints that must extend one another, and returns the smallest first.
func readHistories(files []string) (list []*history.History, views []checkpointView, err error) {
	for _, name := range files {
		data, err := userfile.Read(name, history.BytesMax)
		if err != nil {
			return nil, nil, err
		}
		h, err := history.Parse(data)
		if err != nil {
			return nil, nil, fmt.Errorf("%s: %w", name, historyError(err))
		}
		list, views = append(list, h), append(views, newCheckpointView(name, &h.Checkpoint))
	}

	slices.SortFunc(list, func(a, b *history.History) int { return cmp.Compare(a.Size, b.Size) })
	for i := 1; i < len(list); i++ {
		if err := list[i].Extends(&list[i-1].Checkpoint); err != nil {
			return nil, nil, historyError(err)
		}
	}

	return list, views, nil
}

// historyError gives an error of package history its exit code.
func historyError(err error) error {
	if errors.Is(err, history.ErrUndecided) {
		return usage.Wrap(err)
	}
	return fmt.Errorf("%w: %w", client.ErrVerification, err)
}

// CheckpointVerifier checks a file from "cerberus network checkpoint".
func CheckpointVerifier() cli.Verifier {
	return cli.Verifier{
		Accepts: func(e cli.Evidence) bool { return history.Is(e.Data) },
		Verify: func(env *cli.Env, e cli.Evidence) error {
			return verifyCheckpoints(env, append(e.Checkpoints, e.Name))
		},
	}
}

// verifyCheckpoints prints the digests of checkpoints that belong to one history.
func verifyCheckpoints(env *cli.Env, files []string) error {
	_, views, err := readHistories(files)
	if err != nil {
		return err
	}
	if env.JSON {
		return env.PrintJSON(views)
	}

	t := cli.NewTable("CHECKPOINT", "RECEIPTS", "TIME", "DIGEST")
	for _, v := range views {
		t.Row(display.Plain(v.File), v.Receipts, v.Time, v.Digest)
	}

	return cmp.Or(t.Print(env),
		env.Printf("The history is consistent. Compare with the published digests.\n"))
}

// checkHistory checks that a verified receipt belongs to the history of the checkpoints in some
// files.
func checkHistory(files []string, b *client.Booked, v *receipt.Verified) ([]checkpointView, error) {
	list, views, err := readHistories(files)
	confirmed := false
	for i, h := range list {
		proof := &receipt.Proof{Number: b.Number, Leaf: b.Leaf, Path: b.Path}
		switch failed := h.Check(proof, &v.Checkpoint); {
		case failed == nil:
			// A later receipt that continues this checkpoint could still leave a newer one.
			confirmed = confirmed || b.Number < h.Size || i == len(list)-1
		case errors.Is(failed, history.ErrUndecided):
			err = historyError(failed)
		default:
			return nil, historyError(failed)
		}
	}

	if !confirmed {
		return nil, err
	}
	return views, nil
}
