package state

import (
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/errcodes"
)

// A task's failure message is part of the state, so rewording it would make replicas of two
// releases diverge. Its display wording is in errcodes.FailureTexts.
func TestStoredFailureMessagesStay(t *testing.T) {
	files, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	concatenation := regexp.MustCompile(`" \+\s+"`)
	var source strings.Builder
	for _, file := range files {
		if strings.HasSuffix(file, "_test.go") {
			continue
		}
		b, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		source.Write(concatenation.ReplaceAll(b, nil))
	}
	for stored, want := range errcodes.FailureTexts() {
		if !strings.Contains(source.String(), strconv.Quote(stored)) {
			t.Errorf("the state machine does not store the message %q", stored)
		}
		if got := errcodes.FailureText(stored); got != want {
			t.Errorf("%q is displayed as %q, want %q", stored, got, want)
		}
	}
	if got := errcodes.FailureText("out of memory"); got != "out of memory" {
		t.Errorf("a miner's message is displayed as %q", got)
	}
}
