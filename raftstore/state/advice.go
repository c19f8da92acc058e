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
	causePoolKey       = "a pool needs a key of its own"
	causeNoPool        = "no pool has the address"
	causePoolLimit     = "there is no room for another pool"
	causeMemberLimit   = "the list of members is full"
	causePoolTerms     = "bonded pools need terms that pay on proof"
	causePoolJudges    = "bonded pools need validators of two operators"
	causePoolMiner     = "bonded pools need a trusted miner with a quorum of other operators"
	causeNoStake       = "the cluster is closed to bonded pools"
	causeClosedBrain   = "the Brain is closed to this account"
	causeBelowStake    = "the bond is below the stake"
	causeNoFreeStake   = "the bond has no free stake"
	causeLocked        = "a part of the bond is reserved or frozen"
	causeStudyPay      = "the pay of a study is a transfer of units"
	causeStudiesHold   = "studies hold pay"
	causeNoParty       = "the study has no such party"
	causeExamRows      = "the exam has another file or another number of rows"
	causeExamScored    = "the exam already has a score of this version"
	causeExamOpened    = "the version was registered after the exam was opened"
	causeExamLimit     = "there are too many scores"
	causeExamUnknown   = "the examiner has no such exam"
	causeNumberFree    = "a licence can be reclaimed only while all numbers are taken, but one is free"
	causeLicenceUsed   = "the licence has not been idle for 180 days"
	causeKeptLimit     = "the Brain cannot keep another version"
	causeKeptLanguage  = "a language Brain cannot keep its previous version"
	causeNoOtherActive = "a version can be retired only while another one is active"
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
		{causePoolKey, "Name a new file, in which the command creates a key."},
		{causeNoPool, "See `cerberus pool list`."},
		{causePoolLimit, "Start more workers of an existing pool, or ask an admin to remove idle pools."},
		{causeMemberLimit, "Remove accounts, or open the role with --anyone."},
		{causeExamRows, "Use the file and the flags of its first run, or another name."},
		{causeExamScored, "A score cannot change; `cerberus exam show` prints it."},
		{causeExamOpened, "Its author may have seen the rows. Start an exam with new rows."},
		{causeExamLimit, "Remove an exam with `cerberus exam remove`."},
		{causeExamUnknown, "`cerberus exam show` lists all exams."},
		{causeNumberFree, "Take it with `cerberus brain mint`."},
		{causeLicenceUsed, "Try again then, or choose another number."},
		{causeKeptLimit, "Retire one with `cerberus brain retire NAME@VERSION`; " +
			"`cerberus brain list` shows their last tasks."},
		{causeKeptLanguage, "Pass --withdraw-previous instead of --keep-previous."},
		{causeNoOtherActive, "Activate another version first, or retire the whole Brain with " +
			"`cerberus brain retire NAME`."},
		{causePoolTerms, "An admin can choose them; see `cerberus network --help`."},
		{causePoolJudges, "An admin can add a validator that works for another account: " +
			"`cerberus pool add check.key --roles validator --account ADDRESS`. " +
			"Keep `cerberus validate --pool check.key` running."},
		{causePoolMiner, "An admin can add a miner with `cerberus pool add lab.key --roles miner`. " +
			"If there is one, add validators of other accounts to reach the policy's verdict_quorum."},
		{causeNoStake, "An admin can open it with `cerberus pool stake UNITS`."},
		{causeClosedBrain, "Its owner can add the account with `cerberus brain members`."},
		{causeBelowStake, "Bond at least that many units."},
		{causeNoFreeStake, "Raise it with `cerberus pool bond`, or wait until frozen units thaw."},
		{causeLocked, "Stop the workers and wait for open tasks. Frozen units thaw within two days."},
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
