package follow

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"unicode"

	"github.com/cerberus-host/cerberus/internal/recipe"
)

// TestScripts compares with the tokens that scikit-learn found in texts of many scripts.
func TestScripts(t *testing.T) {
	lines, err := os.ReadFile("testdata/tokens.jsonl")
	if err != nil {
		t.Fatal(err)
	}
	compareTokens(t, lines)
}

// TestEveryCharacterWithPython compares with the installed scikit-learn.
func TestEveryCharacterWithPython(t *testing.T) {
	python := os.Getenv("CERBERUS_PYTHON")
	if python == "" {
		t.Skip("CERBERUS_PYTHON names no Python with scikit-learn")
	}
	script := exec.CommandContext(t.Context(), python, "-X", "utf8", "testdata/tokens.py", "--all")
	script.Stderr = t.Output()
	lines, err := script.Output()
	if err != nil {
		t.Fatal(err)
	}
	compareTokens(t, lines)
}

func compareTokens(t *testing.T, lines []byte) {
	if len(lines) == 0 {
		t.Fatal("there are no texts")
	}
	for line := range bytes.Lines(lines) {
		var c struct {
			Unicode    string   `json:"unicode"`
			Text       string   `json:"text"`
			Words      []string `json:"words"`
			Latin      []string `json:"latin"`
			Characters string   `json:"characters"`
		}
		if err := json.Unmarshal(line, &c); err != nil {
			t.Fatal(err)
		}
		if c.Unicode != "" && c.Unicode != unicode.Version {
			t.Skipf("Python has Unicode %s, and Go has %s", c.Unicode, unicode.Version)
		}
		for _, pair := range [][2][]string{
			{splitWords(&recipe.Words{Case: recipe.LowerFull, Least: 2}, c.Text), c.Words},
			{splitWords(&recipe.Words{Case: recipe.Exact, Least: 3, Characters: "a-zA-Z"}, c.Text), c.Latin},
			{splitCharacters(&recipe.Characters{Case: recipe.LowerFull}, c.Text), strings.Split(c.Characters, "")},
		} {
			if got, want := pair[0], pair[1]; !slices.Equal(got, want) {
				at := 0
				for at < min(len(got), len(want)) && got[at] == want[at] {
					at++
				}
				t.Fatalf("%.40q, from token %d: got %+q, want %+q", c.Text, at,
					got[at:min(at+5, len(got))], want[at:min(at+5, len(want))])
			}
		}
	}
}
