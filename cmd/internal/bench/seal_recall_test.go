package bench

import (
	"strings"
	"testing"
)

func TestMeasureAlike(t *testing.T) {
	got, err := MeasureAlike(t.Context(), strings.NewReader(`1,"SMITH, John","individual"
2,"SMYTHE, Jon","individual"
3,"ORTEGA, Maria","individual"
4,"ACME",-0-
`), strings.NewReader(`1,10,"aka","SMITH, Jon"
3,11,"aka","ORTEGA, Marta"
3,12,"aka","LA JEFA"
3,13,"aka","Maria ORTEGA"
4,14,"aka","AKME"
`))
	want := Recall{
		Persons: 3, Keys: 3, Aliases: 4, AliasesFound: 2, Similar: 2, SimilarFound: 1, Confused: 2,
	}
	if err != nil || *got != want {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
}
