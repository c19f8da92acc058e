package tariff

import (
	"strings"
	"testing"
)

// beside appends the lines of a side block, between which are bars, to those of a table.
func beside(table, block string) string {
	lines := strings.Split(strings.TrimSpace(table), "\n")
	for i, cells := range strings.Split(block, "|") {
		if i == len(lines) {
			lines = append(lines, ",,")
		}
		lines[i] += "," + cells
	}
	return strings.Join(lines, "\n") + "\n"
}

const fuels = "variable,bin,factor\nfuel,gas,1.2\nfuel,oil,1\nfuel,wood,2\n"

func TestBaseBesideTheTable(t *testing.T) {
	t.Parallel()
	for _, block := range []string{
		",Base rate,250", "Base rate:,250", ",Base rate,,250", "Base rate|250", "||,Intercept,250",
		",Item,Value|,Tax,0.2|,Base rate,250",
	} {
		wantOutcome(t, book(t, beside(fuels, block)), Options{}, "refused", "outside the table")
		wantOutcome(t, book(t, beside(areas, block)), Options{}, "warned", "outside its bins")
	}
	wantOutcome(t, beside(fuels, ",Base rate,250"), Options{}, "refused", "outside the table")
}

func TestValuesBesideTheTable(t *testing.T) {
	t.Parallel()
	for _, block := range []string{
		"Floor|90", "Floor,90", "Floor: 90", ",Floor,$90", ",Floor|,90", ",Roof,Loading|,tile,1|,reed,3",
		"Roof,Loading|tile,5%|reed,30%", "Roof,Loading|a,1|b,2|c,3|d,4", ",Excess,Rebate|,0,1|,50,2|,99,3",
	} {
		wantOutcome(t, beside(fuels, block), Options{}, "warned", "outside its bins")
		wantOutcome(t, book(t, beside(fuels, block)), Options{}, "warned", "outside its bins")
	}
	wantOutcome(t, "Roof,Loading,,variable,bin,factor\nreed,3,,fuel,gas,1\n", Options{}, "warned", "Roof")

	wantOutcome(t, book(t, beside(fuels, "|,Tax,0.2")), Options{}, "warned", `"Tax" in row 2`)
	wantOutcome(t, book(t, beside(fuels, "|,ask Ann")), Options{}, "read", "")
	wantOutcome(t, beside(fuels, "|,ask Ann"), Options{}, "refused", "give a column of remarks a name")
}

func TestColumnsThatDescribeBins(t *testing.T) {
	t.Parallel()
	for _, block := range []string{
		"count,woe|7,0.1|8,0.2|9,0.3", "count,woe|7,0.1|8,0.2", "comment,count|new,7|base,8|old,9",
		"comment,count|,7|base,8|,9", ",comment|,as in 2019", "Base||1", "count 2019|7|8|9", "comment",
	} {
		wantOutcome(t, beside(fuels, block), Options{}, "read", "")
	}

	wantOutcome(t, ",,variable,bin,points\nbase,0,base,,9\nx1,1,x1,a,1\nx1,2,x1,b,2\n", Options{}, "read", "")
	wantOutcome(t, ",variable,bin,points\nx<5,x,<5,1\nx>=5,x,>=5,2\n", Options{}, "read", "")
	wantOutcome(t, ",variable,bin,points\n250,x,a,1\n,x,b,2\n", Options{}, "warned", `"250" in row 2`)
}
