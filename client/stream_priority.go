package client

import (
	"math"
	goruntime "runtime"
	"time"
)

// priorityTime is how long a session expects further short streams after the start of one.
const priorityTime = time.Minute

// noteStream records the start of a stream with a number of rows. s may be nil.
func (s *Session) noteStream(rows int) {
	if s != nil && isShortStream(rows) && s.brain.Sealed() && s.exchange.Prepared() {
		s.lastShort.Store(new(s.brain.client.conn.Now()))
	}
}

// jobsMax returns the most jobs of a stream with a number of rows that may make calls at once. s
// may be nil.
//
// A full window keeps all cores of the client and its members busy, so that every step of a single
// row would wait for one. While a server has short streams, a long one therefore gets half of the
// client's cores. Jobs that are being decrypted do not count, or members could time the decryption.
func (s *Session) jobsMax(rows int) int {
	if s == nil || isShortStream(rows) {
		return math.MaxInt
	}

	last := s.lastShort.Load()
	if last == nil || s.brain.client.conn.Now().Sub(*last) >= priorityTime {
		return math.MaxInt
	}
	return max(1, goruntime.GOMAXPROCS(0)/2)
}

func isShortStream(rows int) bool { return rows > 0 && rows <= FailoverRowsMax }
