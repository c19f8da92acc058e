package api

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// A stalledPeer sends requests, and reads no response until it is told to.
type stalledPeer struct {
	handler http.Handler
	// account signs the requests. Those below 'a' have no quota, and 0 never completes its body.
	account byte
	host    string

	resume chan struct{}
}

type stalledWriter struct {
	*httptest.ResponseRecorder

	resume <-chan struct{}
}

func (w stalledWriter) Write(p []byte) (int, error) {
	if w.Code != http.StatusTooManyRequests {
		<-w.resume
	}
	return len(p), nil
}

type peerKey struct{}

// newSeatedHandler returns a handler with 16 seats. It has no backends, so its responses are
// errors.
func newSeatedHandler(t *testing.T, hasBuyers bool) http.Handler {
	t.Helper()
	peerOf := func(ctx context.Context) *stalledPeer { return ctx.Value(peerKey{}).(*stalledPeer) }
	cfg := Config{
		RequestsMax: 16,
		Authenticate: func(next http.Handler) http.Handler {
			return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if p := peerOf(r.Context()); p.account == 0 {
					<-p.resume
					return
				}
				next.ServeHTTP(w, r)
			})
		},
		Caller: func(ctx context.Context) Caller {
			return Caller{Address: abi.Address{peerOf(ctx).account}}
		},
	}
	if hasBuyers {
		cfg.BuyerOf = func(account abi.Address) abi.Address {
			if account[0] < 'a' {
				return abi.Address{}
			}
			return account
		}
	}

	handler, err := New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	return handler
}

func newStalledPeer(t *testing.T, handler http.Handler, account byte, host string) *stalledPeer {
	t.Helper()
	p := &stalledPeer{handler: handler, account: account, host: host, resume: make(chan struct{})}
	t.Cleanup(func() { close(p.resume) })
	return p
}

// fill sends requests until one is refused, and checks how many have got a seat.
func (p *stalledPeer) fill(t *testing.T, want int) {
	t.Helper()
	ctx := context.WithValue(t.Context(), peerKey{}, p)

	for seated := 0; seated <= want; seated++ {
		r := httptest.NewRequestWithContext(ctx, http.MethodPost,
			cerberusv1connect.BlobServiceReadBlobProcedure, strings.NewReader(""))
		r.Header.Set("Content-Type", "application/proto")
		r.RemoteAddr = p.host + ":1"

		w := stalledWriter{httptest.NewRecorder(), p.resume}
		go p.handler.ServeHTTP(w, r)
		synctest.Wait()

		if refused := w.Code == http.StatusTooManyRequests; refused != (seated == want) {
			t.Fatalf("account %q has %d of %d seats, and gets status %d", p.account, seated, want, w.Code)
		}
	}
}

// read ends some requests.
func (p *stalledPeer) read(count int) {
	for range count {
		p.resume <- struct{}{}
	}
	synctest.Wait()
}

func TestSlowReaderLeavesSeatsToOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		handler := newSeatedHandler(t, true)
		peer := func(account byte) *stalledPeer { return newStalledPeer(t, handler, account, "proxy") }

		first, second, third := peer('a'), peer('b'), peer('c')
		first.fill(t, 16)
		second.fill(t, 4)
		third.fill(t, 2)

		// The seats that the first buyer frees go to the others, until they hold as many.
		first.read(6)
		first.fill(t, 0)
		second.fill(t, 2)

		second.read(6)
		third.read(2)
		first.fill(t, 6)
	})
}

func TestAccountsWithoutQuotaShareTheirSeats(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		handler := newSeatedHandler(t, true)
		newStalledPeer(t, handler, '1', "one").fill(t, 16)
		newStalledPeer(t, handler, '2', "two").fill(t, 0)
		newStalledPeer(t, handler, 'a', "one").fill(t, 4)
	})
}

func TestSlowSenderLeavesSeatsToOtherHosts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		handler := newSeatedHandler(t, true)
		newStalledPeer(t, handler, 0, "one").fill(t, 16+2)
		newStalledPeer(t, handler, 'a', "two").fill(t, 4)

		// Unverified requests stay within the reserve, too.
		newStalledPeer(t, handler, 0, "three").fill(t, 2)
		newStalledPeer(t, handler, 0, "four").fill(t, 0)
	})
}

func TestNodeWithoutBuyersHasNoReserve(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		handler := newSeatedHandler(t, false)
		newStalledPeer(t, handler, 'a', "one").fill(t, 16)
		newStalledPeer(t, handler, 'b', "two").fill(t, 0)
	})
}
