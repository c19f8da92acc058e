package webui

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestWords: every text that the page uses is there in every language, and none is left over.
func TestWords(t *testing.T) {
	all, err := readWords()
	if err != nil {
		t.Fatal(err)
	}
	exact, begun := wordsUsed(t, all)
	for key, text := range all {
		for _, lang := range languages {
			if text[lang] == "" {
				t.Errorf("%s is missing in %s", key, lang)
			}
		}
		if strings.Count(text["en"], "%") != strings.Count(text["ja"], "%") {
			t.Errorf("%s has other values in Japanese", key)
		}
		used := exact[key] || strings.HasSuffix(key, ".entry")
		for start := range begun {
			used = used || strings.HasPrefix(key, start)
		}
		if !used {
			t.Errorf("nothing uses %s", key)
		}
	}
}

// wordsUsed returns the keys that templates and code name, and the beginnings of those that they
// put together, such as "step.".
func wordsUsed(t *testing.T, all words) (exact, begun map[string]bool) {
	t.Helper()
	exact, begun = make(map[string]bool), make(map[string]bool)
	literal := regexp.MustCompile(`(\bt )?"([a-z][a-z-]*\.[\w.-]*)"`)
	for _, pattern := range []string{"files/*.html", "*.go"} {
		names, err := filepath.Glob(pattern)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range names {
			if strings.HasSuffix(name, "_test.go") {
				continue
			}
			raw, err := os.ReadFile(name)
			if err != nil {
				t.Fatal(err)
			}
			for _, m := range literal.FindAllStringSubmatch(string(raw), -1) {
				exact[m[2]] = true
				if strings.HasSuffix(m[2], ".") {
					begun[m[2]] = true
				} else if m[1] != "" && all[m[2]] == nil {
					t.Errorf("%s uses %s, which no file in files/words has", name, m[2])
				}
			}
		}
	}
	return exact, begun
}
