package bench

import (
	"errors"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/library/build"
	"github.com/cerberus-host/cerberus/internal/benchfile"
	"github.com/cerberus-host/cerberus/internal/language/encoder/encodertest"
)

func TestEncoderFigures(t *testing.T) {
	t.Setenv("HF_HUB_OFFLINE", "1")
	var out strings.Builder
	b := &bench{scratch: t.TempDir(), home: t.TempDir(), log: &out}
	f := new(benchfile.File)
	if err := b.measureEncoders(t.Context(), f); err != nil || len(f.Rows) > 0 ||
		!strings.Contains(out.String(), "skip the encoder") {
		t.Fatalf("without a network: %v, %v, %q", err, f.Rows, &out)
	}
	module, model := encodertest.Build(t, 1)
	if err := b.measureEncoder(t.Context(), f, build.Multilingual, module, model); err != nil {
		t.Fatal(err)
	}
	err := errors.Join(compareEncoders(t.Context(), f, module, model), compareScans(t.Context(), f))
	if err := errors.Join(err, f.Print(&out)); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"English passage", "Japanese passage", "padded question", "open", "encode a passage",
		"scan 10,000 passages", "portable kernels",
	} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("no figure for %q in\n%s", want, &out)
		}
	}
}
