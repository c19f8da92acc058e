package main

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	scorev1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/score/v1"
)

// A biopsy is the body of a call, with the probability that the example's model gives its row.
type biopsy struct {
	request   string
	malignant float64
}

// A modelVersion is the example's model with shift added to its log-odds.
type modelVersion struct {
	name, module string
	shift        float64
}

func (v *modelVersion) probability(b biopsy) float64 {
	odds := b.malignant / (1 - b.malignant) * math.Exp(v.shift)
	return odds / (1 + odds)
}

func (v *modelVersion) label(b biopsy) string {
	if v.probability(b) > 0.5 {
		return "malignant"
	}
	return "benign"
}

// A caller scores one row after another at a URL, without retries. It fails the test if a call
// fails, or if an answer is not that of an allowed version.
type caller struct {
	rollout *rollout
	url     string
	// stop waits for the running call. It may be called twice.
	stop func()
	// last is the newest answered call, and slowest the longest duration. Read them after stop.
	last    struct{ request, reply string }
	slowest time.Duration

	mu       sync.Mutex
	versions []*modelVersion
	counts   map[*modelVersion]int
}

func (r *rollout) startCaller(url string, v *modelVersion) *caller {
	c := &caller{
		rollout: r, url: url, versions: []*modelVersion{v}, counts: make(map[*modelVersion]int),
	}
	c.start()
	return c
}

func (c *caller) start() {
	var running sync.WaitGroup
	stopped := make(chan struct{})
	c.stop = sync.OnceFunc(func() {
		close(stopped)
		running.Wait()
	})
	t := c.rollout.t
	t.Cleanup(c.stop)

	running.Go(func() {
		for i := 0; ; i++ {
			select {
			case <-stopped:
				return
			case <-time.After(50 * time.Millisecond):
			}

			err := c.score(c.rollout.biopsies[i%len(c.rollout.biopsies)])
			if err != nil && t.Context().Err() == nil {
				t.Errorf("a call to %s failed: %v", c.url, err)
				return
			}
		}
	})
}

func (c *caller) post(key, body string) ([]byte, http.Header, error) {
	req, err := http.NewRequestWithContext(c.rollout.t.Context(), http.MethodPost,
		c.url+"/cerberus.score.v1.ScoreService/Score", strings.NewReader(body))
	if err != nil {
		return nil, nil, err
	}
	req.Header = http.Header{
		"Authorization": {"Bearer key"}, "Content-Type": {"application/json"}, "Idempotency-Key": {key},
	}

	resp, err := c.rollout.client.Do(req)
	if err != nil {
		return nil, nil, err
	}
	reply, err := io.ReadAll(resp.Body)
	return reply, resp.Header, errors.Join(err, resp.Body.Close())
}

// score checks the digest, the label and the probability of one answer.
func (c *caller) score(b biopsy) error {
	before, began := c.allowed(), time.Now()
	reply, _, err := c.post(rand.Text(), b.request)
	if err != nil {
		return err
	}

	var resp scorev1.ScoreResponse
	if err := protojson.Unmarshal(reply, &resp); err != nil || len(resp.GetResults()) != 1 {
		return fmt.Errorf("the reply is %s", reply)
	}
	got := resp.GetResults()[0]

	// The route may have changed during the call.
	allowed := slices.Concat(before, c.allowed())
	i := slices.IndexFunc(allowed, func(v *modelVersion) bool { return v.module == got.GetModule() })
	if i < 0 {
		return fmt.Errorf("no allowed version has answered: %s", reply)
	}

	// The example's probabilities have six decimals, whose error the shift enlarges.
	const rounding = 1e-5
	v := allowed[i]
	distance := math.Abs(got.GetScores()["malignant"] - v.probability(b))
	if got.GetLabel() != v.label(b) || distance > got.GetStatedErrors()["malignant"]+rounding {
		return fmt.Errorf("version %s gives %g, but the reply is %s", v.name, v.probability(b), reply)
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.counts[v]++
	c.slowest = max(c.slowest, time.Since(began))
	c.last.request, c.last.reply = b.request, string(reply)
	return nil
}

// answers reports whether one further call succeeds.
func (c *caller) answers() bool { return c.score(c.rollout.biopsies[0]) == nil }

func (c *caller) allow(versions []*modelVersion) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.versions = versions
}

func (c *caller) allowed() []*modelVersion {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.versions
}

func (c *caller) answersOf(v *modelVersion) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.counts[v]
}

func (c *caller) total() int { return c.answersOf(c.rollout.old) + c.answersOf(c.rollout.next) }

// awaitAnswers waits until each caller has scored every row once more.
func (r *rollout) awaitAnswers(callers ...*caller) {
	r.t.Helper()
	for _, c := range callers {
		enough := c.total() + len(r.biopsies) + 1
		r.await("answers from "+c.url, func() bool { return c.total() >= enough })
	}
}
