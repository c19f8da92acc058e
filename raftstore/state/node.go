package state

import (
	"crypto/sha256"

	"github.com/cerberus-host/cerberus/abi"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// addToken records a single-use join token and evicts expired ones.
func (c *call) addToken(m *raftlogv1.AddToken) *Error {
	if err := c.need(RoleAdmin); err != nil {
		return err
	}
	if err := c.needSigned(); err != nil {
		return err
	}
	digest, err := parseDigest("secret_digest", m.GetSecretDigest())
	if err != nil {
		return err
	}
	if e := m.GetExpiresMs(); e <= c.nowMS || e > c.nowMS+TokenLifeMaxMS {
		return refuse(CodeInvalidArgument, "expires_ms",
			"%d is not within %d ms after the current time, %d", e, TokenLifeMaxMS, c.nowMS)
	}
	t := token{
		digest: digest, expiresMS: m.GetExpiresMs(), voter: m.GetVoter(), miner: m.GetMiner(),
		validator: m.GetValidator(),
	}
	if !t.voter && !t.miner && !t.validator {
		return refuse(CodeInvalidArgument, "voter", "the token grants no role")
	}
	old, known := c.tokens[digest]
	if known && old == t {
		c.resp.Existing = true
		return nil
	}
	waiting := 0
	for _, old := range c.tokens {
		if old.expiresMS >= c.nowMS && old.digest != digest {
			waiting++
		}
	}
	if waiting >= TokensMax {
		return refuse(CodeTokenTableFull, "", "%d tokens are still unused", waiting)
	}
	for d, old := range c.tokens {
		if old.expiresMS < c.nowMS {
			delete(c.tokens, d)
		}
	}
	c.tokens[digest] = t
	c.note("add_token", "roles", roleWords(t.voter, t.miner, t.validator), "expires_ms", t.expiresMS)
	return nil
}

// joinNode makes the signer a member and uses up its token. A member that joins again, because
// it never got its answer or was started again, changes nothing.
func (c *call) joinNode(m *raftlogv1.JoinNode) *Error {
	record, err := c.checkJoin(m)
	if err != nil {
		return err
	}
	if c.signer != record.Address {
		return refuse(CodePermissionDenied, "node", "%s may not join for %s", c.signer,
			record.Address)
	}
	if old, ok := c.nodes[record.Address]; ok {
		// It may have waited so long for contact that it was given up.
		if c.resp.Existing = !old.Released; old.Released {
			back := *old
			back.Released = false
			c.putNode(back)
		}
		return nil
	}
	delete(c.tokens, abi.Digest(sha256.Sum256(m.GetTokenSecret())))
	c.note("join_node", "node", record.Address, "endpoint", record.Endpoint, "roles",
		roleWords(record.Voter, record.Miner, record.Validator), "region", record.Region)
	c.addNode(Node{NodeRecord: record, JoinedMS: c.nowMS})
	c.emit(Event{Kind: EventNode, Node: record.Address})
	return nil
}

// checkJoin reads a node's record and refuses one that may not join, or that is a member with
// another record.
func (s *State) checkJoin(m *raftlogv1.JoinNode) (NodeRecord, *Error) {
	record, err := parseNode("node", m.GetNode())
	if err != nil {
		return record, err
	}
	if err := s.parseOperator("node", m.GetNode(), &record); err != nil {
		return record, err
	}
	if old, ok := s.nodes[record.Address]; ok {
		if old.NodeRecord != record {
			return record, refuse(CodeNodeConflict, "node", "%s is already a member with a different record",
				record.Address)
		}
		return record, nil
	}
	// The table is searched by the secret's digest, so that the search tells nothing about it.
	t, ok := s.tokens[abi.Digest(sha256.Sum256(m.GetTokenSecret()))]
	switch {
	case !ok:
		return record, refuse(CodeTokenRefused, "token_secret", "the token is unknown or was used")
	case t.expiresMS < s.nowMS:
		return record, refuse(CodeTokenRefused, "token_secret", "the token expired %d ms ago",
			s.nowMS-t.expiresMS)
	case record.Endpoint == "":
		return record, refuse(CodeInvalidArgument, "node",
			"the node has no endpoint, so other nodes cannot reach it")
	case record.Voter && !t.voter, record.Miner && !t.miner,
		record.Validator && !t.validator && !s.roles[record.Address].Has(RoleValidator):
		return record, refuse(CodeTokenRefused, "node",
			"the token does not grant %s all the requested roles", record.Address)
	case record.Voter && s.voters() >= VotersMax:
		return record, refuse(CodeVoterLimit, "node", "%d nodes vote", s.voters())
	}
	return record, s.checkRoom(record.Address)
}

// checkRoom refuses a new node when a table is full, or if its key is a pool's.
func (s *State) checkRoom(who abi.Address) *Error {
	if s.isPool(who) {
		return refuse(CodeNodeConflict, "node", "%s is a pool", who)
	}
	if len(s.nodes) >= NodesMax {
		return refuse(CodeNodeTableFull, "", "the cluster has %d nodes", len(s.nodes))
	}
	if _, known := s.roles[who]; !known && len(s.roles) >= AccountsMax {
		return refuse(CodeAccountTableFull, "", "%d addresses hold roles", len(s.roles))
	}
	return nil
}

// voters counts the nodes that are to vote.
func (s *State) voters() int {
	n := 0
	for _, node := range s.nodes {
		if node.Voter {
			n++
		}
	}
	return n
}

// alone reports whether no node can be reached by others: the cluster is one node, as every cluster
// was before there was a table of nodes. It has no peers to share seats and copies with.
func (s *State) alone() bool { return s.reachable == 0 }

// countNode adds delta to the counts of nodes per region and of reachable nodes.
func (s *State) countNode(n *Node, delta int) {
	addCount(s.places, n.Region, delta)
	if n.Endpoint != "" {
		s.reachable = uint32(int(s.reachable) + delta)
	}
}

// addNode makes a node a member, with the roles that follow.
func (s *State) addNode(n Node) {
	s.nodes[n.Address] = &n
	s.countNode(&n, 1)
	s.setRoles(n.Address, nodeRoles(s.roles[n.Address], &n.NodeRecord))
}

// adopt creates a record for an address that is known only by its roles. The node runs tasks, and
// votes if there is room.
func (s *State) adopt(who abi.Address) {
	s.addNode(Node{NodeRecord: NodeRecord{
		Address: who, Voter: s.voters() < VotersMax, Miner: true,
		Validator: s.roles[who].Has(RoleValidator),
	}})
}

// nodeRoles replaces those among the roles of an address that follow from its record.
func nodeRoles(held Roles, r *NodeRecord) Roles {
	held = held&^(1<<RoleValidator) | 1<<RoleNode
	if r.Validator {
		held |= 1 << RoleValidator
	}
	return held
}

// putNode replaces the record of a member. If its operator changes, the bond is returned.
func (c *call) putNode(n Node) {
	old := c.nodes[n.Address]
	if old.Account != n.Account {
		c.network.books.returnBond(n.Address)
	}
	c.countNode(old, -1)
	c.countNode(&n, 1)
	c.nodes[n.Address] = &n
	c.emit(Event{Kind: EventNode, Node: n.Address})
}

// changeNode replaces a node's record. A node may drop its own duties. Adding duties requires an
// admin, as does changing the region of a non-voter. A released node that signs the command itself
// becomes active again.
func (c *call) changeNode(m *raftlogv1.ChangeNode) *Error {
	record, err := parseNode("node", m.GetNode())
	if err != nil {
		return err
	}
	old, ok := c.nodes[record.Address]
	if !ok {
		return refuse(CodeUnknownNode, "node", "%s is not a member", record.Address)
	}
	if err := c.needSelfOrAdmin(record.Address); err != nil {
		return err
	}
	if err := c.parseOperator("node", m.GetNode(), &record); err != nil {
		return err
	}
	if m.GetMoved() {
		endpoint := record.Endpoint
		record = old.NodeRecord
		record.Endpoint = endpoint
	}
	back := old.Released && c.signer == record.Address
	more := (record.Voter && !old.Voter) || (record.Miner && !old.Miner) ||
		(record.Validator && !old.Validator)
	switch {
	case record == old.NodeRecord && !back:
		c.resp.Existing = true
		return nil
	case more && !c.may(c.signer, RoleAdmin):
		return refuse(CodePermissionDenied, "node", "%s may not grant itself a role", c.signer)
	case !record.sameDuties(&old.NodeRecord) && c.needSigned() != nil:
		return c.needSigned()
	case record.Region != old.Region && !c.trusted():
		// Changing the region scans every blob, and gives access to data bound to the new region.
		return refuse(CodePermissionDenied, "node", "%s may not change its own region", c.signer)
	case record.Voter && !old.Voter && c.voters() >= VotersMax:
		return refuse(CodeVoterLimit, "node", "%d nodes vote", c.voters())
	case !record.Voter && old.Voter && c.voters() == 1:
		return refuse(CodeLastVoter, "node", "%s is the only voter", record.Address)
	case record.Endpoint == "" && old.Endpoint != "":
		return refuse(CodeInvalidArgument, "node",
			"without an endpoint, other nodes could not reach the node")
	}
	c.noteFor(record.Address, "change_node", "node", record.Address, "endpoint", record.Endpoint,
		"roles", roleWords(record.Voter, record.Miner, record.Validator), "region", record.Region)
	next := *old
	next.NodeRecord = record
	next.Released = old.Released && !back
	c.putNode(next)
	c.setRoles(record.Address, nodeRoles(c.roles[record.Address], &record))
	c.leave(&next)
	if record.Region != old.Region {
		c.giveBack(record.Address, func(t *Task) bool { return !InRegions(t.Regions, record.Region) })
		c.dropCopies(record.Address, func(b *Blob) bool { return !InRegions(b.Regions, record.Region) })
		c.resp.Task, c.resp.Brain = abi.TaskID{}, 0
	}
	return nil
}

// sameDuties reports whether two records differ only in the endpoint and the operator, which the
// node signs separately. A leader that could drop other nodes' validator or voter duties in their
// names would soon decide all payments alone.
func (r NodeRecord) sameDuties(old *NodeRecord) bool {
	r.Endpoint, r.Account, r.AccountSinceMS = old.Endpoint, old.Account, old.AccountSinceMS
	return r == *old
}

// leave drops a node's seats and challenges for the duties that it does not have.
func (c *call) leave(n *Node) {
	if !n.Miner {
		c.dropSeats(n.Address, false)
	}
	if !n.Validator {
		c.dropSeats(n.Address, true)
	}
	for id, x := range c.challenges {
		if (x.Miner == n.Address && !n.Miner) || (x.Validator == n.Address && !n.Validator) {
			delete(c.challenges, id)
		}
	}
}

// removeNode ends a membership.
func (c *call) removeNode(m *raftlogv1.RemoveNode) *Error {
	who, err := parseAddress("address", m.GetAddress())
	if err != nil {
		return err
	}
	if c.signer != who {
		if err := c.needTrusted(); err != nil {
			return err
		}
	}
	if err := c.needSigned(); err != nil {
		return err
	}
	if n, ok := c.nodes[who]; ok {
		c.note("remove_node", "node", who, "endpoint", n.Endpoint)
	}
	return c.dropNode(who)
}

// dropNode takes a node out of every table, unless it is the last voter.
func (c *call) dropNode(who abi.Address) *Error {
	n, ok := c.nodes[who]
	switch {
	case !ok:
		return refuse(CodeUnknownNode, "address", "%s is not a member", who)
	case n.Voter && c.voters() == 1:
		return refuse(CodeLastVoter, "address", "%s is the only voter", who)
	}
	if n.Voter && !n.Released {
		c.voterFailed()
	}
	c.resp.Count = c.giveBack(who, func(*Task) bool { return true })
	c.dropCopies(who, func(*Blob) bool { return true })
	c.leave(&Node{NodeRecord: NodeRecord{Address: who}})
	c.countNode(n, -1)
	delete(c.nodes, who)
	c.setRoles(who, c.roles[who]&^(1<<RoleNode|1<<RoleValidator))
	c.network.books.returnBond(who)
	delete(c.network.books.backings, who)
	c.resp.Task, c.resp.Brain = abi.TaskID{}, 0
	c.emit(Event{Kind: EventNode, Node: who})
	return nil
}

// releaseNode releases the leases of an unresponsive node, so that others can run its tasks.
func (c *call) releaseNode(m *raftlogv1.ReleaseNode) *Error {
	if err := c.needTrusted(); err != nil {
		return err
	}
	who, err := parseAddress("address", m.GetAddress())
	if err != nil {
		return err
	}
	old, ok := c.nodes[who]
	if !ok {
		return refuse(CodeUnknownNode, "address", "%s is not a member", who)
	}
	if old.Released {
		// It has leased nothing since: that would have cleared the mark.
		c.resp.Existing = true
		return nil
	}
	next := *old
	next.Released = true
	c.putNode(next)
	if old.Voter {
		c.voterFailed()
	}
	for _, r := range c.leases[who] {
		c.lapse(c.tasks[r.id])
	}
	c.resp.Count = c.giveBack(who, func(*Task) bool { return true })
	c.resp.Task, c.resp.Brain = abi.TaskID{}, 0
	return nil
}

// giveBack releases the matching tasks that a node runs or owes the proof of. The attempt counts: a
// task that takes down every node that runs it has to end.
func (c *call) giveBack(who abi.Address, match func(*Task) bool) uint32 {
	count := uint32(0)
	for _, r := range append(taskList(nil), c.leases[who]...) {
		t := *c.tasks[r.id]
		if !match(&t) {
			continue
		}
		count++
		c.loseTask(t, "the node that had it is gone")
	}
	return count
}

// loseTask ends the attempt at a copied task whose miner will not finish it.
func (c *call) loseTask(t Task, why string) {
	lost := Failure{Code: FailureInternal, Message: why}
	switch {
	case t.State != TaskRunning:
		c.endAttempt(t, lost, true)
	case t.Attempts < c.policy.AttemptsMax:
		t.Failure = lost
		c.requeue(t)
	default:
		t.Failure = Failure{Code: FailureAttempts, Message: "the last node that had it is gone"}
		c.endTask(t, TaskFailed)
	}
}
