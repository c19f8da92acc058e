package job

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	mathrand "math/rand/v2"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
)

// fileBytes returns the size of the file for a result, and checks that it opens.
func fileBytes(t *testing.T, r Result, rowBytes int) int {
	t.Helper()
	file, err := testKeys().encrypt(Name{}, finished, r, rowBytes)
	check(t, err)

	if got, ok := testKeys().decrypt(Name{}, finished, file); !ok || len(got.Rows) != len(r.Rows) {
		t.Errorf("the file has %d of %d rows", len(got.Rows), len(r.Rows))
	}
	return len(file)
}

// TestSizeHidesTheAnswers stores tables of which a vendor has withheld a share.
func TestSizeHidesTheAnswers(t *testing.T) {
	rowBytes := RowBytes(abi.Answer{Labels: []string{"yes", "no"}, Numbers: []string{"yes"}}, 0)
	random := mathrand.New(mathrand.NewPCG(1, 2))

	for _, rows := range []int{1, 76, 3000} {
		sizes := make(map[int]bool)
		for _, percent := range []int{0, 2, 10, 50, 100} {
			var r Result
			for i := range rows {
				row := fmt.Sprintf(`{"index":%d,"answer":{"label":"yes","yes":%v}}`, i, random.Float64())
				if random.IntN(100) < percent {
					row = fmt.Sprintf(`{"index":%d,"error":{"code":"withheld"}}`, i)
					r.Refused++
				}
				r.Rows = append(r.Rows, json.RawMessage(row))
			}
			sizes[fileBytes(t, r, rowBytes)] = true
		}

		if len(sizes) > 1 {
			t.Errorf("the results for %d rows have the sizes %v", rows, sizes)
		}
	}
}

func TestOversizedRowsDoubleTheFile(t *testing.T) {
	const overhead = fileBytesMax - plaintextBytesMax

	// A text has 130 random bits.
	for texts, want := range map[int]int{100: 4096, 300: 8192, 350: 8192, 600: 16384} {
		var r Result
		for range texts {
			r.add(group(rand.Text()))
		}
		if got := fileBytes(t, r, 0) - overhead; got != want {
			t.Errorf("%d texts take %d bytes, want %d", texts, got, want)
		}
	}

	if got := paddedBytes(1<<23, 256, 1<<28); got != plaintextBytesMax {
		t.Errorf("a long table is padded to %d bytes, which cannot be read", got)
	}
}
