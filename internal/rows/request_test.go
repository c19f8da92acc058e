package rows_test

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/rows"
)

// checkParsed compares a row's parsed request with the result of parsing its document, and then
// removes it.
func checkParsed(t *testing.T, m *abi.Manifest, row *rows.Row) {
	t.Helper()
	if row.Parsed == nil {
		return
	}

	want, err := hostcall.ParseRequest(m, row.Request)
	if err != nil || row.Err != nil {
		t.Fatalf("%s was parsed, despite the errors %v and %v", row.Request, err, row.Err)
	}
	for _, f := range m.Request {
		show := func(r *hostcall.Request) string {
			text, given := r.Text(f.Name)
			return fmt.Sprintf("%q %t %x", text, given, r.Numbers(f.Name))
		}
		if show(row.Parsed) != show(want) {
			t.Fatalf("%s: %s is %s, want %s", row.Request, f.Name, show(row.Parsed), show(want))
		}
	}
	row.Parsed = nil
}

// everyField has a field of each type.
const everyField = `{"name":"every","request":[
	{"name":"mode","type":"enum","public":true,"values":["short","long"]},
	{"name":"z","type":"numbers","keys_by":"mode","keys":{"short":["b"],"long":["c10","b","a<","c2"]}},
	{"name":"extra","type":"numbers","optional":true,"keys":{"":["p","o"]}},
	{"name":"n","type":"number","optional":true},
	{"name":"flag","type":"boolean","optional":true},
	{"name":"v","type":"array","length":2,"optional":true},
	{"name":"note","type":"text","max_bytes":12,"optional":true}]}`

func randomTable(rng *rand.Rand, count int) []byte {
	pick := func(texts string) string {
		list := strings.Split(texts, "|")
		return list[rng.IntN(len(list))]
	}
	number := func() string {
		if rng.IntN(2) == 0 {
			return strconv.FormatFloat(rng.NormFloat64()*math.Pow10(rng.IntN(60)-30), 'g', -1, 64)
		}
		return pick("|||NA|?|0|-0|1.|1.500|12|0.000001|1e-7|1e21|1E+5|true| 3|+2|1 000|.5|00.5|1e-400")
	}

	var table bytes.Buffer
	w := csv.NewWriter(&table)
	_ = w.Write(strings.Fields("note c2 mode b a< o c10 flag n p v0 v1 id"))
	for range count {
		v := strings.Split(pick(",|1,2.5|-0,1e-9|NA,NA"), ",")
		_ = w.Write([]string{
			pick("|a|<é>\"\\|e\u0301\u2028|a\r\nb|far too long a text"), number(),
			pick("long|LONG|long|long|long|short"), number(), number(), number(), number(),
			pick("|yes|FALSE|NA"), number(), number(), v[0], v[1], "x",
		})
	}
	w.Flush()
	return table.Bytes()
}

// TestDocumentsAreThoseOfPackageJSON also checks that every valid row comes parsed.
func TestDocumentsAreThoseOfPackageJSON(t *testing.T) {
	m := manifestOf(t, everyField)
	list, err := rows.Read(randomTable(rand.New(rand.NewPCG(1, 2)), 3000), m, nil,
		rows.Options{Decimal: '.'})
	if err != nil {
		t.Fatal(err)
	}

	valid := 0
	for _, row := range list.Rows {
		var doc map[string]any
		if err := json.Unmarshal(row.Request, &doc); err != nil {
			t.Fatalf("line %d: %v; %v", row.Line, row.Err, err)
		}
		if want, err := json.Marshal(doc); err != nil || !bytes.Equal(row.Request, want) {
			t.Fatalf("got %s, want %s", row.Request, want)
		}

		_, err := hostcall.ParseRequest(m, row.Request)
		if (err == nil) != (row.Parsed != nil) {
			t.Fatalf("%s: parsing it returns %v, but the row has %v", row.Request, err, row.Parsed)
		}
		if err == nil {
			valid++
		}
		checkParsed(t, m, &row)
	}

	if valid < 1000 || valid > 2900 {
		t.Errorf("%d rows are valid", valid)
	}
}

// TestMissingCellsAllocateNoMore guards the time of reading, which is not padded: a node must not
// learn how many rows have a missing value.
func TestMissingCellsAllocateNoMore(t *testing.T) {
	m := manifestOf(t, exams)
	allocations := func(cell string) float64 {
		table := "exam,age,pressure\n" + strings.Repeat("eye,50.5,"+cell+"\n", 1000)
		s, err := rows.OpenStream(t.Context(), source(table), m, nil, rows.Options{})
		if err != nil {
			t.Fatal(err)
		}

		return math.Round(testing.AllocsPerRun(3, func() {
			for row := range s.All(0) {
				if row.Parsed == nil {
					t.Fatalf("a row with %q is not parsed: %v", cell, row.Err)
				}
			}
		}) / 1000)
	}

	cells := []string{"17.25", "0", "1e-05", "", "NA", "NaN", "?", "NULL"}
	var counts []float64
	for _, cell := range cells {
		counts = append(counts, allocations(cell))
	}
	if slices.Min(counts) != slices.Max(counts) {
		t.Errorf("rows with %q allocate %v times", cells, counts)
	}
}

// TestUnlistedCellsCostTheSameForAnyList is the same guard for a column of categories, where
// comparing a cell with each of them would take longer than all other work for the row.
func TestUnlistedCellsCostTheSameForAnyList(t *testing.T) {
	m := manifestOf(t, `{"name":"towns","request":[{"name":"n","type":"number"},
		{"name":"town","type":"text","max_bytes":12,"optional":true}]}`)
	allocations := func(towns int, cell, want string) float64 {
		list := `"n/a"`
		for i := range towns {
			list += fmt.Sprintf(`,"Town %d"`, i)
		}
		text := `{"about":1,"languages":{"en":{"inputs":{"town":{"categories":[` + list + `]}}}}}`
		texts, err := about.ParseSource([]byte(text), m)
		if err != nil {
			t.Fatal(err)
		}

		table := "n,town\n" + strings.Repeat("1,"+cell+"\n", 200)
		s, err := rows.OpenStream(t.Context(), source(table), m, texts, rows.Options{})
		if err != nil {
			t.Fatal(err)
		}

		return testing.AllocsPerRun(3, func() {
			for row := range s.All(0) {
				if string(row.Request) != want {
					t.Fatalf("%q gives %s and %v, want %s", cell, row.Request, row.Err, want)
				}
			}
		}) / 200
	}

	for cell, want := range map[string]string{
		"":          `{"n":1}`,
		"NA":        `{"n":1}`,
		"N/A":       `{"n":1,"town":"n/a"}`,
		"TOWN1":     `{"n":1,"town":"Town 1"}`,
		"Elsewhere": `{"n":1,"town":"Elsewhere"}`,
	} {
		// The race detector makes pools drop some items, so the counts can differ a little.
		if few, many := allocations(2, cell, want), allocations(50, cell, want); many > few+10 {
			t.Errorf("%q allocates %v times among 2 towns, and %v among 50", cell, few, many)
		}
	}
}
