package port

import (
	"errors"
	"io"
	"log/slog"
	"net"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/host/identity"
)

var (
	// errCrowded is why a connection is refused when there are too many.
	errCrowded = errors.New("too many connections are open")
	// errUnserved is why a connection is dropped that nobody took in time.
	errUnserved = errors.New("this protocol is not being served")
	// errPlain is why a connection ends that speaks plain HTTP from another machine.
	errPlain = errors.New("plain HTTP from another machine")
)

// Refusals counts the connections that were refused since the start, by reason.
type Refusals struct {
	// Nodes came with a certificate that is not good, or wanted to take part in raft without
	// being members or with a program that is too old for the cluster.
	Nodes uint64
	// Plain spoke plain HTTP from another machine.
	Plain uint64
	// Crowded found too many others, or were not taken in time.
	Crowded uint64
	// Broken did not finish the handshake, for any other reason.
	Broken uint64
}

// refusalPause is the least time between two messages about refused nodes: whoever wants to
// fill a log has to be patient.
const refusalPause = time.Second

// refusals counts and reports.
type refusals struct {
	mu     sync.Mutex
	counts Refusals
	told   time.Time
	untold int
}

// add counts a refusal, and tells the log about those of nodes.
func (r *refusals) add(log *slog.Logger, now time.Time, c *conn, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case c.outdated:
		r.counts.Nodes++
		return // it comes again and again; package peer tells once which node it is
	case errors.Is(err, ErrStranger), errors.Is(err, identity.ErrCertificate):
		r.counts.Nodes++
	case errors.Is(err, errPlain):
		r.counts.Plain++
	case errors.Is(err, errCrowded), errors.Is(err, errUnserved):
		r.counts.Crowded++
	case errors.Is(err, io.EOF), errors.Is(err, net.ErrClosed):
		r.counts.Broken++
		return // a probe of a load balancer, or what had to give way
	default:
		r.counts.Broken++
	}
	if now.Sub(r.told).Abs() < refusalPause {
		r.untold++
		return
	}
	log.Info("rejected a connection", "from", c.RemoteAddr(), "error", err, "others", r.untold)
	r.told, r.untold = now, 0
}

// Refusals returns how many connections were refused.
func (p *Port) Refusals() Refusals {
	p.refusals.mu.Lock()
	defer p.refusals.mu.Unlock()
	return p.refusals.counts
}
