package publish

import (
	"errors"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/level"
	"github.com/cerberus-host/cerberus/internal/seal/face"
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
		err := checkSealedLevel(&face.Module{Manifest: m}, level.Forests-1)
		if !errors.Is(err, client.ErrRefused) || !strings.Contains(err.Error(), flag) ||
			!strings.Contains(err.Error(), "cerberus cluster upgrade") {
			t.Errorf("got %v, want the upgrade and %s", err, flag)
		}
		if err := checkSealedLevel(&face.Module{Manifest: m}, level.Forests); err != nil {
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

	err := checkSealedLevel(&face.Module{Manifest: m}, level.PublicErrors-1)
	if !errors.Is(err, client.ErrRefused) ||
		!strings.HasSuffix(err.Error(), "`cerberus cluster upgrade`") {
		t.Errorf("got %v, want the upgrade as the only fix", err)
	}
}

func TestOldClusterNeedsUpgradeForDiagonals(t *testing.T) {
	t.Parallel()
	f := &face.Module{
		Manifest: &abi.Manifest{Model: &abi.Model{Sealed: new(abi.Sealed)}},
		Row:      &face.Face{Compiler: string(squeeze.VersionDiagonals)},
	}

	err := checkSealedLevel(f, level.Diagonals-1)
	if !errors.Is(err, client.ErrRefused) || !strings.Contains(err.Error(), "needs level 9") {
		t.Errorf("the level before: %v", err)
	}
	if err := checkSealedLevel(f, level.Diagonals); err != nil {
		t.Error(err)
	}
}
