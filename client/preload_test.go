package client

import (
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/connection"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
)

func TestPreloadServesOnlyThePinnedModule(t *testing.T) {
	c, err := New(Config{})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()

	module := blindtest.New(t).Module
	manifest, err := abi.ModuleManifest(module)
	if err != nil {
		t.Fatal(err)
	}

	pinned, other := abi.SumDigest(module), abi.Digest{1}
	err = connection.WriteIndented(c.conn.Store, connection.LockFile, &Lock{
		Clusters: map[string]string{c.conn.Addresses[0]: "cluster"},
		Brains:   map[string]abi.Digest{"cluster/risk": pinned, "cluster/corrupt": other},
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, d := range []abi.Digest{pinned, other} {
		if err := c.conn.Store.Write(connection.CacheName(d), module); err != nil {
			t.Fatal(err)
		}
	}

	for _, test := range []struct {
		what, name string
		pin        *abi.Digest
		current    abi.Digest
		want       bool
	}{
		{"the pinned module", "risk", nil, pinned, true},
		{"a module that the reference names", "new", &pinned, pinned, true},
		{"a first use", "new", nil, pinned, false},
		{"a new version", "risk", nil, other, false},
		{"a cached file with another digest", "corrupt", nil, other, false},
	} {
		b := &Brain{client: c, module: test.current, manifest: manifest}
		ahead := c.startPreload(t.Context(), test.name, test.pin)
		got := ahead.giveTo(b)
		ahead.stop()

		if got != test.want || (b.sandbox != nil) != test.want {
			t.Errorf("%s: preloaded is %t, want %t", test.what, got, test.want)
		}
		if got && (b.form == nil || b.form == ahead.brain.form) {
			t.Errorf("%s: the Brain has no form of its own for its requests", test.what)
		}
	}
}
