package ceremonies

import (
	"testing"
	"time"
)

// TestDrandRound: the round is never one that contributors could have seen before the deadline.
func TestDrandRound(t *testing.T) {
	genesis := time.Date(2020, 7, 22, 15, 17, 30, 0, time.UTC)
	for seconds, want := range map[int]int64{0: 1, 1: 2, 30: 2, 31: 3, 86400: 2881} {
		if got := drandRound(genesis.Add(time.Duration(seconds) * time.Second)); got != want {
			t.Errorf("%d s after the first round: round %d, want %d", seconds, got, want)
		}
	}
}
