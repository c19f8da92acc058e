package state

// PricesPausedUntilMS returns the log time from which every priced question is accepted again
// after a restore. It is 0 if that time has passed or no Brain has a price.
func (v *View) PricesPausedUntilMS() int64 {
	restored := v.s.network.restoredMS
	if restored == 0 || len(v.s.network.prices) == 0 || restored+callPauseMS <= v.s.nowMS {
		return 0
	}
	return restored + callPauseMS
}
