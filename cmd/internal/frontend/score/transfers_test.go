package score

import (
	"bytes"
	"context"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// A pipeListener connects callers without buffers, so that time can be simulated.
type pipeListener struct {
	net.Listener

	conns chan net.Conn
}

func (l pipeListener) Accept() (net.Conn, error) {
	conn, ok := <-l.conns
	if !ok {
		return nil, net.ErrClosed
	}
	return conn, nil
}

func (l pipeListener) Close() error {
	close(l.conns)
	return nil
}

// A proofBench has a server's handlers around GetProof, which answers at once with some bytes.
type proofBench struct {
	*Server

	t         *testing.T
	transport http.Transport
	log       bytes.Buffer
}

func newProofBench(t *testing.T, responseBytes int) *proofBench {
	t.Helper()
	b := &proofBench{t: t, Server: &Server{transfers: newTransfers()}}
	b.config = Config{Now: time.Now, Log: slog.New(slog.NewTextHandler(&b.log, nil))}

	response := make([]byte, responseBytes)
	limited := b.limitProofs(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		must(w.Write(response))
	}))
	web := &http.Server{
		ReadTimeout: ioTimeout,
		Handler: withDeadline(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			limited.ServeHTTP(deadlineWriter{w, time.Now}, r)
		})),
	}

	l := pipeListener{conns: make(chan net.Conn)}
	go func() { _ = web.Serve(l) }()
	t.Cleanup(func() { must(0, web.Close()) })

	b.transport.DialContext = func(context.Context, string, string) (net.Conn, error) {
		near, far := net.Pipe()
		l.conns <- far
		return near, nil
	}
	return b
}

// get returns the status and the unread body of a call with a deadline of a second.
func (b *proofBench) get(key string) (int, io.Reader) {
	req := must(http.NewRequestWithContext(b.t.Context(), http.MethodPost, "http://bench"+proofPath,
		strings.NewReader("{}")))
	req.Header = http.Header{
		"Authorization": {key}, "Content-Type": {"application/json"}, "Connect-Timeout-Ms": {"1000"},
	}

	resp := must(b.transport.RoundTrip(req)) //nolint:bodyclose // The cleanup closes it.
	b.t.Cleanup(func() { _ = resp.Body.Close() })
	return resp.StatusCode, resp.Body
}

func (b *proofBench) wantStatus(key string, status int, after time.Duration) {
	b.t.Helper()
	began := time.Now()
	got, body := b.get(key)
	must(io.Copy(io.Discard, body))
	if got != status || time.Since(began) != after {
		b.t.Errorf("got %d after %v, want %d after %v", got, time.Since(began), status, after)
	}
}

func TestSlowReadersFinishAndHoldUpNoOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const responseBytes, bytesPerSecond = 12_500_000, 200_000
		b := newProofBench(t, responseBytes)

		var readers sync.WaitGroup
		for range buildsMax + 1 {
			_, body := b.get(alice)
			readers.Go(func() {
				total, err := int64(0), error(nil)
				for n := int64(0); err == nil; total += n {
					<-time.After(time.Second)
					n, err = io.CopyN(io.Discard, body, bytesPerSecond)
				}
				if total != responseBytes {
					t.Errorf("a slow reader got %d bytes: %v", total, err)
				}
			})
		}

		b.wantStatus(alice, http.StatusOK, 0)
		readers.Wait()
		synctest.Wait()
		if len(b.transfers.byKey) > 0 || b.log.Len() > 0 {
			t.Errorf("%v is still held, and the log has %q", b.transfers.byKey, &b.log)
		}
	})
}

func TestStalledReaderIsCutOffAndLogged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newProofBench(t, 1<<20)
		b.get(alice)
		synctest.Wait()
		got := b.transfers.byKey[strings.TrimPrefix(alice, "Bearer ")]
		if got != (load{unreadBytes: 1 << 20}) {
			t.Errorf("the reader holds %+v", got)
		}

		<-time.After(ioTimeout)
		synctest.Wait()
		if len(b.transfers.byKey) > 0 || !strings.Contains(b.log.String(), "a proof was cut off") {
			t.Errorf("%v is still held, and the log has %q", b.transfers.byKey, &b.log)
		}
	})
}

func TestOneKeyCannotHoldEveryPlace(t *testing.T) {
	for name, held := range map[string]load{
		"builds": {builds: buildsPerKeyMax}, "unread responses": {unreadBytes: unreadBytesMax},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b, key := newProofBench(t, 1), strings.TrimPrefix(alice, "Bearer ")
				b.transfers.change(key, held)
				b.wantStatus(alice, http.StatusGatewayTimeout, time.Second)

				for range waitingPerKeyMax {
					go func() { _ = b.transfers.acquire(t.Context(), key) }()
				}
				synctest.Wait()
				b.wantStatus(alice, http.StatusTooManyRequests, 0)
				b.wantStatus(bob, http.StatusOK, 0)
			})
		})
	}
}

func TestUnreadProofsAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newProofBench(t, 1)
		b.transfers.change("carol", load{unreadBytes: unreadBytesPerKeyMax})
		b.transfers.change("dave", load{unreadBytes: unreadBytesPerKeyMax})
		b.wantStatus(alice, http.StatusGatewayTimeout, time.Second)

		time.AfterFunc(time.Millisecond, func() { b.transfers.change("dave", load{unreadBytes: -1}) })
		b.wantStatus(alice, http.StatusOK, time.Millisecond)
	})
}
