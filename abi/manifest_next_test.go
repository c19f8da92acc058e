//go:build next

package abi_test

import (
	"bytes"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
)

// TestNewFieldNeedsItsLevel: a manifest that uses a new field says from which level on clusters
// take it, and one that does not has the bytes that it had.
func TestNewFieldNeedsItsLevel(t *testing.T) {
	m := sampleManifest(t)
	old := canonical(t, m)
	if bytes.Contains(old, []byte("next")) {
		t.Errorf("an old manifest became %s", old)
	}
	m.Next = "new"
	read, err := abi.ParseManifest(canonical(t, m))
	if err != nil {
		t.Fatal(err)
	}
	if read.Next != "new" || read.Level() != 10 {
		t.Errorf("read %q, level %d", read.Next, read.Level())
	}
}
