package parquet

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	pq "github.com/parquet-go/parquet-go"
)

// TestEveryRowCounts adds a row group to a file with nested columns, or a second file to its end.
func TestEveryRowCounts(t *testing.T) {
	type row struct {
		Tags  []int32           `parquet:"tags"`
		Inner struct{ A int32 } `parquet:"inner"`
		Text  string            `parquet:"text"`
	}
	random := rand.New(rand.NewPCG(1, 2))
	write := func(groups int) []byte {
		var file bytes.Buffer
		w := pq.NewGenericWriter[row](&file)
		for range groups {
			rows := []row{{Tags: make([]int32, random.IntN(4)), Text: "PAR1PAR1"}}
			if _, err := w.Write(rows); err != nil || w.Flush() != nil {
				t.Fatal("write a row group:", err)
			}
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
		return file.Bytes()
	}

	for range 4 {
		groups := 1 + random.IntN(5)
		file := write(groups)
		got, err := readAll(t, file)
		if want := strings.Repeat(`{"text":"PAR1PAR1"}`+"\n", groups); err != nil || string(got) != want {
			t.Fatalf("%d groups: got %s, %v", groups, got, err)
		}

		for _, second := range [][]byte{file, write(1 + random.IntN(9))} {
			got, err = readAll(t, slices.Concat(file, second))
			if want := fmt.Sprint("begins at byte ", len(file)); !strings.Contains(fmt.Sprint(err), want) {
				t.Fatalf("two files: got %s, %v; want %q", got, err, want)
			}
		}
	}
}
