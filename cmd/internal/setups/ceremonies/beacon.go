package ceremonies

import (
	"fmt"
	"time"

	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/proofs/ceremony"
)

// DefaultBeacon describes the League of Entropy's first drand chain, for a ceremony's rules.
const DefaultBeacon = "randomness of the first round at or after the deadline, on the drand chain " +
	"8990e7a9aaed2ffed73dbd7092123d6f289930540d7651336225dc172e51b2ce"

// Round 1 of that chain appeared at the Unix time drandGenesis, and another one follows every
// drandPeriod seconds.
const (
	drandGenesis = 1595431050
	drandPeriod  = 30
)

// drandRound returns the first round that is published at or after a time.
func drandRound(t time.Time) int64 { return (t.Unix()-drandGenesis+drandPeriod-1)/drandPeriod + 1 }

// beaconSource says where to look up the value that ends the current phase.
func beaconSource(r *ceremony.Report) string {
	if r.Rules.Beacon != DefaultBeacon {
		return "the value of the beacon: " + display.Plain(r.Rules.Beacon)
	}
	return fmt.Sprintf(`"randomness" from https://api.drand.sh/public/%d`, drandRound(r.Deadline()))
}
