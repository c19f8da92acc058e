package main

import (
	"bufio"
	"bytes"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// seedsTested is what takes some seconds, or minutes.
func seedsTested() int { return slowtest.Or(5, 200) }

const (
	// bugSeedsMax is within how many seeds a planted bug has to show. Most show in the first few.
	bugSeedsMax = 100
	// length is the virtual time with faults in one run.
	length = 20 * time.Second
)

// play runs a seed in this process, and returns the end of its story. Its time is virtual, too, but
// its goroutines take turns by chance: a seed repeats itself only as a guest of test/simulate.
func play(t *testing.T, seed uint64, planted bug) (r Report, end string) {
	t.Helper()
	var out bytes.Buffer
	over := false
	defer func() {
		// The library for raft can leave a goroutine behind, which the end of a process would end.
		if left := recover(); left != nil && !over {
			panic(left)
		}
	}()
	synctest.Test(t, func(*testing.T) {
		s := &story{out: bufio.NewWriter(&out), began: time.Now()}
		r = newRun(plan{seed: seed, length: length, bug: planted}, s).do()
		_ = s.end() // a buffer takes all
		end, over = string(out.Bytes()[max(0, out.Len()-4096):]), true
	})
	return r, end
}

// TestClustersSurvive plays clusters through faults: nothing acknowledged is lost, nothing takes
// effect twice, and every cluster comes to rest.
func TestClustersSurvive(t *testing.T) {
	slowtest.Heavy(t)
	for seed := range uint64(seedsTested()) {
		if r, end := play(t, seed, ""); r.Failure != "" {
			t.Errorf("seed %d: %s\n%s", seed, r.Failure, end)
		}
	}
}

// TestPlantedBugsAreFound: a simulation that finds nothing proves something only if it would.
func TestPlantedBugsAreFound(t *testing.T) {
	slowtest.Only(t)
	// Few seeds show some of the bugs, so each search begins at one that does.
	first := map[bug]uint64{bugNoFence: 12, bugWallClock: 27, bugNoSurvey: 3, bugNoExcuse: 10}
	for _, planted := range []bug{
		bugNoFsync, bugNoFence, bugNoDedupe, bugWallClock, bugNoSurvey, bugNoExcuse,
	} {
		seed := first[planted]
		for ; seed < bugSeedsMax; seed++ {
			if r, _ := play(t, seed, planted); r.Failure != "" {
				t.Logf("%s: seed %d: %s", planted, seed, r.Failure)
				break
			}
		}
		if seed == bugSeedsMax {
			t.Errorf("%s was not found with %d seeds", planted, seed)
		}
	}
}
