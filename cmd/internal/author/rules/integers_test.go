package rules

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
)

func TestChooseRounding(t *testing.T) {
	const rounded = "rounds away"
	for _, c := range []struct {
		kind       string
		base, band float64
		note       string
	}{
		{"sum", 500, 65, rounded},
		{"sum", 500, 65.5, "not all results are integers"},
		{"sum", 500, 12000, "needs an error below 0.5"},
		{"product", 500, 1.1, rounded},
		{"product", 505, 1.1, "not all results are integers"},
		{"product", 500, 9, "needs an error below 0.5"},
	} {
		text := fmt.Sprintf(`%q: [%v, {"column": "a", "from": {"1": %v}, "else": 1}]}`,
			c.kind, c.base, c.band)
		m, err := Compile([]byte(head+text), noFile)
		if err != nil {
			t.Fatal(err)
		}
		if note := m.ChooseRounding(1e-4); !strings.Contains(note, c.note) {
			t.Errorf("%s: got the note %q, want %q", text, note, c.note)
		}

		for _, name := range []string{"rules_gen.go", "rules_gen.rs", "rules_gen.h"} {
			code, err := m.Code(name)
			rounds := regexp.MustCompile(`(return|Ok).* \+ 0\.5\)`).Match(code)
			if err != nil || rounds != (c.note == rounded) {
				t.Errorf("%s: %s has the error %v and the code\n%s", text, name, err, code)
			}
		}
	}
}
