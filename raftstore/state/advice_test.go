package state

import (
	"strings"
	"testing"
)

func TestAdvice(t *testing.T) {
	for _, cause := range []string{
		causeZeroAddress, causeSlotInUse, causeUnitsOwned, causePricedTasks, causeStaked, causeSupply,
		causeFund, causeOwnAccount, causeNoAccount, causeAllowance, causeReversed, causeStaleProof,
		causeSameLibrary, causeSlotSealed, causeCorrectedOnce,
	} {
		fix := refuse(CodeInvalidArgument, "field", "%s: details", cause).Fix()
		if !strings.Contains(fix, "`cerberus ") {
			t.Errorf("the advice for %q names no command: %s", cause, fix)
		}
	}
	if fix := refuse(CodeInvalidArgument, "field", "other").Fix(); fix != CodeInvalidArgument.Fix() {
		t.Errorf("the advice for another cause is %q", fix)
	}
}
