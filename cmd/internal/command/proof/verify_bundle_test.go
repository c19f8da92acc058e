package proof

import (
	"encoding/base64"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/client"
)

func TestErrorLines(t *testing.T) {
	if got := errorLines(new(client.Verification)); got != "" {
		t.Errorf("a Brain without an error of its own has %q", got)
	}

	got := errorLines(&client.Verification{Errors: map[string]float64{"y": 0.0161}, Sampled: true})
	for _, want := range []string{"y is within 0.017 of the exact formula", "open", "only sampled"} {
		if !strings.Contains(got, want) {
			t.Errorf("%q lacks %q", got, want)
		}
	}
}

func TestSavingMistakes(t *testing.T) {
	pack := "bundle" + strings.Repeat("\x00", 506)
	encoded := base64.StdEncoding.EncodeToString([]byte(pack))
	null, _ := base64.StdEncoding.DecodeString("null")

	for file, want := range map[string]string{
		"":            "read the error",
		string(null):  "read the error",
		encoded:       "decode it",
		`{"code":""}`: "read the error",
		`{"task":"` + strings.Repeat("a", 64) + `", "bundle":"` + encoded + `"}`: "extract the bundle",
	} {
		if got := savingMistake([]byte(file)); !strings.Contains(got, want) {
			t.Errorf("%.20q: got %q, want %q", file, got, want)
		}
	}

	if got := savingMistake([]byte(pack)); got != "" {
		t.Errorf("a pack has the mistake %q", got)
	}
}
