package peer

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"strconv"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/port"
	"github.com/cerberus-host/cerberus/raftstore"
)

// levelHeader says with each request which level of a cluster the caller's program knows. Programs
// from before there were levels do not send it.
const levelHeader = "Cerberus-Level"

// tellLevel puts the level that this node's program knows into a request.
func tellLevel(r *http.Request, l *port.Levels) {
	if known := l.Known(); known > 0 {
		r.Header.Set(levelHeader, strconv.FormatUint(uint64(known), 10))
	}
}

// toldLevel returns the level that the caller's program knows.
func toldLevel(r *http.Request) uint32 {
	level, err := strconv.ParseUint(r.Header.Get(levelHeader), 10, 32)
	if err != nil {
		return 0
	}
	return uint32(level)
}

// currency refuses the requests of programs that are too old for the cluster: what they have to say
// follows from a state that is not the cluster's any more.
type currency struct {
	levels *port.Levels
	log    *slog.Logger
	// told are the nodes that the log names already.
	told sync.Map
}

// check returns what a member gets whose program is too old, and nil for another one. It does not
// say [ErrRefused]: a node would take that for the end of its membership.
func (c *currency) check(ctx context.Context, from abi.Address, level uint32) error {
	if level >= c.levels.Needed() {
		c.told.Delete(from)
		return nil
	}

	why := c.levels.Shortfall(from, level)
	if _, told := c.told.LoadOrStore(from, true); !told {
		c.log.WarnContext(ctx, "a member's binary is too old for the cluster, so its requests are "+
			"rejected", "node", from, "knows_level", level, "error", why)
	}
	return errors.Join(fmt.Errorf("%w: %s", raftstore.ErrUnavailable, why), port.ErrOutdated)
}

// Need says which level the programs of all members have to know from now on. It ends the
// connections for raft of those that do not.
func (p *Peers) Need(level uint32) {
	p.cfg.Dialer.Levels.Need(level)
	p.mu.Lock()
	defer p.mu.Unlock()
	for c := range p.open {
		if port.LevelOf(c.Conn) < level {
			cut(c.Conn)
		}
	}
}

// cut ends a connection at once: saying goodbye could take seconds.
func cut(c net.Conn) {
	if secure, ok := c.(*tls.Conn); ok {
		c = secure.NetConn()
	}
	_ = c.Close() // its owner notices, and closes it too
}

// keep remembers an open connection for raft, unless the level rose while it was opened.
func (p *Peers) keep(c net.Conn, incoming bool) (net.Conn, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		return nil, errors.Join(raftstore.ErrClosed, c.Close())
	}
	if port.LevelOf(c) < p.cfg.Dialer.Levels.Needed() {
		cut(c)
		return nil, fmt.Errorf("%w: node %s", port.ErrOutdated, port.PeerOf(c))
	}
	kept := &raftConn{Conn: c, peers: p, incoming: incoming}
	p.open[kept] = struct{}{}
	return kept, nil
}
