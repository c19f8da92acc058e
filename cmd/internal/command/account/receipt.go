package account

import (
	"context"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const receiptLong = `Receipt shows the billing receipt of a question, given its task ID or the
receipt's number. Its "node" is the miner, which may be a pool. If a bonded pool
checked the answer, half of the miner's share counts among the validators', and
the next receipt pays it to that pool's account.

With --out it saves the receipt and its inclusion proof. "cerberus verify FILE"
can then check offline, even years later, that the receipt is covered by a
Merkle root that a majority of the cluster's voters signed.`

func newReceipt(env *cli.Env) *cobra.Command {
	var out string
	c := &cobra.Command{
		Use: "receipt TASK|NUMBER", Short: "Show a receipt, or save it with its inclusion proof",
		Example: "  cerberus account receipt 4711 --out answer.receipt",
		Long:    receiptLong, Args: cobra.ExactArgs(1), ValidArgsFunction: env.CompleteTasks,
	}

	c.RunE = func(c *cobra.Command, args []string) error {
		req, err := whichReceipt(args[0])
		if err != nil {
			return err
		}
		return env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
			if out != "" {
				return saveReceipt(ctx, env, conn, req, out)
			}
			resp, err := admin.New(conn.Client).BookedReceipt(ctx, req)
			if err != nil {
				return err
			}
			conn.Progress.Done()
			return printReceipt(env, newReceiptView(resp.GetReceipt()))
		})(c, nil)
	}

	env.AddWait(c)
	c.Flags().StringVarP(&out, "out", "o", "", "save the receipt and its proof to this new file")
	return c
}

// whichReceipt reads the number of a receipt, or the task that it is of.
func whichReceipt(text string) (*cerberusv1.GetReceiptRequest, error) {
	if n, err := strconv.ParseUint(text, 10, 64); err == nil {
		return &cerberusv1.GetReceiptRequest{Which: &cerberusv1.GetReceiptRequest_Number{Number: n}}, nil
	}
	id, err := abi.ParseTaskID(text)
	if err != nil {
		return nil, usage.Errorf("%.80q is neither a task ID nor a receipt number", text)
	}
	return &cerberusv1.GetReceiptRequest{Which: &cerberusv1.GetReceiptRequest_Task{Task: id[:]}}, nil
}

func saveReceipt(
	ctx context.Context, env *cli.Env, conn *cli.Conn, req *cerberusv1.GetReceiptRequest, out string,
) error {
	b, err := admin.New(conn.Client).Booked(ctx, req)
	if err != nil {
		return err
	}

	data, err := b.Encode()
	if err != nil {
		return err
	}
	if err := userfile.Create(out, data, 0o644); err != nil {
		return err
	}

	conn.Progress.Done()
	if env.JSON {
		return env.PrintJSON(map[string]any{"receipt": b.Number, "file": out})
	}
	return env.Printf("wrote receipt %d to %s: verify it with `cerberus verify %s`\n",
		b.Number, out, out)
}
