package host_test

import (
	"bytes"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/language/encoder/encodertest"
	"github.com/cerberus-host/cerberus/internal/level"
	"github.com/cerberus-host/cerberus/library"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// TestLibraryWithEncoder checks that format 2 needs its level, and that the encoder is among the
// parts that the cluster keeps for a library and serves to its readers.
func TestLibraryWithEncoder(t *testing.T) {
	module, model := encodertest.Build(t, 1)
	passages := []library.Passage{{Title: "Leaflet", Source: "a.txt", Text: "Shake before use."}}
	c, err := library.Build(t.Context(), passages, library.Options{
		Name: "leaflets", Encoder: &library.Encoder{Module: module, Model: model},
	})
	if err != nil {
		t.Fatal(err)
	}
	n := hosttest.Start(t, time.Now, func(o *host.Options) {
		o.LevelsBehind = state.Level - (level.LibraryEncoders - 1)
	}).Restart(current)
	request := upload(t, n.Admin, c)
	_, err = n.Admin.Libraries.PublishLibrary(t.Context(), request)
	want(t, "an encoder below its level", err, api.Unsupported, "")

	if _, err := raise(t.Context(), n.Admin, 0); err != nil {
		t.Fatal(err)
	}
	published, err := n.Admin.Libraries.PublishLibrary(t.Context(), request)
	if err != nil {
		t.Fatal(err)
	}
	size := int64(len(c.Header.Text()))
	for _, b := range c.Header.Blobs() {
		size += b.Bytes
	}
	if got := published.GetLibrary().GetBytes(); got != size || got < int64(len(module)+len(model)) {
		t.Errorf("the log keeps %d bytes for the library, want %d", got, size)
	}
	if !bytes.Equal(n.Stranger().Download(c.Header.Model.Digest[:]), model) {
		t.Error("a reader gets other weights")
	}
}
