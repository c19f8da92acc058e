package webui

import (
	"compress/gzip"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// shellBytesMax is how much a browser loads before the first view, compressed.
const shellBytesMax = 20_000

func TestShellIsSmall(t *testing.T) {
	entries, err := fs.ReadDir(files, "files/shell")
	if err != nil {
		t.Fatal(err)
	}
	paths := []string{"/style.css"}
	for _, e := range entries {
		paths = append(paths, "/"+strings.TrimSuffix(e.Name(), "index.html"))
	}
	v, total := newVisitor(t), 0
	for _, path := range paths {
		bytes := compressed(t, v.file(path))
		t.Logf("%s: %d bytes", path, bytes)
		total += bytes
	}
	t.Logf("in all: %d bytes", total)
	if total > shellBytesMax {
		t.Errorf("the page and its files have %d bytes compressed, at most %d", total, shellBytesMax)
	}
}

// file returns a file that is the same for everybody.
func (v *visitor) file(path string) string {
	v.tb.Helper()
	answer := httptest.NewRecorder()
	request := httptest.NewRequest(http.MethodGet, "http://127.0.0.1:80"+path, nil)
	request.Host = "127.0.0.1:80"
	v.server.ServeHTTP(answer, request)
	if answer.Code != 200 {
		v.tb.Fatalf("GET %s: %d", path, answer.Code)
	}
	return answer.Body.String()
}

func compressed(tb testing.TB, text string) int {
	tb.Helper()
	var count counter
	w, err := gzip.NewWriterLevel(&count, gzip.BestCompression)
	if err != nil {
		tb.Fatal(err)
	}
	if _, err := io.WriteString(w, text); err != nil {
		tb.Fatal(err)
	}
	if err := w.Close(); err != nil {
		tb.Fatal(err)
	}
	return int(count)
}

// counter counts the bytes written to it.
type counter int

func (c *counter) Write(p []byte) (int, error) {
	*c += counter(len(p))
	return len(p), nil
}
