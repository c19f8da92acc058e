package main

import (
	"context"
	"io"
	"sync"
	"testing"

	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// bugSeedsMax is the number of seeds within which a planted bug must be found.
const bugSeedsMax = 200

// shared returns the compiled guest, which every test needs and none changes.
var shared = sync.OnceValues(func() (*engine, error) {
	return newEngine(context.Background(), "../..")
})

// guest skips the quick tests: to build and compile the guest takes a minute of a processor. They
// have the tests of package guest, which plays the same clusters.
func guest(t *testing.T) *engine {
	t.Helper()
	slowtest.Only(t)
	e, err := shared()
	if err != nil {
		t.Fatal(err)
	}
	return e
}

// TestSeedsRepeat asserts that a seed gives the same story, to the byte, and another seed
// another one.
func TestSeedsRepeat(t *testing.T) {
	e := guest(t)
	var digests [5][32]byte
	for i, seed := range []uint64{7, 7, 8, 6, 6} { // 6 has pools
		r, err := e.run(t.Context(), seed, 5, "", io.Discard)
		if err != nil {
			t.Fatal(err)
		}
		digests[i] = r.Digest
	}
	if digests[0] != digests[1] || digests[0] == digests[2] || digests[3] != digests[4] {
		t.Errorf("%x", digests)
	}
}

// TestPlantedBugsAreFound: a simulation that finds nothing proves something only if it would. The
// seeds begin with the first that found the bug, which saves time.
func TestPlantedBugsAreFound(t *testing.T) {
	e := guest(t)
	for bug, first := range map[string]uint64{
		"no-fsync": 1, "no-fence": 3, "no-dedupe": 1, "wall-clock": 1, "no-survey": 1,
		"no-excuse": 2,
	} {
		found := false
		for seed := first; seed < first+bugSeedsMax && !found; seed++ {
			r, err := e.run(t.Context(), seed, secondsDefault, bug, nil)
			if err != nil {
				t.Fatal(err)
			}
			if found = r.Failure != ""; found {
				t.Logf("%s: seed %d: %s", bug, seed, r.Failure)
			}
		}
		if !found {
			t.Errorf("%s was not found with %d seeds", bug, bugSeedsMax)
		}
	}
}
