package compressed

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"fmt"
	"io"
	"math/rand/v2"
	"runtime"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
)

const table = "id,age\n1,40\n2,51\n"

func gzipped(text string) []byte {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	io.WriteString(w, text)
	w.Close()
	return b.Bytes()
}

func zstandard(text string) []byte {
	w, _ := zstd.NewWriter(nil)
	return w.EncodeAll([]byte(text), nil)
}

func samples() [][]byte {
	bzipped, _ := base64.StdEncoding.DecodeString(
		"QlpoOTFBWSZTWav4tf4AAAhZAAAQAAR2ACagIAAxA0DQIAGmgiUoZuJqkmfF3JFOFCQq/i1/gA==")
	return [][]byte{gzipped(table), zstandard(table), bzipped}
}

// read returns the content of a file if it is compressed and intact.
func read(t *testing.T, file []byte) (string, bool) {
	t.Helper()
	format := Detect(file)
	if format == nil {
		return "", false
	}
	size, err := format.Verify(t.Context(), bytes.NewReader(file))
	if err != nil {
		return "", false
	}
	content, err := format(bytes.NewReader(file))
	if err != nil {
		t.Fatal(err)
	}
	defer content.Close()
	text, err := io.ReadAll(content)
	if err != nil || int64(len(text)) != size {
		t.Fatalf("read %d of %d verified bytes: %v", len(text), size, err)
	}
	return string(text), true
}

func TestDamageIsDetected(t *testing.T) {
	for _, file := range samples() {
		twice := bytes.Repeat(file, 2)
		if got, _ := read(t, twice); got != table+table {
			t.Errorf("%.3q: got %q", file, got)
		}
		for i := range twice {
			if got, ok := read(t, twice[:i]); ok && i != len(file) {
				t.Errorf("%.3q: the first %d bytes yield %q", file, i, got)
			}
			corrupt := bytes.Clone(twice)
			corrupt[i] ^= 1
			if got, ok := read(t, corrupt); ok && got != table+table {
				t.Errorf("%.3q: a change of byte %d yields %q", file, i, got)
			}
		}
	}
}

// TestBombs has files that inflate to 4 GiB, or that declare a window of 256 MiB.
func TestBombs(t *testing.T) {
	bomb := func(compress func(string) []byte, unit string) []byte {
		return bytes.Repeat(compress(strings.Repeat(unit, 1<<20/len(unit))), 1<<12)
	}
	for i, c := range []struct {
		file []byte
		want string
	}{
		{bomb(gzipped, "a"), "inflates"},
		{bomb(gzipped, "\n"), "inflates"},
		{bomb(zstandard, "1,2\n"), "inflates"},
		{[]byte("\x28\xb5\x2f\xfd\x00\x90\x09\x00\x00a"), "window"},
		{[]byte("\x28\xb5\x2f\xfd\xa0\x00\x00\x00\x10\x09\x00\x00a"), "window"},
	} {
		var before, after runtime.MemStats
		file := bytes.NewReader(c.file)
		runtime.ReadMemStats(&before)
		_, err := Detect(c.file).Verify(t.Context(), file)
		runtime.ReadMemStats(&after)
		allocated, consumed := after.TotalAlloc-before.TotalAlloc, len(c.file)-file.Len()
		if !strings.Contains(fmt.Sprint(err), c.want) || allocated > 16<<20 || consumed > 1<<17 {
			t.Errorf("file %d: %v after %d bytes, with %d allocated", i, err, consumed, allocated)
		}
	}
}

func FuzzVerify(f *testing.F) {
	for _, file := range samples() {
		f.Add(file)
	}
	f.Fuzz(func(t *testing.T, file []byte) { read(t, file) })
}

// TestEveryByteCounts appends another member, or bytes that are none.
func TestEveryByteCounts(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		file := samples()[random.IntN(3)]
		members := 1 + random.IntN(3)
		file = bytes.Repeat(file, members)
		if got, _ := read(t, file); got != strings.Repeat(table, members) {
			t.Fatalf("%.3q: %d members yield %q", file, members, got)
		}

		extra := strings.Repeat([]string{"\x00", "\n", "3,62\n"}[random.IntN(3)], 1+random.IntN(20))
		_, err := Detect(file).Verify(t.Context(), bytes.NewReader(append(file, extra...)))
		if !strings.Contains(fmt.Sprint(err), "bytes after its end") {
			t.Fatalf("%.3q and %q: %v", file, extra, err)
		}
	}
}
