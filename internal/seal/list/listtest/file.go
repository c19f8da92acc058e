package listtest

import (
	"bytes"
	"testing"

	"github.com/cerberus-host/cerberus/internal/seal/list"
)

// File is [Build] for a caller that publishes the list: it returns the bytes of file and key.
func File(tb testing.TB, o list.Options, entries ...list.Entry) (*bytes.Reader, []byte) {
	tb.Helper()
	f, key := Build(tb, o, entries...)
	data := []byte(f.Header.Text() + "\n")
	for i := range f.Header.Blobs() {
		blob, err := f.Blob(i)
		if err != nil {
			tb.Fatal(err)
		}
		data = append(data, blob...)
	}
	return bytes.NewReader(data), key.Bytes()
}
