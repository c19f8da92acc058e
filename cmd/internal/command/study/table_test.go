package study

import (
	"maps"
	"slices"
	"testing"
)

func TestCodesOfOneTable(t *testing.T) {
	flags := tableFlags{
		columns: map[string]string{"a.csv:sex": "gender", "sex": "Sex", "b.csv:age": "years"},
		values:  []string{"a.csv:sex:1=male", "b.csv:sex:1=female", "age:-9="},
	}
	got := flags.forTable("a.csv", []string{"a.csv", "b.csv"})
	if !maps.Equal(got.columns, map[string]string{"sex": "gender"}) ||
		!slices.Equal(got.values, []string{"sex:1=male", "age:-9="}) {
		t.Errorf("got %+v", got)
	}
}
