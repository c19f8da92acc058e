package state

// PricesPausedUntilMS returns the log time from which priced questions, and the commands of admins
// and authors, are accepted again after a restore. It is 0 if that time has passed or the cluster
// has no units.
func (v *View) PricesPausedUntilMS() int64 {
	restored := v.s.network.restoredMS
	if restored == 0 || v.s.network.terms.Free() || restored+callPauseMS <= v.s.nowMS {
		return 0
	}
	return restored + callPauseMS
}
