package tariff

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/ingest/ingesttest"
)

const (
	areas = "variable,bin,factor\nbase,,400\narea,city,1.5\narea,country,1\n"
	ages  = "variable,from,to,factor\nage,18,24,1.8\nage,25,,1\n"
)

// book returns a workbook with the sheets S1, S2 and so on.
func book(t *testing.T, texts ...string) string {
	t.Helper()
	var sheets []ingesttest.Sheet
	for i, text := range texts {
		sheets = append(sheets, ingesttest.Sheet{Name: fmt.Sprint("S", i+1), Text: text})
	}
	return string(ingesttest.Workbook(t, sheets...))
}

func TestSheetsAreJoined(t *testing.T) {
	t.Parallel()
	file := book(t, areas, "", ages)
	check(t, file, map[string]float64{"city,20": 1080, "country,40": 400})
	wantOutcome(t, file, Options{}, "warned", `joins the bins of the sheets "S1", "S3"`)

	gap := book(t, areas, strings.Replace(ages, "25", "30", 1))
	wantOutcome(t, gap, Options{}, "refused", `sheet "S2": cell A3: there is a gap`)
}

func TestSheetsThatAreLeftOut(t *testing.T) {
	t.Parallel()
	for _, cover := range []string{"Draft", "Home tariff 2026\n\nChecked by,Ann"} {
		wantOutcome(t, book(t, cover, areas), Options{}, "read", "")
	}
	for _, values := range []string{"Floor,2020", "Floor 90\n\nChecked by,Ann", "Notes\n,,,7"} {
		wantOutcome(t, book(t, values, areas), Options{}, "warned", `nothing from the sheets "S1"`)
	}

	hidden := ingesttest.Workbook(t, ingesttest.Sheet{Name: "Areas", Text: areas},
		ingesttest.Sheet{Name: "Ages", Text: ages, Hidden: true})
	wantOutcome(t, string(hidden), Options{}, "warned", `nothing from the hidden "Ages"`)
}

func TestVersionsNeedAChoice(t *testing.T) {
	t.Parallel()
	for second, cause := range map[string]string{
		areas:                          "both have the base value",
		ages + "area,1,2,3\n":          "both have the table of area",
		"variable,bin,points\nx,a,1\n": "one has factors and another points",
	} {
		file := book(t, areas, second)
		wantOutcome(t, file, Options{}, "refused", cause)

		m, err := Read([]byte(file), Options{Sheet: "s1"})
		if err != nil || math.Round(answer(m, "city")) != 600 || !strings.Contains(fmt.Sprint(m.Notes), `"S2"`) {
			t.Errorf("with a choice: got %+v, %v", m, err)
		}
	}
}

func TestPartsAboveTheHeader(t *testing.T) {
	t.Parallel()
	wantOutcome(t, areas+"\n"+ages, Options{}, "refused", "a second table of bins")
	wantOutcome(t, book(t, "Base rate:,400\n"+ages), Options{}, "refused", "outside the table")
	wantOutcome(t, "Minimum premium,150\n"+areas, Options{}, "warned", `"Minimum premium" in row 1`)
	wantOutcome(t, "Motor tariff\n"+areas, Options{}, "read", "")
}

// An addition puts an element with the name "extra" into the lines of a table or into a workbook.
type addition func(r *rand.Rand, lines []string) (changed []string, more []ingesttest.Sheet)

func addLine(line string) addition {
	return func(r *rand.Rand, lines []string) ([]string, []ingesttest.Sheet) {
		return slices.Insert(lines, r.IntN(len(lines)+1), line), nil
	}
}

func addColumn(header string) addition {
	return func(r *rand.Rand, lines []string) ([]string, []ingesttest.Sheet) {
		at, row := r.IntN(strings.Count(lines[0], ",")+2), 1+r.IntN(len(lines)-1)
		for i, line := range lines {
			cell := map[int]string{0: header, row: "extra"}[i]
			lines[i] = strings.Join(slices.Insert(strings.Split(line, ","), at, cell), ",")
		}
		return lines, nil
	}
}

func addSheet(text string) addition {
	return func(r *rand.Rand, lines []string) ([]string, []ingesttest.Sheet) {
		return lines, []ingesttest.Sheet{{Name: "extra", Text: text, Hidden: r.IntN(2) == 0}}
	}
}

func TestEveryPartIsUsedOrNamed(t *testing.T) {
	t.Parallel()
	additions := []addition{
		addLine("extra"), addLine("extra,7"), addLine("extra,,,,7"), addLine("extra;a;7"),
		addLine("extra,else,,,7"), addLine("\nextra,else,,,7\n"), addLine(",,,,,,extra,7"),
		addLine("area,else,power,else,1,extra"), addColumn(""), addColumn("extra"), addColumn("Factor 2"),
		addSheet(ages), addSheet(motor), addSheet("age,loading\n18,2"), addSheet("7"),
		addSheet("variable,bin,factor\nage,else,2"),
	}
	original := read(t, motor)

	for seed := range uint64(400) {
		r := rand.New(rand.NewPCG(seed, 0))
		add := additions[r.IntN(len(additions))]
		lines, sheets := add(r, strings.Split(strings.TrimSpace(motor), "\n"))
		text := strings.Join(lines, "\n") + "\n"
		raw := []byte(text)
		if sheets != nil || r.IntN(2) == 0 {
			sheets = slices.Insert(sheets, r.IntN(len(sheets)+1), ingesttest.Sheet{Name: "Main", Text: text})
			raw = ingesttest.Workbook(t, sheets...)
		}

		m, err := Read(raw, Options{})
		if err != nil {
			continue
		}
		messages := fmt.Sprint(m.Notes, m.Warnings)
		named := strings.Contains(messages, "extra") || strings.Contains(messages, "Factor 2")
		if !named && len(m.Terms) <= len(original.Terms) {
			t.Fatalf("seed %d: an element vanished from\n%s%+v", seed, text, sheets)
		}
	}
}

func TestLegacyEncodingIsNamed(t *testing.T) {
	t.Parallel()
	m := read(t, "variable,bin,points\ntown,K\xf6ln,1\ntown,else,2\n")
	if !strings.Contains(fmt.Sprint(m.Notes), "1252") {
		t.Errorf("got the notes %q", m.Notes)
	}
}

func TestIdleRowIsNamed(t *testing.T) {
	t.Parallel()
	const full = "variable,bin,variable 2,bin 2,points\na,x,b,y,1\na,x,b,else,2\na,else,b,else,3\n"
	wantOutcome(t, full, Options{}, "read", "")
	wantOutcome(t, "variable,bin,variable 2,bin 2,points\na,x,b,y,1\na,x,b,z,2\na,x,b,else,3\n"+
		"b,y,,,1\nb,z,,,2\n", Options{}, "warned", "line 4, column 3: the table of a and b has no")
}
