package client_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
)

// A faulty sandbox may have recorded the Programs that releases up to 0.8.0 have cached.
func TestPlansOfAnEarlierSandboxAreDerivedAgain(t *testing.T) {
	node := square(t)
	store := client.NewMemStore()
	u := newUserOf(t, node.URL, store)
	ask(t, u, "square", "text")

	names, err := store.List("cache/plans")
	if err != nil || len(names) == 0 {
		t.Fatal(names, err)
	}

	brain := u.open(t, "square")
	module := brain.Module()
	for _, args := range brain.Manifest().Combinations() {
		earlier := abi.LabelledDigest("cerberus client plan cache v1", module[:], []byte(args.String()))
		if name := fmt.Sprintf("cache/plans/%x.program", earlier[:]); slices.Contains(names, name) {
			t.Errorf("the client still uses %s", name)
		}
	}
}
