package rows_test

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/rows"
)

// TestStreamReadsAsTheWholeTable has tables whose meaning depends on a row far beyond the sample.
func TestStreamReadsAsTheWholeTable(t *testing.T) {
	m, texts := shipped(t, "medical")
	const many = 12_000
	for name, text := range map[string]string{
		"decimal comma": "exam;age;chol\n" + strings.Repeat("heart;1.050;200\n", many) +
			strings.Repeat("heart;6,5;200\n", many),
		"stray comma": "exam,age,chol\n" + strings.Repeat("heart,1.050,200\n", many) +
			`heart,"6,5",200`,
		"late key": strings.Repeat(`{"exam": "heart", "age": 50, "id": 1}`+"\n", many) +
			`{"exam": "heart", "chol": 200}`,
		"total": "name,exam,age\n" + strings.Repeat("Ann,heart,50\n", many) + "Total,heart,99",
		"near miss": "exam,radius,cholesterol\n" + strings.Repeat("breast,12,\n", many) +
			"heart,,200\n",
	} {
		_, err := readBoth(t, []byte(text), m, texts, rows.Options{})
		if (err != nil) != (name == "near miss" || name == "stray comma") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// readBoth returns the result of Read, and checks that a stream has the same rows or fails too.
func readBoth(
	t *testing.T, raw []byte, m *abi.Manifest, texts *about.Section, o rows.Options,
) (*rows.List, error) {
	t.Helper()
	want, wantErr := rows.Read(raw, m, texts, o)
	for i := 0; wantErr == nil && i < len(want.Rows); i++ {
		checkParsed(t, m, &want.Rows[i])
	}
	if ingest.IsWorkbook(raw) || strings.HasPrefix(string(raw), "[") || o.Limit > 0 || o.Sheet != "" {
		return want, wantErr
	}
	s, err := rows.OpenStream(t.Context(), source(string(raw)), m, texts, o)
	var got rows.List
	if err == nil {
		got = s.List
		for row, failed := range s.All(0) {
			checkParsed(t, m, &row)
			row.JSONNumbers = nil
			got.Rows, err = append(got.Rows, row), failed
		}
	}
	if (err == nil) != (wantErr == nil) || err == nil && fmt.Sprint(&got) != fmt.Sprint(want) {
		t.Errorf("%.80q: the stream (%v) differs from the table (%v)", raw, err, wantErr)
	}
	return want, wantErr
}

func TestStreamEndsBeforeATruncatedRow(t *testing.T) {
	m, texts := shipped(t, "medical")
	const text = "exam,age,chol\nheart,50,200\nheart,5"
	for limit := range 3 {
		_, err := readBoth(t, []byte(text), m, texts, rows.Options{Limit: limit})
		if (err == nil) != (limit == 1) {
			t.Errorf("with the limit %d: %v", limit, err)
		}
	}
	if !rows.IsTable([]byte(text), m, texts) {
		t.Error("a truncated table is taken for one request")
	}
	s, err := rows.OpenStream(t.Context(), source(text), m, texts, rows.Options{})
	if err != nil || s.Count != 1 || s.Err == nil || !strings.HasPrefix(s.Err.Error(), "line 3, ") {
		t.Errorf("got %+v, %v", s, err)
	}
}

// TestLateKeysAreBounded has a last row whose keys would widen all rows of the sample.
func TestLateKeysAreBounded(t *testing.T) {
	m, texts := shipped(t, "medical")
	text := []byte(strings.Repeat(`{"exam":"heart"}`+"\n", 1<<12) + `{"exam":"heart"`)
	for i := range 2000 {
		text = fmt.Appendf(text, `,"k%d":1`, i)
	}
	_, err := rows.OpenStream(t.Context(), source(string(text)+"}"), m, texts, rows.Options{})
	if err == nil || !strings.Contains(err.Error(), "2001 different keys") {
		t.Errorf("got %v", err)
	}
}

func source(text string) rows.Source {
	return rows.Source{
		Open: func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(text)), nil },
	}
}
