package api

import (
	"context"
	"net"
	"net/http"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
)

const (
	// reserveShare is the fraction of its seats that a node with buyers adds as a reserve.
	reserveShare = 2
	// hostShare is the fraction of the reserve that the unverified requests of one host may take.
	hostShare = 4
)

// seats bounds the requests in flight. A request has its seat until its response is written, so a
// buyer with a backlog or a slow link can hold all of them.
//
// A request that finds no seat may therefore enter a reserve. It stays only if its buyer holds
// fewer seats than the reserve has left. That refuses the buyer who has filled the seats, and
// always leaves a part of the reserve to the next one. Only the signature tells the buyer, and it
// covers the body, so until then a request counts towards the host that sends it.
type seats struct {
	size, reserve int

	mu sync.Mutex
	// taken counts the requests that may stay, and unverified those that may yet be refused.
	taken, unverified int
	// buyers and hosts divide those requests. They have no zero counts.
	buyers map[abi.Address]int
	hosts  map[string]int
}

// A seat belongs to one request.
type seat struct {
	seats *seats
	// unverified is set while the request counts towards its host, and buyer once that is known.
	unverified bool
	host       string
	buyer      *abi.Address
}

type seatKey struct{}

// newSeats returns seats without a reserve.
func newSeats(size int) *seats {
	return &seats{size: size, buyers: make(map[abi.Address]int), hosts: make(map[string]int)}
}

// take returns a seat for a request from a host, or nil.
func (s *seats) take(host string) *seat {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.taken < s.size {
		s.taken++
		return &seat{seats: s}
	}
	if s.taken+s.unverified >= s.size+s.reserve || s.hosts[host] >= max(1, s.reserve/hostShare) {
		return nil
	}

	s.unverified++
	s.hosts[host]++
	return &seat{seats: s, unverified: true, host: host}
}

// assign names the buyer of a request, and reports whether the request may stay.
func (t *seat) assign(buyer abi.Address) bool {
	s := t.seats
	s.mu.Lock()
	defer s.mu.Unlock()

	if t.unverified {
		if s.taken >= s.size && s.buyers[buyer] >= s.size+s.reserve-s.taken {
			return false
		}

		t.unverified = false
		s.unverified--
		decrement(s.hosts, t.host)
		s.taken++
	}

	t.buyer = &buyer
	s.buyers[buyer]++
	return true
}

func (t *seat) leave() {
	s := t.seats
	s.mu.Lock()
	defer s.mu.Unlock()

	if t.unverified {
		s.unverified--
		decrement(s.hosts, t.host)
		return
	}

	s.taken--
	if t.buyer != nil {
		decrement(s.buyers, *t.buyer)
	}
}

func decrement[K comparable](counts map[K]int, key K) {
	counts[key]--
	if counts[key] == 0 {
		delete(counts, key)
	}
}

// seat serves a request if it gets one of the seats, and refuses it otherwise.
func (cfg Config) seat(s *seats, next http.Handler, w http.ResponseWriter, r *http.Request) {
	host, _, _ := net.SplitHostPort(r.RemoteAddr) // Addresses without a host count as one.
	t := s.take(host)
	if t == nil {
		cfg.refuseBusy(s, w, r)
		return
	}
	defer t.leave()

	if s.reserve > 0 {
		r = r.WithContext(context.WithValue(r.Context(), seatKey{}, t))
	}
	next.ServeHTTP(w, r)
}

// assignSeats passes the buyer of each authenticated request to its seat.
func (cfg Config) assignSeats(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		t, ok := r.Context().Value(seatKey{}).(*seat)
		if ok && !t.assign(cfg.BuyerOf(CallerFrom(r.Context()).Address)) {
			cfg.refuseBusy(t.seats, w, r)
			return
		}
		next.ServeHTTP(w, r)
	})
}

func (cfg Config) refuseBusy(s *seats, w http.ResponseWriter, r *http.Request) {
	if err := WriteError(w, r, Refuse(Busy, "", "%d requests are in flight", s.size)); err != nil {
		cfg.Log.DebugContext(r.Context(), "writing the response failed", "error", err)
	}
}
