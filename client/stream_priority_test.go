package client

import (
	"math"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/client/internal/exchange"
)

func TestLongStreamsYieldToShortOnes(t *testing.T) {
	var now time.Time
	c := pinner()
	c.conn.Now = func() time.Time { return now }
	s := &Session{
		brain: &Brain{client: c, sealed: new(sealedBrain)}, exchange: exchange.NewSession(c.conn.Now),
	}
	s.exchange.MarkPrepared()

	for i, step := range []struct {
		pause  time.Duration
		rows   int
		yields bool
	}{{0, 257, false}, {0, 256, false}, {time.Second, 257, true}, {priorityTime, 257, false}} {
		now = now.Add(step.pause)
		s.noteStream(step.rows)
		if jobs := s.jobsMax(step.rows); (jobs < math.MaxInt) != step.yields {
			t.Errorf("stream %d may have %d jobs", i, jobs)
		}
	}
}
