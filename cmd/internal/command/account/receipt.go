package account

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
	"github.com/cerberus-host/cerberus/proofs/receipt"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const accountReceiptLong = `Receipt shows the billing receipt of a question, given its task ID or the
receipt's number. Its "node" is the miner, which may be a pool. If a bonded pool
checked the answer, half of the miner's share counts among the validators', and
the next receipt pays it to that pool's account.

With --out it saves the receipt and its inclusion proof. "cerberus verify FILE"
can then check offline, even years later, that the receipt is covered by a
Merkle root that a majority of the cluster's voters signed.`

func newAccountReceipt(env *cli.Env) *cobra.Command {
	var out string
	c := &cobra.Command{
		Use: "receipt TASK|NUMBER", Short: "Show a receipt, or save it with its inclusion proof",
		Example: "  cerberus account receipt 4711 --out answer.receipt",
		Long:    accountReceiptLong, Args: cobra.ExactArgs(1), ValidArgsFunction: env.CompleteTasks,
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
			resp, err := conn.BookedReceipt(ctx, req)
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
	b, err := conn.Booked(ctx, req)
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
	return env.Printf("wrote receipt %d to %s: verify it with `cerberus verify %s`\n", b.Number, out,
		out)
}

// receiptView is a receipt as JSON.
type receiptView struct {
	Number uint64 `json:"number"`
	Kind   string `json:"kind"`
	Asked  string `json:"asked,omitempty"`
	Ended  string `json:"ended"`
	Task   string `json:"task,omitempty"`
	Brain  uint32 `json:"brain,omitempty"`
	Module string `json:"module,omitempty"`
	Study  string `json:"study,omitempty"`
	Node   string `json:"node,omitempty"`
	Done   bool   `json:"done"`
	Proven bool   `json:"proven"`
	// Refund is why the payer has the price back.
	Refund string           `json:"refund,omitempty"`
	Work   uint64           `json:"work"`
	Amount billing.Quantity `json:"amount"`
	// The parts of a price.
	ToMiner      billing.Quantity `json:"to_miner"`
	ToValidators billing.Quantity `json:"to_validators"`
	ToOwner      billing.Quantity `json:"to_owner"`
	ToFund       billing.Quantity `json:"to_fund"`
	Client       string           `json:"client,omitempty"`
	Payer        string           `json:"payer,omitempty"`
	Payee        string           `json:"payee,omitempty"`
	Owner        string           `json:"owner,omitempty"`
	Note         string           `json:"note,omitempty"`
	Erased       bool             `json:"names_erased"`
	// Corrects is the receipt that a correction corrects.
	Corrects *uint64 `json:"corrects,omitempty"`
	// Checkpoints are those of `verify --checkpoint`.
	Checkpoints []checkpointView `json:"checkpoints,omitempty"`

	refund cerberusv1.RefundReason
	// forfeit and rerun mark the receipts whose Node is always a bonded pool.
	forfeit, rerun bool
}

func newReceiptView(r *cerberusv1.Receipt) *receiptView {
	v := &receiptView{
		Number: r.GetNumber(), Kind: billing.KindWord(r.GetKind()),
		Asked: billing.TimeText(r.GetAskedMs()), Ended: billing.TimeText(r.GetEndedMs()),
		Brain: r.GetBrain(), Node: billing.AddressText(r.GetNode()),
		Done: r.GetDone(), Proven: r.GetProven(), Refund: billing.RefundWord(r.GetRefund()),
		Work:   r.GetWork(),
		Amount: billing.QuantityOf(r.GetAmount()), ToMiner: billing.QuantityOf(r.GetToMiner()),
		ToValidators: billing.QuantityOf(r.GetToValidators()),
		ToOwner:      billing.QuantityOf(r.GetToOwner()),
		ToFund:       billing.QuantityOf(r.GetToFund()), Client: billing.AddressText(r.GetClient()),
		Payer: billing.AddressText(r.GetPayer()), Payee: billing.AddressText(r.GetPayee()),
		Owner: billing.AddressText(r.GetOwner()), Note: r.GetNote(), Erased: r.GetErased(),
		refund: r.GetRefund(), forfeit: billing.IsForfeit(r), rerun: billing.IsRerunPay(r),
	}

	if number, ok := billing.Corrects(r); ok {
		v.Corrects = &number
	}
	if r.GetKind() == cerberusv1.ReceiptKind_RECEIPT_KIND_TASK {
		v.Task = fmt.Sprintf("%x", r.GetTask())
	}
	if billing.IsWork(r) {
		v.Module = display.Digest(r.GetModuleDigest())
	}

	if billing.IsStudyPay(r) || r.GetKind() == cerberusv1.ReceiptKind_RECEIPT_KIND_CONTRIBUTION {
		v.Study = display.Digest(r.GetModuleDigest())
	}
	return v
}

// provenReceipt is what a verified file says, as a node would say it.
func provenReceipt(number uint64, v *receipt.Verified) *cerberusv1.Receipt {
	text := func(micro uint64) string { return typed.Amount(micro).String() }
	r := v.Receipt
	out := &cerberusv1.Receipt{
		Number: number, Kind: cerberusv1.ReceiptKind(r.Kind), AskedMs: r.AskedMS, EndedMs: r.EndedMS,
		Task: r.Task[:], Brain: uint32(r.Brain), ModuleDigest: r.Module[:], Done: r.Done,
		Proven: r.Proven, Refund: cerberusv1.RefundReason(r.Refund), Work: r.Work,
		Amount: text(r.Amount), ToMiner: text(r.ToMiner), ToValidators: text(r.ToValidators),
		ToOwner: text(r.ToOwner), ToFund: text(r.ToFund), Erased: v.Names == nil,
	}

	somebody := func(a abi.Address) []byte {
		if a.IsZero() {
			return nil
		}
		return a[:]
	}

	out.Node = somebody(r.Node)
	if corrected, ok := r.Corrects(); ok {
		out.Corrects = &corrected
		out.Work = 0
	}

	if n := v.Names; n != nil {
		out.Client, out.Payer, out.Payee = somebody(n.Client), somebody(n.Payer), somebody(n.Payee)
		out.Owner = somebody(n.Owner)
		out.Note = n.Note
	}
	return out
}

func printReceipt(env *cli.Env, v *receiptView) error {
	if env.JSON {
		return env.PrintJSON(v)
	}

	state := "no answer"
	if v.Done {
		state = "answered"
	}
	if v.Proven {
		state += ", proof accepted"
	}

	refund := [2]string{"refund", client.RefundText(v.refund)}
	if v.Kind == "calls" {
		state = "served, without a proof"
		refund[0] = "unpaid"
	}
	if v.Study != "" && v.Refund != "" {
		refund = [2]string{"state", "withdrawn"}
	}

	lines := [][2]string{{"ended", v.Ended}, {"study", v.Study}}
	if v.forfeit || v.rerun {
		lines = append(lines, [2]string{"Brain", fmt.Sprint(v.Brain)}, [2]string{"pool", v.Node})
	}

	if v.Module != "" {
		lines = append(lines, [][2]string{
			{"task", v.Task},
			{"state", state},
			{"Brain", fmt.Sprintf("%d (%s)", v.Brain, v.Module)},
			{"node", v.Node},
			{"work", fmt.Sprint(v.Work)},
		}...)
	}

	lines = append(lines, [][2]string{
		{"client", v.Client},
		{"payer", v.Payer},
		{"paid", v.Payee},
		{"owner", v.Owner},
		{"units", v.amountText()},
		refund,
		{"note", v.Note},
	}...)

	if v.Corrects != nil {
		lines = append(lines, [2]string{"corrects", fmt.Sprintf("receipt %d", *v.Corrects)})
	}
	if v.Erased {
		lines = append(lines, [2]string{"names", "erased"})
	}
	if err := env.Printf("receipt %d: %s\n", v.Number, v.Kind); err != nil {
		return err
	}

	for _, l := range lines {
		if l[1] == "" {
			continue
		}
		if err := env.Printf("  %-8s %s\n", l[0], display.Plain(l[1])); err != nil {
			return err
		}
	}

	return nil
}

// amountText says how much it was, and who got how much of a price.
func (v *receiptView) amountText() string {
	payee := "the miner"
	switch {
	case v.forfeit:
		return string(v.Amount) + ", from the pool's bond to the fund"
	case v.rerun:
		return string(v.Amount) + ", for checking an answer"
	case v.Study != "":
		payee = "the contributor"
	}

	var parts []string
	for _, p := range []struct {
		amount billing.Quantity
		who    string
	}{
		{v.ToMiner, payee},
		{v.ToValidators, "validators"},
		{v.ToOwner, "the Brain's owner"},
		{v.ToFund, "the fund"},
	} {
		if p.amount != "0" {
			parts = append(parts, fmt.Sprintf("%s to %s", p.amount, p.who))
		}
	}

	if len(parts) == 0 {
		return string(v.Amount)
	}
	return string(v.Amount) + ": " + strings.Join(parts, ", ")
}

// ReceiptVerifier checks a file from "cerberus account receipt". With --checkpoint it accepts any
// file, so that no other kind can pass for a receipt.
func ReceiptVerifier() cli.Verifier {
	return cli.Verifier{
		Accepts: func(e cli.Evidence) bool { return client.IsBooked(e.Data) || e.Checkpoints != nil },
		Verify: func(env *cli.Env, e cli.Evidence) error {
			return verifyReceipt(env, e.Name, e.Data, e.Voters, e.Checkpoints)
		},
	}
}

// verifyReceipt verifies a receipt that was saved, and shows it. Without voters it takes those that
// the file names.
func verifyReceipt(env *cli.Env, name string, data []byte, voters, checkpoints []string) error {
	b, err := client.ParseBooked(data)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}

	known := b.Voters
	if len(voters) > 0 {
		known = nil
		for _, text := range voters {
			a, err := abi.ParseAddress(strings.TrimSpace(text))
			if err != nil {
				return usage.Wrap(err)
			}
			known = append(known, a)
		}
	}

	v, err := b.Verify(known)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}

	view := newReceiptView(provenReceipt(b.Number, v))
	view.Checkpoints, err = checkHistory(checkpoints, b, v)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	if err := printReceipt(env, view); err != nil || env.JSON {
		return err
	}

	for _, c := range view.Checkpoints {
		role := "is in"
		if b.Number >= c.Receipts {
			role = "continues"
		}
		err := env.Printf(
			"It %s the checkpoint of %s. Compare its digest with the published one:\n  %s\n",
			role, c.Time, c.Digest)
		if err != nil {
			return err
		}
	}

	c := v.Checkpoint
	err = env.Printf(
		"It is one of the %d receipts that cluster %s had at %s, by the word of most of its "+
			"voters.\n", c.Size, display.Plain(c.Cluster), billing.TimeText(c.AtMS))
	if err != nil || len(voters) > 0 {
		return err
	}
	if err := env.Printf(
		"The file says who they were; compare that, or name them with --voters:\n"); err != nil {
		return err
	}

	for _, a := range known {
		if err := env.Printf("  %s\n", a); err != nil {
			return err
		}
	}

	return nil
}
