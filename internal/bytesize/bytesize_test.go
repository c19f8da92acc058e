package bytesize_test

import (
	"math"
	"strconv"
	"testing"

	"github.com/cerberus-host/cerberus/internal/bytesize"
)

func TestParse(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]int64{
		"0": 0, "-1": -1, "536870912": 512 << 20, "9223372036854775807": math.MaxInt64,
		"7B": 7, "1kB": 1000, "1KB": 1000, "1KiB": 1024, "2GB": 2e9, "2 gb": 2e9, "010MB": 10e6,
		"512MiB": 512 << 20, "512Mi": 512 << 20, "1.5GiB": 3 << 29, "0.1KiB": 102, "0GB": 0,
		"3TB": 3e12, "8191PiB": 8191 << 50, "9007199254740993B": 1<<53 + 1,
	} {
		if got, err := bytesize.Parse(text); got != want || err != nil {
			t.Errorf("Parse(%q) = %d, %v; want %d", text, got, err, want)
		}
	}
	for _, text := range []string{
		"", "GB", ".GB", "2G", "500m", "1.5", "1,5GB", "1.2.3GB", "-1GB", "1e9", "1e3GB", "1/2GB",
		"2GB ", "2XB", "0.1B", "8192PiB", "9223372036854775808",
	} {
		if got, err := bytesize.Parse(text); err == nil {
			t.Errorf("Parse(%q) = %d, want an error", text, got)
		}
	}
}

func TestValue(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"10GB": "10000000000", "0x400": "1024", "1_000": "1000", "-1": "5", "much": "5",
	} {
		v := bytesize.Value(5)
		if err := v.Set(text); v.String() != want || (err != nil) != (want == "5") {
			t.Errorf("Set(%q): %s, %v; want %s", text, &v, err, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, seed := range []string{"12", "2GB", "1.5 MiB", "8192PiB", "."} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		n, err := bytesize.Parse(text)
		if err != nil {
			return
		}
		if _, err := strconv.ParseInt(text, 10, 64); err != nil && n < 0 {
			t.Errorf("Parse(%q) = %d: only a plain number can be negative", text, n)
		}
	})
}
