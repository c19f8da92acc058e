package form

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/identity"
	peerv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/peer/v1"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	// joinExpiry is how long a request to join can be repeated.
	joinExpiry = 5 * time.Minute
	// joinedPauses is how many pauses a node that has joined waits for contact before it asks
	// again.
	joinedPauses = 10
	// refusedPauses is how many it waits after a refusal: an admin has to do something first.
	refusedPauses = 60
	// missesSilent is how often an endpoint or a member may fail again before the log tells it again.
	missesSilent = 120
)

// Run looks for other nodes until there is a cluster. If this node is to begin it, it returns the
// members to begin with, sorted by address, this one among them, for raftstore.Node.Found; if that
// fails, Run is called again. It returns none when the log is not empty, because it never was or
// because a member made contact; [Meeting.Settle] then discards the promises. It returns the
// context's error, or that of the file of promises.
func (m *Meeting) Run(ctx context.Context) ([]raftstore.Member, error) {
	// What this node asked for before it was started again came to nothing.
	if held := m.held(); string(held.GetFounder()) == string(m.self[:]) {
		if _, err := m.replace(held, &peerv1.Promise{Asked: held.GetAsked()}); err != nil {
			return nil, err
		}
	}
	for {
		if m.cfg.Cluster.Begun() {
			return nil, nil
		}
		nodes, pauses, err := m.look(ctx)
		if err != nil {
			return nil, err
		}
		if nodes != nil {
			members := make([]raftstore.Member, len(nodes))
			for i, n := range nodes {
				members[i] = memberOf(n)
			}
			return members, nil
		}
		timer := time.NewTimer(time.Duration(pauses) * m.cfg.Pause)
		select {
		case <-ctx.Done():
			timer.Stop()
			return nil, fmt.Errorf("discover other nodes: %w", ctx.Err())
		case <-timer.C:
		}
	}
}

// met is a node that proved to know the token.
type met struct {
	*peerv1.AnnounceResponse

	address abi.Address
}

// look does what can be done now. It returns the nodes that this one is to begin with, if it
// is, and how long to wait otherwise. Only a failure of the disk is an error.
func (m *Meeting) look(ctx context.Context) ([]*raftlogv1.NodeRecord, int, error) {
	held := m.held()
	if joining(held) {
		pauses, err := m.join(ctx, held)
		return nil, pauses, err
	}
	others := m.announce(ctx)
	if len(held.GetFounder()) > 0 {
		return nil, 1, m.release(held, others)
	}
	for _, o := range others {
		if o.GetClusterId() == "" {
			continue
		}
		// Written down first: once it has joined, the token proves nothing any more.
		next := &peerv1.Promise{Asked: held.GetAsked(), Nodes: []*raftlogv1.NodeRecord{o.GetNode()}}
		if ok, err := m.replace(held, next); !ok || err != nil {
			return nil, 1, err
		}
		pauses, err := m.join(ctx, next)
		return nil, pauses, err
	}
	founders := m.choose(others)
	if len(founders) == 0 || memberOf(founders[0]).Address != m.self {
		return nil, 1, nil
	}
	nodes, err := m.found(ctx, held, founders)
	return nodes, 1, err
}

// joining reports whether a promise is that of a node which has asked to join a cluster.
func joining(p *peerv1.Promise) bool { return len(p.GetFounder()) == 0 && len(p.GetNodes()) > 0 }

// announce tells everybody that this node is here, and returns who proved to know the token,
// sorted by address.
func (m *Meeting) announce(ctx context.Context) []met {
	var mu sync.Mutex
	var work sync.WaitGroup
	found := make(map[abi.Address]met)
	for i, endpoint := range m.cfg.Endpoints {
		work.Go(func() {
			other, err := m.meet(ctx, endpoint)
			if err != nil {
				m.missed(ctx, i, err)
				return
			}
			m.misses[i] = 0
			if other.address != m.self {
				mu.Lock()
				defer mu.Unlock()
				found[other.address] = other
			}
		})
	}
	work.Wait()
	others := make([]met, 0, len(found))
	for _, o := range found {
		others = append(others, o)
	}
	slices.SortFunc(others, func(a, b met) int { return bytes.Compare(a.address[:], b.address[:]) })
	return others
}

// missed tells the operator that nobody was met at an endpoint: at first, and now and then while
// it stays so.
func (m *Meeting) missed(ctx context.Context, endpoint int, err error) {
	if m.misses[endpoint]%missesSilent == 0 && ctx.Err() == nil {
		m.cfg.Log.WarnContext(ctx,
			"no node to bootstrap or join a cluster with found at this endpoint yet",
			"endpoint", m.cfg.Endpoints[endpoint], "error", err)
	}
	m.misses[endpoint]++
}

// meet announces this node at one endpoint.
func (m *Meeting) meet(ctx context.Context, endpoint string) (met, error) {
	digest := m.cfg.Token.Digest()
	callee, resp, err := m.cfg.Peers.Announce(ctx, endpoint,
		func(callee abi.Address) *peerv1.AnnounceRequest {
			return &peerv1.AnnounceRequest{
				Node: m.cfg.Self, Proof: prove(digest, m.self, callee), Level: m.cfg.Level,
			}
		})
	if err != nil {
		return met{}, err
	}
	if !proven(resp.GetProof(), digest, callee, m.self) {
		return met{}, fmt.Errorf("%w: %s does not know it", ErrToken, callee)
	}
	node := resp.GetNode()
	if string(node.GetAddress()) != string(callee[:]) || node.GetEndpoint() == "" {
		return met{}, fmt.Errorf("%w: %s announces a different address", identity.ErrCertificate, callee)
	}
	if err := m.note(callee, resp.GetLevel()); err != nil {
		return met{}, err
	}
	return met{resp, callee}, checkRecord(node)
}

