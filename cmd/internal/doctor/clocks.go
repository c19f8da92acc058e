package doctor

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/cmd/internal/cluster"
)

// clockMax is how far clocks may be apart. Signatures are valid for a few minutes.
const clockMax = time.Minute

// checkClocks names the clocks that are far from the median of all, this machine's included. It
// also returns how far the median is ahead of this machine's clock.
func checkClocks(reports []nodeReport) (time.Duration, error) {
	if len(reports) == 1 && reports[0].offset.Round(time.Second).Abs() > clockMax {
		// Two clocks have no majority, so neither is blamed.
		r := reports[0]
		return r.offset, fmt.Errorf("the clock of %s is %s this machine's; set both by NTP, "+
			"for example with `timedatectl set-ntp true`", r.name, cluster.OffsetText(r.offset))
	}

	clocks := append([]nodeReport{{name: "this machine"}}, reports...)
	slices.SortStableFunc(clocks, func(a, b nodeReport) int { return cmp.Compare(a.offset, b.offset) })
	// Of two middle clocks, the one closer to this machine's counts.
	median := clocks[len(clocks)/2].offset
	other := clocks[(len(clocks)-1)/2].offset
	if other.Abs() < median.Abs() {
		median = other
	}

	var wrong []string
	for _, c := range clocks {
		if apart := (c.offset - median).Round(time.Second); apart.Abs() > clockMax {
			wrong = append(wrong, "the clock of "+c.name+" is "+cluster.OffsetText(apart)+" the others")
		}
	}

	return median, problems(wrong, "signed requests and deadlines need the right time: set it "+
		"by NTP, for example with `timedatectl set-ntp true`")
}

// checkLogTime fails if log time is in the future. It may be far behind in an idle cluster.
func checkLogTime(log, now time.Time) error {
	ahead := log.Sub(now)
	if ahead <= clockMax {
		return nil
	}
	return fmt.Errorf("log time is %s the clocks, so requests expire early or at once: correct the "+
		"nodes' clocks, then run `cerberus cluster set-time`", cluster.OffsetText(ahead))
}
