package study

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
)

// wholeNumbers returns the rows of [sampleOf] for the numbers from low to high.
func wholeNumbers(low, high int) string {
	var texts []string
	for v := low; v <= high; v++ {
		texts = append(texts, strconv.Itoa(v))
	}
	return sampleOf(2, texts...)
}

func TestCodesForMissingNumbersAreNamed(t *testing.T) {
	t.Parallel()
	for _, code := range []string{"-1", "-9", "-99", "-999.9", "99", "888", "998", "999", "99999"} {
		for _, private := range []bool{false, true} {
			rows := wholeNumbers(15, 30) + sampleOf(6, code) + wholeNumbers(31, 45)
			_, _, drafted := draftOf(t, "x,y\n"+rows, float64(btoi(private)))
			_, read := readSample(t, private, `"cuts": [25]`, rows)

			want := fmt.Sprintf(`--value "x:%s="`, code)
			if !strings.Contains(drafted, want) || !strings.Contains(read, want) {
				t.Errorf("got %q and %q, want %s in both", drafted, read, want)
			}

			table, read := readSample(t, private, `"cuts": [25]`, rows, Recoding{"x", code, ""})
			if table.missing[0] != 6 || strings.Contains(read, "--value") {
				t.Errorf("%s as missing: got %d and %q", code, table.missing[0], read)
			}
		}
	}
}

func TestOrdinaryNumbersAreNoCodes(t *testing.T) {
	t.Parallel()
	spans := [][2]int{{18, 99}, {95, 99}, {-9, 20}, {-3, 3}, {-99, -60}, {0, 9}, {700, 999}}
	for _, span := range spans {
		rows := wholeNumbers(span[0], span[1])
		_, _, drafted := draftOf(t, "x,y\n"+rows, 0)
		_, read := readSample(t, true, `"cuts": [25]`, rows)
		if strings.Contains(drafted+read, "--value") {
			t.Errorf("%v: got %q and %q", span, drafted, read)
		}
	}
}
