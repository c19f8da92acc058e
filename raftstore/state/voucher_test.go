package state

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/level"
)

// A snapshot of level 4 must stay readable by the release of that level.
func TestLevel5RecordsAreRefusedInOlderSnapshots(t *testing.T) {
	before, _, _ := strings.Cut(languageScript, "raise by=alice level=5")
	registered, _, _ := strings.Cut(languageScript, "redeem ")
	for _, script := range []string{
		registered, before + "raise by=alice level=5\nredeem by=n1 client=Dora session=s\n",
	} {
		old := encodeAs(t, goldenStateOf(t, script), snapshotClustered+level.Vouchers-1)
		if _, err := Decode(bytes.NewReader(old)); !errors.Is(err, ErrSnapshot) {
			t.Errorf("got %v", err)
		}
	}
}

func TestRateNeedsALanguageBrain(t *testing.T) {
	unsupported := &Error{Code: CodeUnsupported}
	if _, err := promiseState(t).View().Rate(2, abi.Digest{}); !errors.Is(err, unsupported) {
		t.Errorf("at level 4: %v", err)
	}
	v := goldenStateOf(t, languageScript).View()
	if _, err := v.Rate(1, abi.SumDigest([]byte("m1"))); !errors.Is(err, unsupported) {
		t.Errorf("a Brain that takes tasks: %v", err)
	}
	if rate, err := v.Rate(2, abi.SumDigest([]byte("talk"))); err != nil || rate.Price != 1500 {
		t.Errorf("a language Brain: %+v, %v", rate, err)
	}
}

func TestModelPartsAreBounded(t *testing.T) {
	x := runScript(t, languageScript)
	const line = "register by=Dora brain=2 name=talk module=m1 params=masked-11 variants=none " +
		"model=first parts="
	got := x.command(line + strings.Repeat("second,", abi.ModelPartsMax))
	if !strings.HasPrefix(got, "invalid_argument: model_parts") {
		t.Errorf("%d blobs: %s", abi.ModelPartsMax+1, got)
	}
	got = x.command(line + strings.Repeat("second,", abi.ModelPartsMax-1))
	if x.restore(); !strings.HasPrefix(got, "ok") {
		t.Errorf("%d blobs: %s", abi.ModelPartsMax, got)
	}
}
