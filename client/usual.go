package client

import "time"

// Usual holds the median latencies of recent questions to a Brain, as measured by the node; 0 means
// unknown. They exclude the client's own work.
type Usual struct {
	// Result is the time from submission to the result, and Proof from the result to the proof.
	Result, Proof time.Duration
}

// Usual returns the Brain's recent latencies as of the time it was opened.
func (b *Brain) Usual() Usual { return b.usual }

// usualMaxMS caps a reported latency at a week, since the node is untrusted.
const usualMaxMS = 7 * 24 * 60 * 60 * 1000

func usualOf(found *found) Usual {
	duration := func(ms int64) time.Duration {
		return time.Duration(min(max(ms, 0), usualMaxMS)) * time.Millisecond
	}
	return Usual{duration(found.GetUsual().GetResultMs()), duration(found.GetUsual().GetProofMs())}
}
