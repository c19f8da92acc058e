package account

import (
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

func TestReceiptsOfPools(t *testing.T) {
	rerun := &cerberusv1.Receipt{
		Kind: cerberusv1.ReceiptKind_RECEIPT_KIND_VALIDATING, Number: 5, Brain: 7, Node: []byte{9},
		Payee: []byte{2}, Amount: "40", ToValidators: "40",
	}
	forfeit := &cerberusv1.Receipt{
		Kind: cerberusv1.ReceiptKind_RECEIPT_KIND_FORFEIT, Brain: 7, Node: []byte{9},
		Payer: []byte{2}, Amount: "10", ToFund: "10",
	}

	for r, units := range map[*cerberusv1.Receipt]string{
		rerun:   "40, for checking",
		forfeit: "10, from the pool's bond",
	} {
		var out strings.Builder
		env := new(cli.Env)
		env.Out = &out
		if err := printReceipt(env, newReceiptView(r)); err != nil {
			t.Fatal(err)
		}

		for _, text := range []string{"Brain    7", "pool     0x09", units} {
			if !strings.Contains(out.String(), text) {
				t.Errorf("%q is not in:\n%s", text, &out)
			}
		}
	}
}

func TestReceiptOfAStudysPay(t *testing.T) {
	owner, site, study := abi.Address{1}, abi.Address{2}, abi.Digest{3}
	v := newReceiptView(&cerberusv1.Receipt{
		Kind: cerberusv1.ReceiptKind_RECEIPT_KIND_STUDY_PAY, ModuleDigest: study[:], Payer: owner[:],
		Payee: site[:], Amount: "102", ToMiner: "100", ToFund: "2",
	})

	if got := v.amountText(); got != "102: 100 to the contributor, 2 to the fund" ||
		v.Study != study.String() || v.Module != "" {
		t.Errorf("the receipt shows %q and %+v", got, v)
	}
}
