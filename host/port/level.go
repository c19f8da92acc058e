package port

import (
	"crypto/tls"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/cerberus-host/cerberus/abi"
)

// raftProtocolPrefix begins the protocols (ALPN) of raft's own connections. A number follows: one
// more than the highest level that both programs know.
const raftProtocolPrefix = "cerberus-raft/"

// The oldest programs that nodes of this release work with.
const (
	// OldestRelease is the first release that supports OldestLevel.
	OldestRelease = "0.8.0"
	OldestLevel   = 8
)

// Levels holds the level that this binary supports and the level that its cluster requires. A
// connection depends on the levels that the binaries at its ends support, not on those that they
// have applied, so a node that has not yet learnt of the newest level can still vote for a node
// that has. A nil pointer stands for a binary that supports no level, in a cluster without one. It
// is safe for concurrent use.
type Levels struct {
	known, oldest uint32
	needed        atomic.Uint32
}

// NewLevels returns the Levels of a binary that supports all levels up to known, in a cluster
// without a level. Its peers must support the level oldest, however low the cluster's is.
func NewLevels(known, oldest uint32) *Levels { return &Levels{known: known, oldest: oldest} }

// Known returns the highest level that this node's program knows.
func (l *Levels) Known() uint32 {
	if l == nil {
		return 0
	}
	return l.known
}

// Needed returns the level that every program in the cluster has to know.
func (l *Levels) Needed() uint32 {
	if l == nil {
		return 0
	}
	return max(l.oldest, l.needed.Load())
}

// Shortfall tells the operator of a node why its program, which supports a level below
// [Levels.Needed], is refused, and what to install.
func (l *Levels) Shortfall(node abi.Address, known uint32) string {
	if needed := l.needed.Load(); known < needed {
		return fmt.Sprintf("the cluster has level %d, but the binary of %s supports only level %d: "+
			"install a newer one there", needed, node, known)
	}
	return Obsolete(node)
}

// Obsolete tells the operator that a node's program supports less than [OldestLevel].
func Obsolete(node abi.Address) string {
	return fmt.Sprintf("%s runs a release before %s, which is no longer supported: install %[2]s "+
		"or a later one there", node, OldestRelease)
}

// Need says which level every program has to know from now on. Connections that are open stay so.
func (l *Levels) Need(level uint32) { l.needed.Store(level) }

// offered are the protocols that a caller names. All of them, so that it learns how old the program
// at the other end is.
func (l *Levels) offered() []string { return raftProtocols(l.Known(), 0) }

// taken are the protocols that are taken from a caller.
func (l *Levels) taken() []string { return raftProtocols(l.Known(), l.Needed()) }

// raftProtocols returns the protocols of some levels, the highest first.
func raftProtocols(highest, lowest uint32) (list []string) {
	for n := uint64(highest) + 1; n > uint64(lowest); n-- {
		list = append(list, raftProtocolPrefix+strconv.FormatUint(n, 10))
	}
	return list
}

func isRaft(protocol string) bool { return strings.HasPrefix(protocol, raftProtocolPrefix) }

func common(a, b []string) bool {
	return slices.ContainsFunc(a, func(p string) bool { return slices.Contains(b, p) })
}

// levelOf returns the level of a protocol; 0 for what is none of raft's.
func levelOf(protocol string) uint32 {
	number, _ := strings.CutPrefix(protocol, raftProtocolPrefix)
	n, err := strconv.ParseUint(number, 10, 32)
	if err != nil || n == 0 {
		return 0
	}
	return uint32(n - 1)
}

// check refuses a node that answered with the protocol of an older program than the cluster takes.
func (l *Levels) check(node abi.Address, protocol string) error {
	if level := levelOf(protocol); level < l.Needed() {
		return fmt.Errorf("%w: %s", ErrOutdated, l.Shortfall(node, level))
	}
	return nil
}

// LevelOf returns the highest level that the binaries at both ends of a raft connection support.
func LevelOf(c net.Conn) uint32 {
	secure, ok := c.(*tls.Conn)
	if !ok {
		return 0
	}
	return levelOf(secure.ConnectionState().NegotiatedProtocol)
}
