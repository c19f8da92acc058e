package transport

import (
	"net/http"
	"testing"
	"testing/synctest"
	"time"
)

// busy is a node that answers a probe after one delay, and other requests after another.
func busy(probe, request time.Duration) node {
	return func(r *http.Request) (int, error) {
		if r.URL.Path == getStatus {
			return slow(probe)(r)
		}
		return slow(request)(r)
	}
}

func TestWatchdog(t *testing.T) {
	farAway := busy(2*time.Second, time.Minute)
	for _, test := range []struct {
		name   string
		nodes  [3]node
		answer string
		// first is the time of a request, and second that of the next one to the same node.
		first, second time.Duration
	}{
		{"frozen", [3]node{frozen, says(200), says(200)}, "200 b", 3 * watchStep, 0},
		{"two frozen", [3]node{frozen, frozen, says(200)}, "200 c", 6 * watchStep, 0},
		{"long call", [3]node{busy(0, time.Minute), says(200), gone}, "200 a", time.Minute, time.Minute},
		{"slow link", [3]node{farAway, slow(time.Second), gone}, "200 a", time.Minute, time.Minute},
		{"last node", [3]node{slow(time.Minute), says(502), gone}, "200 a", time.Minute, time.Minute},
	} {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newTestFailover(t, &world{nodes: map[string]node{
					"a": test.nodes[0], "b": test.nodes[1], "c": test.nodes[2],
				}})
				f.watchdog = &watchdog{cluster: f.failover, now: time.Now}
				f.watchdog.enabled.Store(true)

				for _, want := range []time.Duration{test.first, test.second} {
					f.current.Store(0)
					began := time.Now()
					got := f.send(t.Context(), t, logged)
					if took := time.Since(began); got != test.answer || took != want {
						t.Errorf("got %q after %v, want %q after %v", got, took, test.answer, want)
					}
				}
			})
		})
	}
}
