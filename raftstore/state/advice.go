package state

import "strings"

// The causes of refusals that need their own advice. The code and the field of a refusal are part
// of the state and cannot become more specific, but its message can. Each message begins with one
// of these texts.
const (
	causeZeroAddress   = "the zero address belongs to no account"
	causeSlotInUse     = "the slot holds another Brain"
	causeSlotSealed    = "the slot holds a seal"
	causeUnitsOwned    = "the terms \"free\" have no units"
	causePricedTasks   = "questions with a price are open"
	causeStaked        = "licences are staked"
	causeSupply        = "the amount exceeds the supply"
	causeFund          = "the fund is too small"
	causeOwnAccount    = "the address is that of your own account"
	causeNoAccount     = "the recipient has no account yet"
	causeAllowance     = "the allowance could never be used"
	causeReversed      = "the issue was already reversed"
	causeStaleProof    = "the proof of the receipt is invalid or out of date"
	causeSameLibrary   = "the collection is already published"
	causeCorrectedOnce = "the payment was already corrected"
	causeStudyPay      = "the pay of a study is a transfer of units"
	causeStudiesHold   = "studies hold pay"
	causeNoParty       = "the study has no such party"
)

// advice returns the next step for a refusal with that message, or "" if the advice of its code
// applies.
func advice(message string) string {
	for _, row := range [...]struct{ cause, fix string }{
		{causeZeroAddress, "Ask the owner for the address that `cerberus role whoami` prints."},
		{causeSlotInUse, "Give --brain a number that `cerberus brain list` does not show."},
		{causeSlotSealed, "Use another slot, or free this one with `cerberus seal remove`."},
		{causeUnitsOwned, "Take issued units back with `cerberus account correct RECEIPT`, or run " +
			"`cerberus network use shared`, where questions are free while no Brain has a price."},
		{causePricedTasks, "Wait until `cerberus tasks` shows that they have ended."},
		{causeStaked, "Their owners have to release them first: `cerberus brain release NUMBER`. " +
			"`cerberus brain list` shows until when they are locked."},
		{causeSupply, "Issue fewer units; `cerberus network` shows where the others are."},
		{causeFund, "Run `cerberus network issue` with a smaller amount, or without --from-fund."},
		{causeOwnAccount, "Name another address; `cerberus role whoami` prints yours."},
		{causeNoAccount, "Check the address, and run `cerberus account send` with at least 1 unit."},
		{causeAllowance, "Run `cerberus account allow` with a --max-price above 0 and " +
			"a future date for --until."},
		{causeReversed, "`cerberus account statement ADDRESS` shows the reversal."},
		{causeCorrectedOnce, "`cerberus account statement ADDRESS` shows the correction."},
		{causeStaleProof, "Run `cerberus account correct` again."},
		{causeSameLibrary, "Use it under that name, or remove it first: `cerberus library remove`."},
		{causeStudyPay, "Remove \"pay\" from the study file, or ask an admin to run " +
			"`cerberus network use market`."},
		{causeStudiesHold, "Wait until `cerberus study list` shows that they have ended."},
		{causeNoParty, "Compare `cerberus role whoami` with the addresses in `cerberus study show`."},
	} {
		if strings.HasPrefix(message, row.cause) {
			return row.fix
		}
	}
	return ""
}
