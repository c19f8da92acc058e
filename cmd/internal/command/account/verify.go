package account

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/history"
)

// ReceiptVerifier checks a file from "cerberus account receipt". With --checkpoint it accepts any
// file, so that no other kind can pass for a receipt.
func ReceiptVerifier() cli.Verifier {
	return cli.Verifier{
		Accepts: func(e cli.Evidence) bool { return admin.IsBooked(e.Data) || e.Checkpoints != nil },
		Verify:  verifyReceipt,
	}
}

// verifyReceipt verifies a saved receipt, and shows it. Without --voters it takes those that the
// file names.
func verifyReceipt(env *cli.Env, e cli.Evidence) error {
	booked, err := admin.ParseBooked(e.Data)
	if err != nil {
		return fmt.Errorf("%s: %w", e.Name, err)
	}

	voters := booked.Voters
	if len(e.Voters) > 0 {
		voters, err = parseVoters(e.Voters)
		if err != nil {
			return err
		}
	}

	r, err := billing.VerifyReceipt(booked, voters)
	if err != nil {
		return fmt.Errorf("%s: %w", e.Name, err)
	}

	checkpoints, err := billing.ReadCheckpoints(e.Checkpoints)
	if err != nil {
		return fmt.Errorf("%s: %w", e.Name, err)
	}
	if err := checkpoints.Check(r); err != nil {
		return fmt.Errorf("%s: %w", e.Name, err)
	}

	view := newReceiptView(r.Receipt)
	view.Checkpoints = newCheckpointViews(checkpoints)
	if err := printReceipt(env, view); err != nil || env.JSON {
		return err
	}

	if err := printInclusion(env, r, view.Checkpoints); err != nil || len(e.Voters) > 0 {
		return err
	}
	return printVoters(env, voters)
}

func parseVoters(texts []string) ([]abi.Address, error) {
	var voters []abi.Address
	for _, text := range texts {
		voter, err := abi.ParseAddress(strings.TrimSpace(text))
		if err != nil {
			return nil, usage.Wrap(err)
		}
		voters = append(voters, voter)
	}
	return voters, nil
}

// printInclusion says to which history a receipt belongs.
func printInclusion(env *cli.Env, r *billing.VerifiedReceipt, checkpoints []checkpointView) error {
	for _, c := range checkpoints {
		relation := "is in"
		if r.Receipt.GetNumber() >= c.Receipts {
			relation = "continues"
		}

		err := env.Printf("It %s the checkpoint of %s. Compare its digest with the published one:\n"+
			"  %s\n", relation, c.Time, c.Digest)
		if err != nil {
			return err
		}
	}

	c := r.Checkpoint
	return env.Printf("It is one of the %d receipts that cluster %s had at %s, by the word of most "+
		"of its voters.\n", c.Size, display.Plain(c.Cluster), billing.TimeText(c.AtMS))
}

func printVoters(env *cli.Env, voters []abi.Address) error {
	err := env.Printf("The file says who they were; compare that, or name them with --voters:\n")
	if err != nil {
		return err
	}

	for _, voter := range voters {
		if err := env.Printf("  %s\n", voter); err != nil {
			return err
		}
	}
	return nil
}

// CheckpointVerifier checks a file from "cerberus network checkpoint".
func CheckpointVerifier() cli.Verifier {
	return cli.Verifier{
		Accepts: func(e cli.Evidence) bool { return history.Is(e.Data) },
		Verify:  verifyCheckpoints,
	}
}

// verifyCheckpoints prints the digests of checkpoints that belong to one history.
func verifyCheckpoints(env *cli.Env, e cli.Evidence) error {
	checkpoints, err := billing.ReadCheckpoints(append(e.Checkpoints, e.Name))
	if err != nil {
		return err
	}

	views := newCheckpointViews(checkpoints)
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
