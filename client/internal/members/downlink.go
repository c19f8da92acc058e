package members

import "sync/atomic"

// downlinkBytesMin exceeds the responses without an answer that a member sends within a timeout.
const downlinkBytesMin = 64 << 10

// A Downlink observes the bytes that all calls receive from one member.
//
// Answers of megabytes can fill a link's buffers for seconds, and a short response then waits
// behind them. If that silence counted as a failure, a busy member's calls would be paid for again
// at the other members, whose links would fill in turn.
type Downlink struct {
	received *atomic.Int64
	seen     int64
}

func (p *peer) downlink() Downlink { return Downlink{&p.received, p.received.Load()} }

// Downlink returns a new observer of the attempt's member.
func (a *Attempt) Downlink() Downlink { return a.peer.downlink() }

// Add records received bytes. It may be called concurrently.
func (d *Downlink) Add(bytes int) { d.received.Add(int64(bytes)) }

// Advanced reports whether a part of some answer has arrived since it last did.
func (d *Downlink) Advanced() bool {
	received := d.received.Load()
	if received-d.seen < downlinkBytesMin {
		return false
	}

	d.seen = received
	return true
}
