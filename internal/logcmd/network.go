package logcmd

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/proofs/typed"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// SetNetwork changes the rules for units.
func SetNetwork(req *cerberusv1.SetNetworkRequest) *raftlogv1.SetNetwork {
	t := req.GetTerms()
	return &raftlogv1.SetNetwork{Terms: &raftlogv1.Terms{
		// The numbers of the public moments are those of the log.
		PaidOn: raftlogv1.PaidOn(t.GetPaidOn()), MinerShare: t.GetMinerShare(),
		ValidatorShare: t.GetValidatorShare(), OwnerShare: t.GetOwnerShare(),
		FundShare: t.GetFundShare(), BondPrices: t.GetBondPrices(), Licences: t.GetLicences(),
		Transfers: t.GetTransfers(),
	}}
}

// IssueUnits makes units, or pays them from the fund; the error wraps [typed.ErrAmount].
func IssueUnits(req *cerberusv1.IssueUnitsRequest) (*raftlogv1.IssueUnits, error) {
	amount, err := typed.ParseAmount(req.GetAmount())
	return &raftlogv1.IssueUnits{
		To: req.GetTo(), Amount: uint64(amount), Note: req.GetNote(), FromFund: req.GetFromFund(),
	}, err
}

// CorrectUnits undoes a payment or an issue; the error wraps [typed.ErrAmount].
func CorrectUnits(req *cerberusv1.CorrectUnitsRequest) (*raftlogv1.CorrectUnits, error) {
	cmd := &raftlogv1.CorrectUnits{Receipt: req.GetReceipt(), To: req.GetTo(), Note: req.GetNote()}
	if r := req.GetReversal(); r != nil {
		cmd.Reversal = &raftlogv1.Reversal{
			Receipt: r.GetReceipt(), Names: r.GetNames(), TreeSize: r.GetTreeSize(), Path: r.GetPath(),
			ToFund: r.GetToFund(),
		}
	}
	for _, x := range req.GetTakings() {
		amount, err := typed.ParseAmount(x.GetAmount())
		if err != nil {
			return nil, fmt.Errorf("from %x: %w", x.GetFrom(), err)
		}
		cmd.Takings = append(cmd.Takings, &raftlogv1.Taking{From: x.GetFrom(), Amount: uint64(amount)})
	}
	slices.SortFunc(cmd.GetTakings(), func(a, b *raftlogv1.Taking) int {
		return bytes.Compare(a.GetFrom(), b.GetFrom())
	})
	return cmd, nil
}

// SetBudget books or limits the work of an account.
func SetBudget(req *cerberusv1.SetBudgetRequest) *raftlogv1.SetBudget {
	return &raftlogv1.SetBudget{
		Address: req.GetAddress(), Payer: req.GetPayer(), MonthlyWork: req.GetMonthlyWork(),
	}
}

// EraseNames takes an address out of the receipts.
func EraseNames(req *cerberusv1.EraseNamesRequest) *raftlogv1.EraseNames {
	return &raftlogv1.EraseNames{Address: req.GetAddress()}
}
