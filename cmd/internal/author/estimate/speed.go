package estimate

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"strconv"
	"time"
)

// The reference machine is a Xeon of 2 GHz without SHA instructions. These are its times under
// load for hashing a byte, and for [roundTripJSON].
const (
	referenceHashNS = 5.3
	referenceJSON   = 2200 * time.Microsecond
)

// Speed relates a machine to the reference machine, on which the work of clients and members
// around a Plan was measured. The zero value is the reference machine.
type Speed struct {
	// hashNS is the time of SHA-256 for a byte. It differs more than other work between processors.
	hashNS float64
	// slowdown is the time of other work, divided by that on the reference machine.
	slowdown float64
}

// MeasureSpeed returns the speed of this machine while all its cores are busy. It takes about a
// tenth of a second.
func MeasureSpeed() (s Speed, err error) {
	const rounds, hashedBytes = 40, 1 << 17

	clock, data := threadClock(), make([]byte, hashedBytes)
	var hashing, other time.Duration
	err = underLoad(func() error {
		for range rounds {
			start := clock()
			sha256.Sum256(data)
			middle := clock()
			roundTripJSON()

			hashing += middle - start
			other += clock() - middle
		}
		return nil
	})

	s.hashNS = float64(hashing) / rounds / hashedBytes
	s.slowdown = float64(other) / rounds / float64(referenceJSON)
	return s, err
}

// Microseconds returns the time for hashing some bytes, and for other work that takes the reference
// machine some nanoseconds.
func (s Speed) Microseconds(hashed, referenceNS int64) int64 {
	hashNS, slowdown := cmp.Or(s.hashNS, referenceHashNS), cmp.Or(s.slowdown, 1)
	return int64(float64(hashNS*float64(hashed))+float64(slowdown*float64(referenceNS))) / 1000
}

// roundTripJSON resembles the work on rows, which is mostly parsing, maps and allocation.
func roundTripJSON() {
	const columns = 1000

	row := make(map[string]float64)
	for i := range columns {
		row[strconv.Itoa(i)] = float64(i) / 7
	}

	text, _ := json.Marshal(row) //nolint:errchkjson // The numbers are finite.
	_ = json.Unmarshal(text, new(map[string]float64))
}