// choose returns the nodes that a cluster could begin with now, sorted by address: of those
// that are here the ones with the smallest addresses, so that everybody chooses alike.
func (m *Meeting) choose(others []met) []*raftlogv1.NodeRecord {
	nodes := []*raftlogv1.NodeRecord{m.cfg.Self}
	for _, o := range others {
		if o.GetNode().GetVoter() && !o.GetBegun() {
			nodes = append(nodes, o.GetNode())
		}
	}
	if m.cfg.Expect == 0 || len(nodes) < m.cfg.Expect {
		return nil
	}
	slices.SortFunc(nodes, compareNodes)
	return nodes[:m.cfg.Expect]
}

func compareNodes(a, b *raftlogv1.NodeRecord) int {
	return bytes.Compare(a.GetAddress(), b.GetAddress())
}

// found asks the others for their promises. It returns the nodes if this one has them all.
func (m *Meeting) found(
	ctx context.Context, held *peerv1.Promise, nodes []*raftlogv1.NodeRecord,
) ([]*raftlogv1.NodeRecord, error) {
	own := &peerv1.Promise{
		Asked: held.GetAsked() + 1, Founder: m.self[:], Round: held.GetAsked() + 1, Nodes: nodes,
	}
	if ok, err := m.replace(held, own); !ok || err != nil {
		return nil, err // it has promised itself to another node meanwhile
	}
	answers := make(chan error, len(nodes))
	for _, n := range nodes {
		go func() { answers <- m.askGrant(ctx, own, n) }()
	}
	var errs []error
	for range nodes {
		errs = append(errs, <-answers)
	}
	if err := errors.Join(errs...); err != nil {
		m.cfg.Log.InfoContext(ctx, "cannot bootstrap the cluster yet", "error", err)
		_, err := m.replace(own, &peerv1.Promise{Asked: own.GetAsked()})
		return nil, err
	}
	return nodes, nil
}

func (m *Meeting) askGrant(
	ctx context.Context, own *peerv1.Promise, n *raftlogv1.NodeRecord,
) error {
	to := memberOf(n)
	if to.Address == m.self {
		return nil
	}
	return m.cfg.Peers.Grant(ctx, to, &peerv1.GrantRequest{
		Nodes: own.GetNodes(), Proof: prove(m.cfg.Token.Digest(), m.self, to.Address),
		Round: own.GetRound(),
	})
}

// release lets go of a promise that its founder does not count on any more. held was there
// before the founder was asked: a later promise to it is another one.
func (m *Meeting) release(held *peerv1.Promise, others []met) error {
	for _, o := range others {
		if string(held.GetFounder()) == string(o.address[:]) && !o.GetBegun() &&
			o.GetRound() != held.GetRound() {
			_, err := m.replace(held, &peerv1.Promise{Asked: held.GetAsked()})
			return err
		}
	}
	return nil
}

// join asks the voters that are known to make this node a member. It goes on until one of them
// makes contact.
func (m *Meeting) join(ctx context.Context, held *peerv1.Promise) (pauses int, err error) {
	for _, n := range held.GetNodes() {
		nonce := make([]byte, identity.NonceBytes)
		if _, err := io.ReadFull(m.cfg.Random, nonce); err != nil {
			return 1, fmt.Errorf("generate nonce: %w", err)
		}
		resp, err := m.cfg.Peers.Join(ctx, memberOf(n), &peerv1.JoinRequest{
			Node: m.cfg.Self, TokenSecret: m.cfg.Token.Secret(), Request: &raftlogv1.Request{
				Signer: m.self[:], Nonce: nonce, ExpiryMs: m.cfg.Now().Add(joinExpiry).UnixMilli(),
			},
			Level: m.cfg.Level,
		})
		if refused, ok := errors.AsType[*state.Error](err); ok {
			// Another token may be put in its place, or another cluster be meant.
			m.cfg.Log.ErrorContext(ctx, "the cluster rejected this node", "reason",
				refused.Code.String(), "error", err, "fix", refused.Fix())
			_, err := m.replace(held, &peerv1.Promise{Asked: held.GetAsked()})
			return refusedPauses, err
		}
		if err != nil {
			if m.unanswered%missesSilent == 0 {
				m.cfg.Log.WarnContext(ctx, "a member does not respond", "error", err)
			}
			m.unanswered++
			continue
		}
		m.unanswered = 0
		m.cfg.Log.InfoContext(ctx, "joined the cluster; waiting for the leader to connect",
			"cluster", resp.GetClusterId())
		if len(resp.GetNodes()) == 0 || len(resp.GetNodes()) > ExpectMax {
			return joinedPauses, nil
		}
		_, err = m.replace(held, &peerv1.Promise{Asked: held.GetAsked(), Nodes: resp.GetNodes()})
		return joinedPauses, err
	}
	return 1, nil
}
