package state

import raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"

// buildReceipts makes the command of a line about receipts and budgets, and nil for all others:
//
//	budget by=Alice who=Dora payer=Ward work=5
//	seal by=n1 page=0 receipts=a names=b
//	erase by=Alice who=Dora done=7
//	rename by=n1 page=0 old=a new=b
func (x *script) buildReceipts(verb string, f fields) (*raftlogv1.Command, error) {
	switch page := uint64(f.num("page", 0)); verb {
	case "budget":
		return NewCommand(x.request(f), &raftlogv1.SetBudget{
			Address: x.address(f["who"]), Payer: x.address(f["payer"]),
			MonthlyWork: uint64(f.num("work", 0)),
		})
	case "redeem":
		return x.redemption(f)
	case "set-time":
		return x.timeCommand(f)
	case "unban":
		return NewCommand(x.request(f), &raftlogv1.LiftBan{Node: x.address(f["who"])})
	case "seal":
		return NewCommand(x.request(f), &raftlogv1.SealPage{
			Page: page, ReceiptsDigest: x.digest(f["receipts"]), NamesDigest: x.digest(f["names"]),
		})
	case "erase":
		return NewCommand(x.request(f), &raftlogv1.EraseNames{
			Address: x.address(f["who"]), DoneBefore: uint64(f.num("done", 0)),
		})
	case "rename":
		return NewCommand(x.request(f), &raftlogv1.ReplaceNames{
			Page: page, OldDigest: x.digest(f["old"]), NewDigest: x.digest(f["new"]),
		})
	}
	return nil, nil //nolint:nilnil // it is another command
}
