package account

import (
	"fmt"
	"strings"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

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
	// calls marks the receipt of a session.
	calls bool
	// forfeit and rerun mark the receipts whose Node is always a bonded pool.
	forfeit, rerun bool
}

func newReceiptView(r *cerberusv1.Receipt) *receiptView {
	v := &receiptView{
		Number:       r.GetNumber(),
		Kind:         billing.KindWord(r.GetKind()),
		Asked:        billing.TimeText(r.GetAskedMs()),
		Ended:        billing.TimeText(r.GetEndedMs()),
		Brain:        r.GetBrain(),
		Node:         billing.AddressText(r.GetNode()),
		Done:         r.GetDone(),
		Proven:       r.GetProven(),
		Refund:       billing.RefundWord(r.GetRefund()),
		Work:         r.GetWork(),
		Amount:       billing.QuantityOf(r.GetAmount()),
		ToMiner:      billing.QuantityOf(r.GetToMiner()),
		ToValidators: billing.QuantityOf(r.GetToValidators()),
		ToOwner:      billing.QuantityOf(r.GetToOwner()),
		ToFund:       billing.QuantityOf(r.GetToFund()),
		Client:       billing.AddressText(r.GetClient()),
		Payer:        billing.AddressText(r.GetPayer()),
		Payee:        billing.AddressText(r.GetPayee()),
		Owner:        billing.AddressText(r.GetOwner()),
		Note:         r.GetNote(),
		Erased:       r.GetErased(),

		refund:  r.GetRefund(),
		calls:   billing.IsCalls(r),
		forfeit: billing.IsForfeit(r),
		rerun:   billing.IsRerunPay(r),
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
	if v.calls {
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
