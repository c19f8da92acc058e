package tariff

import (
	"strings"
	"testing"
)

// outcome returns "refused: " and the error, "warned: " and the warnings, or "read".
func outcome(text string, o Options) string {
	m, err := Read([]byte(text), o)
	switch {
	case err != nil:
		return "refused: " + err.Error()
	case m.Warnings != nil:
		return "warned: " + strings.Join(m.Warnings, "\n")
	}
	return "read"
}

// wantOutcome checks that the outcome begins with a verdict, and contains a text.
func wantOutcome(t *testing.T, text string, o Options, verdict, contains string) {
	t.Helper()
	if got := outcome(text, o); !strings.HasPrefix(got, verdict) || !strings.Contains(got, contains) {
		t.Errorf("%sgot %s\nwant %s with %q", text, got, verdict, contains)
	}
}

// cardOf is [card] for bins with two spaces between them.
func cardOf(bins string) string { return card(strings.Split(bins, "  ")...) }

func TestListsOfCodes(t *testing.T) {
	t.Parallel()
	for _, bins := range []string{
		"1,2  3,4  else", "1,2  3,4", "1  2,3  else", "1-3,5  else", "1,2-4  else", "0  3,4+  else",
		"101,102  201,202  else", "101,102,103  else", "101 102  else", "A  1,2  else",
	} {
		wantOutcome(t, cardOf(bins), Options{}, "refused", "a number or a list of codes")
	}
	wantOutcome(t, cardOf("1,2  else"), Options{Decimal: '.'}, "refused", "1%,%2")
	wantOutcome(t, "variable;bin;points\nx;1,2;0.5\nx;else;1\n", Options{}, "refused", "1%,%2")

	for _, text := range []string{
		cardOf("1,234  else"), cardOf("1,2  1,4  else"), cardOf("1,2  > 2,5  else"),
		"variable;bin;points\nx;1,2;1\nx;3,4;2\nx;else;3\n",
		"variable\tbin\tfactor\nx\t1,2\t0,9\nx\telse\t1\n",
	} {
		wantOutcome(t, text, Options{}, "warned", "not read as a list")
	}

	for _, bins := range []string{
		"500  1,000  2,500", "0,5-1,5  else", "0-1,999  2,000+", "1.2  else",
	} {
		wantOutcome(t, cardOf(bins), Options{}, "read", "")
	}
	wantOutcome(t, cardOf("1,2  3,4  else"), Options{Decimal: ','}, "read", "")
	wantOutcome(t, cardOf("101,102  else"), Options{Decimal: '.'}, "read", "")
	check(t, cardOf("1%,%2  3%,%4  else"), map[string]float64{"1": 1, "3": 2, "7": 3, "1.2": 3})
}

func TestOpenEnds(t *testing.T) {
	t.Parallel()
	for _, bins := range []string{
		"-24  25-59  else", "-24  25-59  60+", "-25  [25, 60)  else", "-999  -24  25-59  else",
		"-0.5  0.6-1  else", "18-59  +60", "18-59  +60  else",
	} {
		wantOutcome(t, cardOf(bins), Options{}, "refused", "a band with an open end")
	}
	for _, bins := range []string{"-24  else", "-24  30-59  else", "-2  3  4  else", "+60  else"} {
		wantOutcome(t, cardOf(bins), Options{}, "warned", "is read as one number")
	}
	for _, bins := range []string{
		"-999  [0, 25)  else", "-1  18-24  else", "-1  0  +1", "-9  -8  else", "[-24; -24]  25-59  else",
		"-1  1  else",
	} {
		wantOutcome(t, cardOf(bins), Options{}, "read", "")
	}

	check(t, cardOf("<= 24  25-59  else"), map[string]float64{"20": 1, "30": 2, "70": 3})
	check(t, cardOf("0...5  6...9"), map[string]float64{"3": 1, "9": 2})
}

