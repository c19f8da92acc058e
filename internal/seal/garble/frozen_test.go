package garble

import (
	"crypto/sha256"
	"encoding/hex"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// A review holds only for the sources that it saw, so the reviewer's page names them by a digest.
func TestReviewNamesTheSources(t *testing.T) {
	const page = "docs/security/garbled-review.md"
	entries, err := os.ReadDir(".")
	if err != nil {
		t.Fatal(err)
	}

	sum := sha256.New()
	for _, entry := range entries {
		name := entry.Name()
		if kind := filepath.Ext(name); kind != ".go" && kind != ".s" || strings.Contains(name, "_test") {
			continue
		}
		source, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		sum.Write(source)
	}

	text, err := os.ReadFile("../../../" + page)
	if err != nil {
		t.Fatal(err)
	}
	if digest := hex.EncodeToString(sum.Sum(nil)); !strings.Contains(string(text), digest) {
		t.Errorf("the sources have changed; check that %s still holds, and set its digest to %s",
			page, digest)
	}
}
