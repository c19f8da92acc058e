package main

import (
	"bytes"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

func TestReceiptOfAStudysPay(t *testing.T) {
	owner, site, study := abi.Address{1}, abi.Address{2}, abi.Digest{3}
	r := &cerberusv1.Receipt{
		Kind: cerberusv1.ReceiptKind_RECEIPT_KIND_STUDY_PAY, ModuleDigest: study[:], Payer: owner[:],
		Payee: site[:], Amount: "102", ToMiner: "100", ToFund: "2",
	}
	v := newReceiptView(r)
	if got := v.amountText(); got != "102: 100 to the contributor, 2 to the fund" ||
		v.Study != study.String() || v.Module != "" {
		t.Errorf("the receipt shows %q and %+v", got, v)
	}
	req, err := correction(r, "")
	if err != nil {
		t.Fatal(err)
	}
	if takings := req.GetTakings(); len(takings) != 1 || takings[0].GetAmount() != "100" ||
		!bytes.Equal(takings[0].GetFrom(), site[:]) || !bytes.Equal(req.GetTo(), owner[:]) {
		t.Errorf("its correction is %v", req)
	}
}
