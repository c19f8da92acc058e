package billing

import (
	"bytes"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

func TestRerunPay(t *testing.T) {
	const validating = cerberusv1.ReceiptKind_RECEIPT_KIND_VALIDATING
	task := &cerberusv1.Receipt{Kind: cerberusv1.ReceiptKind_RECEIPT_KIND_TASK, Number: 4, Brain: 7}
	for name, c := range map[string]struct {
		next  *cerberusv1.Receipt
		err   error
		found int
		fails bool
	}{
		"bonded validator": {next: &cerberusv1.Receipt{Kind: validating, Brain: 7}, found: 1},
		"daily pay":        {next: &cerberusv1.Receipt{Kind: validating}},
		"another task":     {next: task},
		"last receipt":     {err: &client.RPCError{Reason: "unknown_receipt"}},
		"outage":           {err: client.ErrUnreachable, fails: true},
	} {
		list, err := rerunPay(task, func(number uint64) (*cerberusv1.Receipt, error) {
			if number != 5 {
				t.Errorf("%s: read receipt %d, want 5", name, number)
			}
			return c.next, c.err
		})
		if len(list) != c.found || (err != nil) != c.fails {
			t.Errorf("%s: got %v, %v", name, list, err)
		}
	}
}

func TestRefundOfPools(t *testing.T) {
	task := &cerberusv1.Receipt{
		Kind: cerberusv1.ReceiptKind_RECEIPT_KIND_TASK, Number: 4, Brain: 7, Payer: []byte{1},
		Payee: []byte{2}, Amount: "100", ToMiner: "40", ToValidators: "60",
	}
	rerun := &cerberusv1.Receipt{
		Kind: cerberusv1.ReceiptKind_RECEIPT_KIND_VALIDATING, Number: 5, Brain: 7, Node: []byte{9},
		Payee: []byte{2}, Amount: "40", ToValidators: "40",
	}
	forfeit := &cerberusv1.Receipt{
		Kind: cerberusv1.ReceiptKind_RECEIPT_KIND_FORFEIT, Brain: 7, Node: []byte{9},
		Payer: []byte{2}, Amount: "10", ToFund: "10",
	}

	req, err := refund(task, "", rerun)
	if err != nil || len(req.GetTakings()) != 1 || req.GetTakings()[0].GetAmount() != "80" {
		t.Errorf("a miner with its own validator returns %v, %v; want 80 units", req, err)
	}

	for r, fix := range map[*cerberusv1.Receipt]string{rerun: "in receipt 4", forfeit: "--from-fund"} {
		if _, err := refund(r, ""); err == nil || !strings.Contains(err.Error(), fix) {
			t.Errorf("got %v, want an error with %q", err, fix)
		}
	}
}

func TestRefundOfAStudysPay(t *testing.T) {
	owner, site, study := abi.Address{1}, abi.Address{2}, abi.Digest{3}
	req, err := refund(&cerberusv1.Receipt{
		Kind: cerberusv1.ReceiptKind_RECEIPT_KIND_STUDY_PAY, ModuleDigest: study[:], Payer: owner[:],
		Payee: site[:], Amount: "102", ToMiner: "100", ToFund: "2",
	}, "")
	if err != nil {
		t.Fatal(err)
	}

	if takings := req.GetTakings(); len(takings) != 1 || takings[0].GetAmount() != "100" ||
		!bytes.Equal(takings[0].GetFrom(), site[:]) || !bytes.Equal(req.GetTo(), owner[:]) {
		t.Errorf("its correction is %v", req)
	}
}
