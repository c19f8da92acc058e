package webui

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
)

const (
	// pulseLife is how long the cluster's status is cached.
	pulseLife = 3 * time.Second
	// pulseWait is how long the bar waits for the node.
	pulseWait = 2 * time.Second
)

// pulse is the cluster's last known status.
type pulse struct {
	read time.Time
	// Trouble is why there is no use in asking now; nil if there is.
	Trouble *trouble
	// Units tells whether the cluster has units.
	Units bool
}

// heart reads the pulse, at most once every few seconds.
type heart struct {
	mu   sync.Mutex
	last pulse
	// anonymous reads the pulse for a member, under a random key.
	anonymous *client.Client
}

// pulse asks a node how the cluster is.
func (s *Server) pulse(ctx context.Context, lang string) pulse {
	s.heart.mu.Lock()
	defer s.heart.mu.Unlock()
	now := s.guard.now()
	if age := now.Sub(s.heart.last.read); age >= 0 && age < pulseLife {
		return s.heart.last
	}
	ctx, stop := context.WithTimeout(context.WithoutCancel(ctx), pulseWait)
	defer stop()
	p := pulse{read: now, Units: s.heart.last.Units}
	c := s.client
	if s.isMember(ctx) {
		c = s.heart.anonymous
	}
	_, err := c.Connect(ctx, false)
	if err == nil {
		network, failed := admin.New(c).Network(ctx)
		switch {
		case failed == nil:
			p.Units = network.GetBooks() != nil
		case errors.Is(failed, client.ErrUnreachable) || ctx.Err() != nil:
			err = failed // Connect may be cached. Any other error shows that the node answers.
		}
	}
	if err != nil {
		why := s.explain(lang, err)
		p.Trouble = &why
	}
	s.heart.last = p
	return p
}

// barView is the row of entries at the top.
type barView struct {
	Entries []barEntry
	Pulse   pulse
}

type barEntry struct{ Name, Text string }

func (s *Server) bar(v *visit) (part, error) {
	out := barView{Pulse: s.pulse(v.Context(), v.lang)}
	for _, e := range s.sections() {
		if e.there == nil || e.there(out.Pulse) {
			out.Entries = append(out.Entries, barEntry{e.name, s.words.text(v.lang, e.name+".entry")})
		}
	}
	return part{template: "bar", data: out}, nil
}
