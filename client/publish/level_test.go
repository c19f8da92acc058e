package publish

import (
	"errors"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/level"
)

func TestOldClusterIsNamedWithBothFixes(t *testing.T) {
	t.Parallel()
	for flag, m := range map[string]*abi.Manifest{
		"--grid 1024": {Params: abi.ParamsForest},
		"--outside refuse": {
			Model:   &abi.Model{Sealed: new(abi.Sealed)},
			Outputs: []abi.Output{{ErrorPPM: 1}},
		},
	} {
		err := checkSealedLevel(m, level.Forests-1)
		if !errors.Is(err, client.ErrRefused) || !strings.Contains(err.Error(), flag) ||
			!strings.Contains(err.Error(), "cerberus cluster upgrade") {
			t.Errorf("got %v, want the upgrade and %s", err, flag)
		}
		if err := checkSealedLevel(m, level.Forests); err != nil {
			t.Error(err)
		}
	}
}

func TestOldClusterNeedsUpgradeForErrorRuns(t *testing.T) {
	t.Parallel()
	m := &abi.Manifest{
		Model:   &abi.Model{Sealed: new(abi.Sealed)},
		Outputs: []abi.Output{{ErrorPPM: 1}},
		Answer:  abi.Answer{Errors: abi.ErrorsBounded},
	}

	err := checkSealedLevel(m, level.PublicErrors-1)
	if !errors.Is(err, client.ErrRefused) ||
		!strings.HasSuffix(err.Error(), "`cerberus cluster upgrade`") {
		t.Errorf("got %v, want the upgrade as the only fix", err)
	}
}
