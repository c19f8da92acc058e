package ledger

// StudyFee returns the fund's part for one contributor to a study: the fund's share of the pay. The
// owner pays it in addition, so that the contributor gets the pay that the study names.
func StudyFee(pay uint64, t Terms) uint64 {
	return Split(pay, []uint32{t.Miner + t.Validators + t.Owner, t.Fund})[1]
}
