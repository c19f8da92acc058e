package rows_test

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/rows"
)

// TestStreamReadsAsTheWholeTable has tables whose meaning depends on a row far beyond the sample.
func TestStreamReadsAsTheWholeTable(t *testing.T) {
	m, texts := shipped(t, "medical")
	const many = 12_000
	for name, text := range map[string]string{
		"decimal comma": "exam;age;chol\n" + strings.Repeat("heart;1.050;200\n", many) +
			"heart;6,5;200\n",
		"late key": strings.Repeat(`{"exam": "heart", "age": 50, "id": 1}`+"\n", many) +
			`{"exam": "heart", "chol": 200}`,
		"total": "name,exam,age\n" + strings.Repeat("Ann,heart,50\n", many) + "Total,heart,99",
		"near miss": "exam,radius,cholesterol\n" + strings.Repeat("breast,12,\n", many) +
			"heart,,200\n",
	} {
		want, wantErr := rows.Read([]byte(text), m, texts, rows.Options{})
		s, err := rows.OpenStream(t.Context(), source(text), m, texts, rows.Options{})
		if (wantErr != nil) != (name == "near miss") || fmt.Sprint(err) != fmt.Sprint(wantErr) {
			t.Fatalf("%s: got %v, want %v", name, err, wantErr)
		} else if err != nil {
			continue
		}
		got := s.List
		for row, err := range s.All(0) {
			row.JSONNumbers = nil
			if got.Rows = append(got.Rows, row); err != nil {
				t.Fatal(err)
			}
		}
		if fmt.Sprint(&got) != fmt.Sprint(want) {
			t.Errorf("%s: the stream differs from the table; it begins with %s", name, got.Rows[0].Request)
		}
	}
}

func TestStreamEndsBeforeATruncatedRow(t *testing.T) {
	m, texts := shipped(t, "medical")
	s, err := rows.OpenStream(t.Context(), source("exam,age,chol\nheart,50,200\nheart,5"), m, texts,
		rows.Options{})
	if err != nil || s.Count != 1 || s.Err == nil || !strings.HasPrefix(s.Err.Error(), "line 3, ") {
		t.Errorf("got %+v, %v", s, err)
	}
}

func source(text string) rows.Source {
	return rows.Source{
		Open: func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(text)), nil },
	}
}
