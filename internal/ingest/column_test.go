package ingest_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/ingest"
)

func TestFindColumn(t *testing.T) {
	for _, test := range []struct {
		name, columns string
		// want is the index, or the first of two matches if second is not 0.
		want, second int
	}{
		{"first_name", "id,First-Name", 1, 0},
		{"first_name", "ｆｉｒｓｔ ｎａｍｅ,id", 0, 0},
		{"first_name", "First-Name,FIRST_NAME,first_name", 2, 0},
		{"first_name", "First-Name,FIRST_NAME", 1, 0}, // the caller's rule comes before SameColumn
		{"first_name", "First-Name,id,first.name", 0, 2},
		{"first_name", "id,first_name,first_name", 1, 2},
		{"first_name", "first,name", -1, 0},
	} {
		columns := strings.Split(test.columns, ",")
		got, err := ingest.FindColumn(test.name, columns, strings.EqualFold)
		second := 0
		if e, ok := errors.AsType[*ingest.AmbiguousColumnError](err); ok && got == -1 {
			got, second = e.First, e.Second
		}
		if got != test.want || second != test.second {
			t.Errorf("%s in %s: got %d and %d, want %d and %d", test.name, test.columns, got, second,
				test.want, test.second)
		}
		if has := ingest.HasColumn(test.name, columns); has != (test.want >= 0) {
			t.Errorf("%s in %s: HasColumn is %t", test.name, test.columns, has)
		}
	}
}
