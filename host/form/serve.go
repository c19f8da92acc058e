package form

import (
	"context"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/peer"
	peerv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/peer/v1"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

var _ peer.Forming = (*Meeting)(nil)

// refuse returns what another node gets that asked for something that it may not have.
func refuse(format string, args ...any) error {
	return fmt.Errorf("%w: "+format, append([]any{peer.ErrRefused}, args...)...)
}

// known returns the digest of the token that a proof is made with: the one that this node was
// started with, or one that an admin of its cluster made.
func (m *Meeting) known(proof []byte, from abi.Address) (abi.Digest, error) {
	var digests []abi.Digest
	if !m.cfg.Token.IsZero() {
		digests = append(digests, m.cfg.Token.Digest())
	}
	for _, d := range append(digests, m.cfg.Cluster.Tokens()...) {
		if proven(proof, d, from, m.self) {
			return d, nil
		}
	}
	return abi.Digest{}, refuse("%s has a token that is unknown to this node or already used", from)
}

// Announce implements peer.Forming.
func (m *Meeting) Announce(
	_ context.Context, from abi.Address, req *peerv1.AnnounceRequest,
) (*peerv1.AnnounceResponse, error) {
	if string(req.GetNode().GetAddress()) != string(from[:]) {
		return nil, refuse("%s announces a different node", from)
	}
	digest, err := m.known(req.GetProof(), from)
	if err != nil {
		return nil, err
	}
	if err := m.note(from, req.GetLevel()); err != nil {
		return nil, err
	}
	resp := &peerv1.AnnounceResponse{
		Node: m.cfg.Self, Proof: prove(digest, m.self, from), ClusterId: m.cfg.Cluster.ID(),
		Begun: m.cfg.Cluster.Begun(), Level: m.cfg.Level,
	}
	if held := m.held(); string(held.GetFounder()) == string(m.self[:]) {
		resp.Round = held.GetRound()
	}
	return resp, nil
}

// Grant implements peer.Forming. The promise is on stable storage before it is given.
func (m *Meeting) Grant(_ context.Context, from abi.Address, req *peerv1.GrantRequest) error {
	if err := m.checkGrant(from, req); err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	held := m.promise
	switch {
	case m.cfg.Cluster.Begun():
		return refuse("%s already belongs to a cluster", m.self)
	case joining(held):
		return refuse("%s is joining a cluster", m.self)
	case len(held.GetFounder()) > 0 && string(held.GetFounder()) != string(from[:]):
		return refuse("%s has promised to bootstrap with %x", m.self, held.GetFounder())
	case len(held.GetFounder()) > 0 && req.GetRound() < held.GetRound():
		return refuse("%s has already started a later round", from)
	}
	return m.storeLocked(&peerv1.Promise{
		Asked: held.GetAsked(), Founder: from[:], Round: req.GetRound(), Nodes: req.GetNodes(),
	})
}

// checkGrant refuses a cluster that this node would not begin with.
func (m *Meeting) checkGrant(from abi.Address, req *peerv1.GrantRequest) error {
	nodes := req.GetNodes()
	switch {
	case m.cfg.Token.IsZero() || !proven(req.GetProof(), m.cfg.Token.Digest(), from, m.self):
		return refuse("%s has a token that is unknown to this node", from)
	case len(nodes) == 0 || len(nodes) != m.cfg.Expect:
		return refuse("%s expects a cluster of %d nodes, not %d", m.self, m.cfg.Expect, len(nodes))
	case string(nodes[0].GetAddress()) != string(from[:]):
		return refuse("%s is not first in its list of nodes", from)
	case !slices.ContainsFunc(nodes, func(n *raftlogv1.NodeRecord) bool {
		return sameRecord(n, m.cfg.Self)
	}):
		return refuse("the list of nodes lacks the current record of %s", m.self)
	}
	for i, n := range nodes {
		if len(n.GetAddress()) != abi.AddressBytes || !n.GetVoter() || n.GetEndpoint() == "" ||
			(i > 0 && compareNodes(nodes[i-1], n) >= 0) {
			return refuse("the list of nodes from %s is malformed", from)
		}
		if err := checkRecord(n); err != nil {
			return refuse("%s", err)
		}
	}
	return nil
}

// Join implements peer.Forming.
func (m *Meeting) Join(
	ctx context.Context, from abi.Address, req *peerv1.JoinRequest,
) (*peerv1.JoinResponse, error) {
	node := req.GetNode()
	if string(node.GetAddress()) != string(from[:]) ||
		string(req.GetRequest().GetSigner()) != string(from[:]) {
		return nil, refuse("%s requests to join on behalf of another node", from)
	}
	if err := checkRecord(node); err != nil {
		return nil, refuse("%s", err)
	}
	if m.cfg.Cluster.ID() == "" {
		return nil, refuse("%s does not belong to a cluster", m.self)
	}
	if err := checkLevel(m.cfg.Cluster.Level(), req.GetLevel()); err != nil {
		return nil, err
	}
	err := m.cfg.Cluster.Join(ctx, req.GetRequest(), &raftlogv1.JoinNode{
		Node: node, TokenSecret: req.GetTokenSecret(),
	})
	if err != nil {
		return nil, err
	}
	return &peerv1.JoinResponse{
		ClusterId: m.cfg.Cluster.ID(), Nodes: m.cfg.Cluster.Voters(),
	}, nil
}