func TestBandsAreNoCategories(t *testing.T) {
	t.Parallel()
	for _, bin := range []string{
		"< 62.5%", "62.5% - 87.5%", "> 87.5 %", "[35.5 ~ 61.5)", "[-inf ~ 35.5)", "01.[35.5 ~ inf)",
		"<10k", "10k-50k", "500k–1m", "50k+", "$500-$1000", "£5k to £10k", "€500+", "500 € - 900 €",
		"EUR 500-900", "18-24 years", "18 to 24 years", "18 yrs - 24 yrs", "65+ years", "60 plus",
		"60plus", "under 18 years", "under18", "up to 24 months", "upto 24", "25 years and over",
		"3 or more claims", "between 10 and 20", "from 10 to 20", "18~24", "18〜24", "１８－２４", "18‒24",
		"18−24", "18…24", "60-", "60–", "–24", "~24", "..24", "-10k", "=<24", "≦24", "18 bis 24", "ab 25",
		"24歳以下", "[1 2]", "{1 2}", "(18 25]", "[18:25)", "lt_25", "50-75 kW", "0-50 km/h",
		"< 18 or > 65", "... < 100 DM", "1e3 <= x < 2e3 m²", "age 65+", "LOW-24", "60-high",
	} {
		for _, others := range [][]string{nil, {"else"}, {"none", "< 1 t"}, {"0", "1"}} {
			wantOutcome(t, card(append(others, bin)...), Options{}, "refused", "looks like a band")
		}
		wantOutcome(t, card("none", "unknown", bin), Options{}, "warned", "is read as a category")
		wantOutcome(t, card("['"+bin+"']", "else"), Options{}, "read", "")
	}

	for _, bins := range []string{
		"18/24  25/59  else", "18/24  25/59  60 plus  none", "18 do 24  25 do 59", "age 18-24  age 30-39",
		"1/2  else", "1;2  3;4", "1|2  else",
	} {
		wantOutcome(t, cardOf(bins), Options{}, "refused", "['")
	}
	for _, bins := range []string{
		"1/2  5/8", "Boeing 737-800  Airbus", "10k  else", "1_2  else", "15/30  30/60  60/120",
		"18_24  25_59", "1 room  2 rooms  3+ rooms", "Tier 1  Tier 2+",
	} {
		wantOutcome(t, cardOf(bins), Options{}, "warned", "is read as a category")
	}
	wantOutcome(t, cardOf("00-950  else"), Options{}, "warned", "if it is a code")
}

func TestCategoriesWithDigits(t *testing.T) {
	t.Parallel()
	for _, bins := range []string{
		"A1  A2  B1  else", "2x4  4x4  4x6  6x6  else", "2-door  4-door", "SW1A 1AA  E1 2AB  LE2 7RH",
		"AB10  LE1  GE2  else", "1234 AB  1235 LE", "K1A 0B1  K1A 1B2", "D-10115  F-75001",
		"Zone 1  Zone 2", "36 months  60 months", "Saab 9-3  Saab 9-5", "F-150  CX-5", "A+  A1+  O-",
		"iPhone 8 Plus  GT 500", "1st  2nd  else", "E11-E14  E15-E16", "50%  100%",
		"3-series  5-series", "1.6 TDI  2.0 TDI", "Top 10  Tour 5", "Q1 2024  Q2 2024", "info  inf",
		"1 bed 2 bath  2 bed 3 bath", "9-3 Aero  9-5 Aero", "01067  10115", "Class (1)  Class (2)",
	} {
		wantOutcome(t, cardOf(bins), Options{}, "read", "")
	}
}

func withRows(values ...string) Options {
	return Options{Seen: func(string) []string { return values }}
}

func TestGroupsOfCodes(t *testing.T) {
	t.Parallel()
	for bin, part := range map[string]string{
		"K-M": "L", "k to m": "l", "C50–C58": "C53.1", "N1-N12": "N9", "SE/NO": "NO", "EH*": "EH12",
		"EH??": "EH12", "P or Q": "Q", "P & Q": "P", "SE NO": "SE", "W|S": "W", "hill\ncoast": "coast",
		"札幌、仙台": "仙台", "札幌，仙台": "札幌",
	} {
		table := card(bin, "else")
		wantOutcome(t, table, Options{}, "warned", "is read as one category")
		wantOutcome(t, table, withRows("ZZZ"), "warned", "is read as one category")
		wantOutcome(t, table, withRows("ZZZ", part), "refused", part)

		wantOutcome(t, table, withRows(part, bin), "read", "")
		wantOutcome(t, table, Options{Listed: withRows(bin).Seen}, "read", "")
		wantOutcome(t, card("['"+bin+"']", "else"), withRows(part), "read", "")
		wantOutcome(t, card(bin, "other"), withRows(part), "read", "")
	}

	for _, bins := range []string{
		"part-time", "co-op", "T-shirt", "X-RAY", "N/A", "A+", "Food and drink", "car  home  car/home",
	} {
		wantOutcome(t, cardOf(bins+"  else"), withRows("part", "co", "A", "Food", "car"), "read", "")
	}
	wantOutcome(t, cardOf("hill and coast  else"), withRows("hill", "coast"), "refused", "no row has")
	for _, bin := range []string{"Oct-Dec", "April to June", "Mon–Fri", "AAA-A", "AA to BBB+"} {
		wantOutcome(t, card(bin, "else"), Options{}, "warned", "is read as one category")
	}
	wantOutcome(t, cardOf("DE-HH  else"), withRows("DE-NW"), "warned", "is read as one category")
}

func TestNaNIsNoSilentCategory(t *testing.T) {
	t.Parallel()
	wantOutcome(t, card("own", "['rent', 'nan']"), Options{}, "warned", "an empty cell has no bin")
	wantOutcome(t, card("own", "['nan']", "missing"), Options{}, "read", "")
	check(t, card("own", "['rent', '']"), map[string]float64{"": 2, "rent": 2})
}
