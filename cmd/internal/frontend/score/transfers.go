package score

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"net/http"
	"slices"
	"sync"

	"github.com/cerberus-host/cerberus/cmd/internal/frontend/loopback"
)

const (
	// buildsMax bounds the bundles that are being built, each of which takes several times its size.
	// One API key cannot have all of those places.
	buildsMax, buildsPerKeyMax = 3, 2
	// No bundle is begun while the finished responses that callers have yet to read take
	// unreadBytesMax, or those of its API key take unreadBytesPerKeyMax.
	unreadBytesMax, unreadBytesPerKeyMax = 512 << 20, 256 << 20
	// waitingPerKeyMax keeps the waiting calls of one API key from using up callsMax.
	waitingPerKeyMax = callsMax / 4
)

// transfers bounds the memory of the calls of GetProof.
type transfers struct {
	mu sync.Mutex
	// byKey has no entry for an idle key.
	byKey map[string]load
	// waiting has the calls without a place, the oldest first.
	waiting []*proofCall
}

func newTransfers() *transfers { return &transfers{byKey: make(map[string]load)} }

// A load counts the builds and unread bytes of one API key.
type load struct{ waiting, builds, unreadBytes int }

// A proofCall waits for a place. admitted is closed when it has one.
type proofCall struct {
	key      string
	admitted chan struct{}
}

// acquire waits for a place to build a bundle, which the caller must give back with change.
func (t *transfers) acquire(ctx context.Context, key string) error {
	c := &proofCall{key: key, admitted: make(chan struct{})}
	if !t.enqueue(c) {
		return exhaustedf("busy", "%d calls of this API key already wait for proofs; read those first",
			waitingPerKeyMax)
	}

	select {
	case <-c.admitted:
		return nil
	case <-ctx.Done():
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	i := slices.Index(t.waiting, c)
	if i < 0 { // It was admitted meanwhile.
		return nil
	}
	t.waiting = slices.Delete(t.waiting, i, i+1)
	t.add(key, load{waiting: -1})
	return errWaited(ctx, "other proofs to be built or read")
}

// enqueue lets a call wait, and reports false if its key has too many that do.
func (t *transfers) enqueue(c *proofCall) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.byKey[c.key].waiting >= waitingPerKeyMax {
		return false
	}

	t.waiting = append(t.waiting, c)
	t.add(c.key, load{waiting: 1})
	t.admit()
	return true
}

// change adds to the load of a key, and admits the calls that then fit.
func (t *transfers) change(key string, by load) {
	t.mu.Lock()
	defer t.mu.Unlock()

	t.add(key, by)
	t.admit()
}

// add adds to the load of a key. t.mu must be held.
func (t *transfers) add(key string, by load) {
	sum := t.byKey[key]
	sum.waiting += by.waiting
	sum.builds += by.builds
	sum.unreadBytes += by.unreadBytes

	t.byKey[key] = sum
	if sum == (load{}) {
		delete(t.byKey, key)
	}
}

// admit gives places to the waiting calls that fit. t.mu must be held.
func (t *transfers) admit() {
	t.waiting = slices.DeleteFunc(t.waiting, func(c *proofCall) bool {
		if !t.fits(c.key) {
			return false
		}

		t.add(c.key, load{waiting: -1, builds: 1})
		close(c.admitted)
		return true
	})
}

// fits reports whether a key may begin another bundle. t.mu must be held.
func (t *transfers) fits(key string) bool {
	if own := t.byKey[key]; own.builds >= buildsPerKeyMax || own.unreadBytes >= unreadBytesPerKeyMax {
		return false
	}

	var all load
	for _, l := range t.byKey {
		all.builds += l.builds
		// One key's last responses can exceed its limit, and must not shut out the others.
		all.unreadBytes += min(l.unreadBytes, unreadBytesPerKeyMax)
	}
	return all.builds < buildsMax && all.unreadBytes < unreadBytesMax
}

// limitProofs lets calls of GetProof wait for their turn. A call has its place only until its
// response is encoded, so that the speed of its caller concerns no other.
func (s *Server) limitProofs(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// A caller that sends slowly must not have a place either.
		body, err := io.ReadAll(io.LimitReader(r.Body, bodyBytesMax+1))
		r.Body = &replayedBody{ReadCloser: r.Body, head: bytes.NewReader(body), err: err}

		key := loopback.BearerToken(r)
		if err := s.transfers.acquire(r.Context(), key); err != nil {
			refuse(w, r, err)
			return
		}

		release := load{builds: -1}
		defer func() { s.transfers.change(key, release) }()

		response := &bufferedResponse{ResponseWriter: w}
		next.ServeHTTP(response, r)

		size := response.body.Len()
		s.transfers.change(key, load{builds: -1, unreadBytes: size})
		release = load{unreadBytes: -size}
		s.sendProof(r.Context(), w, response.body.Bytes())
	})
}

// sendProof writes a response, and logs if its caller does not take all of it.
func (s *Server) sendProof(ctx context.Context, w http.ResponseWriter, body []byte) {
	began := s.config.Now()
	sent, err := w.Write(body)
	err = cmp.Or(err, http.NewResponseController(w).Flush())
	if err != nil {
		s.config.Log.Warn("a proof was cut off, because its caller left or stopped reading",
			"id", idOf(ctx), "sent_bytes", sent, "bytes", len(body),
			"milliseconds", s.config.Now().Sub(began).Milliseconds())
	}
}

// A bufferedResponse keeps the body of a response in memory.
type bufferedResponse struct {
	http.ResponseWriter

	body bytes.Buffer
}

// Write implements [io.Writer].
func (w *bufferedResponse) Write(p []byte) (int, error) { return w.body.Write(p) }
