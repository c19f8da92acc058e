package party

import (
	"maps"
	"slices"
	"testing"
)

func TestCodesOfOneTable(t *testing.T) {
	options := TableOptions{
		Columns: map[string]string{"a.csv:sex": "gender", "sex": "Sex", "b.csv:age": "years"},
		Values:  []string{"a.csv:sex:1=male", "b.csv:sex:1=female", "age:-9="},
	}
	got := options.ForTable("a.csv", []string{"a.csv", "b.csv"})
	if !maps.Equal(got.Columns, map[string]string{"sex": "gender"}) ||
		!slices.Equal(got.Values, []string{"sex:1=male", "age:-9="}) {
		t.Errorf("got %+v", got)
	}
}
