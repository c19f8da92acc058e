package pytext

import (
	"strings"
	"testing"
)

func TestLower(t *testing.T) {
	for text, want := range map[string]string{
		"GRÖẞE Straße": "größe straße",
		"İI":           "i\u0307i",
		"ΟΔΟΣ ΣΟΣ. Σ":  "οδος σος. σ",
		"ΑΣ'Α Α'Σ":     "ασ'α α'ς",
	} {
		if got := Lower(text); got != want {
			t.Errorf("Lower(%q) = %q, want %q", text, got, want)
		}
	}
}

func TestSpaces(t *testing.T) {
	for r := range rune(0x4000) {
		if IsSpace(r) != strings.ContainsRune(Spaces, r) {
			t.Errorf("IsSpace and Spaces differ in %U", r)
		}
	}
}
