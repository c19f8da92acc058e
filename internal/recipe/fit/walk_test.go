package fit_test

import (
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/recipe/sample"
)

func TestCheckWalk(t *testing.T) {
	const age, walk = "feature number features \"age\"\n", "walk x 0 AQAASEIAAA" // two leaves
	for lines, want := range map[string]string{
		age + walk: "",
		"feature category town \"York\"\n" + walk: "",
		"feature element x 6 5\n" + walk:          "",
		walk + "\n" + age:                         "not a tree over the 0 features",
		age + "walk x 0 AQAASEIA":                 "not a tree over the 1 features",
		age + "walk x 6 AQAASEIAAA":               "2 elements at offset 6 are out of range",
		"feature number features \"a\"\n" + walk:  `the field has no key "a"`,
		"feature category features a\n" + walk:    "the field has type numbers",
		"feature element x 7 0\n" + walk:          "1 elements at offset 7 are out of range",
	} {
		b := sample.Walk()
		b.Recipe = strings.Replace(b.Recipe, "tree x 0 old . dosed . .", lines, 1)
		if err := check(t, b); (err == nil) != (want == "") ||
			err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", lines, err, want)
		}
	}
}
