package account

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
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

			now, data, err := admin.New(conn.Client).ExportCheckpoint(ctx)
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
				now.Size, out, now.SigningDigest())
		}),
	}

	env.AddWait(c)
	c.Flags().StringVarP(&out, "out", "o", "", "save the checkpoint to this new file (required)")
	return c
}

// checkpointView is the JSON form of a checkpoint.
type checkpointView struct {
	File     string `json:"file"`
	Digest   string `json:"digest"`
	Receipts uint64 `json:"receipts"`
	Time     string `json:"time"`
}

func newCheckpointView(file string, c *receipt.Checkpoint) checkpointView {
	return checkpointView{file, c.SigningDigest().String(), c.Size, billing.TimeText(c.AtMS)}
}

func newCheckpointViews(c *billing.Checkpoints) []checkpointView {
	var views []checkpointView
	for _, saved := range c.Saved {
		views = append(views, newCheckpointView(saved.File, saved.Checkpoint))
	}
	return views
}
