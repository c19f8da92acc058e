package client_test

import (
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
)

func TestArchiveSample(t *testing.T) {
	t.Parallel()
	hex, store := strings.Repeat("ab", 32), client.NewMemStore()
	sample := `{"module": "sha256:` + hex + `", "seal": "risk", "archived": "2027-01-04T12:00:00Z",
		"version": "2027-01", "module_bytes": 3, "model_bytes": 5, "format": 1,
		"customers": ["0x00000000000000000000000000000000000000b1"]}`
	if err := store.Write("seals/archive/"+hex+".json", []byte(sample)); err != nil {
		t.Fatal(err)
	}

	c := orPanic(client.New(client.Config{Node: "http://127.0.0.1:1", Store: store}))
	defer c.Close()

	want := publish.ArchivedVersion{
		Module: orPanic(abi.ParseDigest("sha256:" + hex)), Seal: "risk", Version: "2027-01",
		Archived: time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC), ModuleBytes: 3, ModelBytes: 5,
	}
	if got := orPanic(publish.New(c).ArchivedVersions()); len(got) != 1 || got[0] != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
