package members

import (
	"context"
	"errors"
	"fmt"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/retry"
	"github.com/cerberus-host/cerberus/client/internal/transport"
	ctxtime "github.com/cerberus-host/cerberus/internal/retry"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const (
	// offerLifetime is how long after its last response a member is paid without a probe.
	offerLifetime = 2 * time.Second
	// probeInterval is the pause between the probes of an absent member, and the age up to which an
	// offer counts as new.
	probeInterval = 250 * time.Millisecond
	// redialInterval is how often a failing member is looked for at other addresses.
	redialInterval = 5 * time.Second
)

// presence is the part of a [peer] that probes maintain. A probe is a call of GetQuota.
type presence struct {
	conn   *transport.MemberConn
	dialed time.Time

	// offer, if not nil, is valid for the record with a digest. heard is the time of the last probe or
	// call that succeeded.
	offer  *cerberusv1.GetQuotaResponse
	record abi.Digest
	heard  time.Time
	// refuses means that the last probe was refused.
	refuses bool

	// absence, if not nil, excludes the member until it responds to a probe.
	absence error
	// changed is the time at which it last left or returned.
	changed time.Time
	// awaited is set while [Roster.awaitReturn] runs, and needed is the time of the last use.
	awaited bool
	needed  time.Time

	// latest is the last probe that was started.
	latest *probe
}

type probe struct {
	call    *cerberusv1.SealCall
	started time.Time
	// downlink is that of the member when the probe started.
	downlink Downlink
	// done is closed when ended and err are set.
	done  chan struct{}
	ended bool
	err   error
}

// reach sets the connection, the offer and the quota of m. It probes the member unless that has
// responded within maxAge, or is known to be absent.
func (r *Roster) reach(
	ctx context.Context, m *Member, call *cerberusv1.SealCall, maxAge time.Duration,
) error {
	r.mu.Lock()
	defer r.mu.Unlock()

	p := r.peer(m.Address)
	if p.absence != nil {
		return p.absence
	}

	if p.record != abi.Digest(call.GetSealDigest()) || r.env.Now().Sub(p.heard) >= maxAge {
		running := r.startProbe(p, call)
		r.mu.Unlock()
		err := r.awaitProbe(ctx, p, running)
		r.mu.Lock()
		if err != nil {
			return err
		}
	}

	m.Conn = p.conn
	m.Offer = p.offer
	m.Left = p.left
	return nil
}

// awaitProbe returns the error of a probe. If the member stays silent, it is marked absent, while
// the probe continues.
func (r *Roster) awaitProbe(ctx context.Context, p *peer, running *probe) error {
	timer := time.NewTimer(running.started.Add(retry.SilenceTimeout).Sub(r.env.Now()))
	defer timer.Stop()

	downlink := running.downlink
	for waiting := true; waiting; {
		select {
		case <-running.done:
			waiting = false
		case <-timer.C:
			waiting = downlink.Advanced()
			timer.Reset(retry.SilenceTimeout)
		case <-ctx.Done():
			return ctx.Err()
		}
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	if running.ended {
		return running.err
	}

	state := fmt.Sprintf("has not responded for %v", retry.SilenceTimeout)
	r.markAbsent(p, Unavailable(p.address, state))
	return p.absence
}

// Unavailable returns the error for a member that cannot take a call for now. state completes a
// sentence about it.
func Unavailable(member abi.Address, state string) error {
	return base.NewRPCError(base.ErrUnreachable, nil, base.RPCError{
		Doing: "ask member " + member.String(), Code: connect.CodeUnavailable,
		Reason: base.MemberAbsent, Message: "the member " + state,
		Fix: "If that persists, tell the author.",
	})
}

// startProbe joins or starts the probe for a record. r.mu must be held.
func (r *Roster) startProbe(p *peer, call *cerberusv1.SealCall) *probe {
	if old := p.latest; old != nil && !old.ended && proto.Equal(old.call, call) {
		return old
	}

	now := r.env.Now()
	running := &probe{
		call: proto.CloneOf(call), started: now, downlink: p.downlink(), done: make(chan struct{}),
	}
	p.latest = running

	conn, finished := p.conn, p.finished
	redial := conn == nil || (p.absence != nil || p.refuses) && now.Sub(p.dialed) >= redialInterval

	r.probing.Go(func() {
		var offer *cerberusv1.GetQuotaResponse
		var err error
		if redial {
			conn, err = r.redial(p)
		}
		if err == nil {
			offer, err = r.getOffer(conn, running.call)
		}

		r.mu.Lock()
		defer r.mu.Unlock()
		running.ended = true
		running.err = err
		close(running.done)

		r.noteProbe(p, err)
		if err == nil {
			p.setOffer(offer, finished)
			p.record = abi.Digest(running.call.GetSealDigest())
			p.heard = r.env.Now()
		}
	})
	return running
}

// redial looks for a member, and returns its connection. If it is not found, it keeps any old one.
func (r *Roster) redial(p *peer) (*transport.MemberConn, error) {
	ctx, cancel := context.WithTimeout(r.open, 2*transport.ShortCallTimeout)
	defer cancel()
	conn, err := r.dial(ctx, p.address)
	if err != nil && ctx.Err() != nil {
		err = Unavailable(p.address, "could not be found in time")
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	p.dialed = r.env.Now()

	switch {
	case err != nil && p.conn == nil:
		return nil, err
	case err != nil:
	case p.conn != nil && p.conn.URL == conn.URL:
		conn.Close()
	default:
		p.conn = conn
		r.conns = append(r.conns, conn)
	}
	return p.conn, nil
}

func (r *Roster) getOffer(
	conn *transport.MemberConn, call *cerberusv1.SealCall,
) (*cerberusv1.GetQuotaResponse, error) {
	ctx, cancel := context.WithTimeout(r.open, transport.ShortCallTimeout)
	defer cancel()

	req := &cerberusv1.GetQuotaRequest{Call: call}
	offer, err := conn.Calls.GetQuota(transport.WithMonitor(ctx, func(int) {}), req)
	doing := fmt.Sprintf("ask %s at member %s", call.GetName(), abi.Address(call.GetMember()))
	return offer, transport.MemberError(doing, err)
}

// noteProbe records whether a member has responded to a probe. r.mu must be held.
func (r *Roster) noteProbe(p *peer, err error) {
	if errors.Is(err, base.ErrUnreachable) {
		r.markAbsent(p, err)
		return
	}

	if p.absence != nil {
		p.changed = r.env.Now()
	}
	p.absence = nil
	p.heard = time.Time{}
	p.refuses = err != nil && !base.RefusedFor(err, base.SealReplaced)
}

// setOffer takes the response to a probe, at whose start some questions had finished. The member
// may or may not have counted the later ones, so its figures only bound the client's own count.
func (p *peer) setOffer(offer *cerberusv1.GetQuotaResponse, finished [Uses]uint64) {
	p.offer = offer
	for use, most := range quotaOf(offer) {
		least := most - min(most, p.taken[use]-finished[use])
		p.left[use] = min(max(p.left[use], least), most)
	}
}

// MarkAbsent excludes a member that has been reached before, until it responds to a probe.
func (r *Roster) MarkAbsent(member abi.Address, cause error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.markAbsent(r.peer(member), cause)
}

// markAbsent also replaces the member's sessions, which a restart would end. r.mu must be held.
func (r *Roster) markAbsent(p *peer, cause error) {
	if p.absence == nil {
		p.changed = r.env.Now()
	}
	p.absence = cause
	p.heard = time.Time{}

	for _, tab := range p.tabs {
		tab.Retire()
	}
	if !p.awaited {
		p.awaited = true
		r.probing.Go(func() { r.awaitReturn(p) })
	}
}

// awaitReturn probes an absent member until it responds, or no call has needed it for a while.
func (r *Roster) awaitReturn(p *peer) {
	for ctxtime.Sleep(r.open, probeInterval) == nil {
		r.mu.Lock()
		if p.absence == nil || r.env.Now().Sub(p.needed) > retry.AvoidTime {
			p.absence = nil
			p.awaited = false
			r.mu.Unlock()
			return
		}

		r.startProbe(p, p.latest.call)
		r.mu.Unlock()
	}
}
