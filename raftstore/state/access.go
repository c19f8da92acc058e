package state

import (
	"github.com/cerberus-host/cerberus/abi"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// may reports whether an address may act in a role: by holding it, by being an admin
// (who may act as author and client), or as a client because the policy is open.
func (s *State) may(a abi.Address, r Role) bool {
	held := s.roles[a]
	switch r {
	case RoleAuthor:
		return held.Has(RoleAuthor) || held.Has(RoleAdmin)
	case RoleClient:
		return held.Has(RoleClient) || held.Has(RoleAdmin) || s.policy.OpenClients
	case RoleAdmin, RoleNode, RoleValidator:
		return held.Has(r)
	}
	return false
}

// share returns how much of a table's limit a signer may fill. In an open cluster a client can
// submit tasks under any number of addresses, so signers without a role must leave half of each
// table to addresses with one, including nodes and admins.
func (s *State) share(signer abi.Address, limit int) int {
	if s.roles[signer] == 0 {
		return (limit + 1) / 2
	}
	return limit
}

// need refuses a signer that may not act in a role.
func (c *call) need(r Role) *Error {
	if !c.may(c.signer, r) {
		return refuse(CodePermissionDenied, "signer", "%s lacks the role %s", c.signer, r)
	}
	return nil
}

// needSelfOrAdmin refuses a signer that is neither the address nor an admin.
func (c *call) needSelfOrAdmin(a abi.Address) *Error {
	if c.signer != a && !c.may(c.signer, RoleAdmin) {
		return refuse(CodePermissionDenied, "signer", "%s is not %s and lacks the role admin",
			c.signer, a)
	}
	return nil
}

// trusted reports whether the signer is an admin or a node that votes. Other nodes may be
// strangers' machines: they act in their own name only.
func (c *call) trusted() bool {
	n, ok := c.nodes[c.signer]
	return (ok && n.Voter) || c.may(c.signer, RoleAdmin)
}

// needTrusted refuses a signer that is neither admin nor voter.
func (c *call) needTrusted() *Error {
	if !c.trusted() {
		return refuse(CodePermissionDenied, "signer", "%s is neither an admin nor a voter", c.signer)
	}
	return nil
}

func defaultPolicy() Policy {
	return Policy{
		LiveTasksPerClientMax: LiveTasksPerClientDefault,
		LiveTasksMax:          LiveTasksDefault,
		AttemptsMax:           AttemptsDefault,
		BlobBytesPerOwnerMax:  BlobBytesPerOwnerDefault,
		VerdictQuorum:         VerdictQuorumDefault,
		ProofDeadlineMS:       ProofDeadlineDefaultMS,
		VerdictDeadlineMS:     VerdictDeadlineDefaultMS,
		ProofAttemptsMax:      ProofAttemptsDefault,
		BlobCopies:            BlobCopiesDefault,
		QueueDeadlineMS:       QueueDeadlineDefaultMS,
	}
}

// parsePolicy reads a policy; zero stands for a default.
func parsePolicy(m *raftlogv1.Policy) (Policy, *Error) {
	p := defaultPolicy()
	if v := m.GetLiveTasksPerClientMax(); v != 0 {
		p.LiveTasksPerClientMax = v
	}
	if v := m.GetLiveTasksMax(); v != 0 {
		p.LiveTasksMax = v
	}
	if v := m.GetAttemptsMax(); v != 0 {
		p.AttemptsMax = v
	}
	if v := m.GetBlobBytesPerOwnerMax(); v != 0 {
		p.BlobBytesPerOwnerMax = v
	}
	p.OpenClients = m.GetOpenClients()
	if v := m.GetVerdictQuorum(); v != 0 {
		p.VerdictQuorum = v
	}
	if v := m.GetProofDeadlineMs(); v != 0 {
		p.ProofDeadlineMS = v
	}
	if v := m.GetVerdictDeadlineMs(); v != 0 {
		p.VerdictDeadlineMS = v
	}
	if v := m.GetProofAttemptsMax(); v != 0 {
		p.ProofAttemptsMax = v
	}
	if v := m.GetBlobCopies(); v != 0 {
		p.BlobCopies = v
	}
	if v := m.GetQueueDeadlineMs(); v != 0 {
		p.QueueDeadlineMS = v
	}
	return p, p.check()
}

// check refuses a policy beyond the ceilings.
func (p Policy) check() *Error {
	switch {
	case p.LiveTasksMax == 0 || p.LiveTasksMax > LiveTasksCeiling:
		return refuse(CodeInvalidArgument, "live_tasks_max", "%d exceeds the limit of %d", p.LiveTasksMax,
			LiveTasksCeiling)
	case p.LiveTasksPerClientMax == 0 || p.LiveTasksPerClientMax > LiveTasksCeiling:
		return refuse(CodeInvalidArgument, "live_tasks_per_client_max", "%d exceeds the limit of %d",
			p.LiveTasksPerClientMax, LiveTasksCeiling)
	case p.AttemptsMax == 0 || p.AttemptsMax > AttemptsCeiling:
		return refuse(CodeInvalidArgument, "attempts_max", "%d exceeds the limit of %d", p.AttemptsMax,
			AttemptsCeiling)
	case p.BlobBytesPerOwnerMax == 0 || p.BlobBytesPerOwnerMax > BlobBytesMax:
		return refuse(CodeInvalidArgument, "blob_bytes_per_owner_max", "%d exceeds the limit of %d",
			p.BlobBytesPerOwnerMax, uint64(BlobBytesMax))
	case p.VerdictQuorum == 0 || p.VerdictQuorum > VerdictQuorumCeiling:
		return refuse(CodeInvalidArgument, "verdict_quorum", "%d exceeds the limit of %d",
			p.VerdictQuorum, VerdictQuorumCeiling)
	case p.ProofDeadlineMS <= 0 || p.ProofDeadlineMS > LeaseMaxMS:
		return refuse(CodeInvalidArgument, "proof_deadline_ms", "%d is not between 1 and %d",
			p.ProofDeadlineMS, LeaseMaxMS)
	case p.VerdictDeadlineMS <= 0 || p.VerdictDeadlineMS > LeaseMaxMS:
		return refuse(CodeInvalidArgument, "verdict_deadline_ms", "%d is not between 1 and %d",
			p.VerdictDeadlineMS, LeaseMaxMS)
	case p.ProofAttemptsMax == 0 || p.ProofAttemptsMax > ProofAttemptsCeiling:
		return refuse(CodeInvalidArgument, "proof_attempts_max", "%d exceeds the limit of %d",
			p.ProofAttemptsMax, ProofAttemptsCeiling)
	case p.QueueDeadlineMS <= 0 || p.QueueDeadlineMS > QueueDeadlineMaxMS:
		return refuse(CodeInvalidArgument, "queue_deadline_ms", "%d is not between 1 and %d",
			p.QueueDeadlineMS, int64(QueueDeadlineMaxMS))
	case p.BlobCopies == 0 || p.BlobCopies > BlobCopiesCeiling:
		return refuse(CodeInvalidArgument, "blob_copies", "%d exceeds the limit of %d", p.BlobCopies,
			BlobCopiesCeiling)
	}
	return nil
}

// bootstrap names the cluster, its first admin and the nodes that it begins with, once.
func (c *call) bootstrap(m *raftlogv1.Bootstrap) *Error {
	if err := parseName("cluster_id", m.GetClusterId()); err != nil {
		return err
	}
	admin, err := parseAddress("admin", m.GetAdmin())
	if err != nil {
		return err
	}
	node, err := parseAddress("node", m.GetNode())
	if err != nil {
		return err
	}
	policy, err := parsePolicy(m.GetPolicy())
	if err != nil {
		return err
	}
	founders, err := c.parseFounders(m, node)
	if err != nil {
		return err
	}
	admins, err := parseAdmins(admin, m.GetAdmins())
	if err != nil {
		return err
	}
	if c.signer != node {
		return refuse(CodePermissionDenied, "signer", "%s is not the node %s", c.signer, node)
	}
	if c.clusterID != "" {
		if c.clusterID != m.GetClusterId() || !c.may(node, RoleNode) {
			return refuse(CodeAlreadyBootstrapped, "cluster_id", "the cluster id is already %q",
				c.clusterID)
		}
		c.resp.Existing = true
		return nil
	}
	c.clusterID = m.GetClusterId()
	c.policy = policy
	for _, a := range admins {
		c.roles[a] |= 1 << RoleAdmin
	}
	for _, n := range founders {
		c.addNode(n)
	}
	c.emit(Event{Kind: EventAccess})
	return nil
}

// parseAdmins reads the cluster's initial admins.
func parseAdmins(first abi.Address, more [][]byte) ([]abi.Address, *Error) {
	if len(more) >= FirstAdminsMax {
		return nil, refuse(CodeInvalidArgument, "admins", "%d additional admins, the limit is %d",
			len(more), FirstAdminsMax-1)
	}
	list := []abi.Address{first}
	for _, raw := range more {
		a, err := parseAddress("admins", raw)
		if err != nil {
			return nil, err
		}
		list = append(list, a)
	}
	return list, nil
}

// parseFounders reads the nodes that the cluster begins with. Without a list it is the signer
// alone, which votes and runs tasks.
func (c *call) parseFounders(m *raftlogv1.Bootstrap, self abi.Address) ([]Node, *Error) {
	if len(m.GetNodes()) == 0 {
		return []Node{{NodeRecord: NodeRecord{Address: self, Voter: true, Miner: true}}}, nil
	}
	if n := len(m.GetNodes()); n > NodesMax {
		return nil, refuse(CodeInvalidArgument, "nodes", "%d nodes, the limit is %d", n, NodesMax)
	}
	var list []Node
	voters, there := 0, false
	for i, record := range m.GetNodes() {
		r, err := parseNode("nodes", record)
		switch {
		case err != nil:
			return nil, err
		case i > 0 && compareAddresses(list[i-1].Address, r.Address) >= 0:
			return nil, refuse(CodeInvalidArgument, "nodes", "the list is not sorted or has duplicates")
		case r.Endpoint == "" && len(m.GetNodes()) > 1:
			return nil, refuse(CodeInvalidArgument, "nodes",
				"%s has no endpoint, so other nodes cannot reach it", r.Address)
		}
		if r.Voter {
			voters++
		}
		there = there || r.Address == self
		list = append(list, Node{NodeRecord: r, JoinedMS: c.nowMS})
	}
	if !there {
		return nil, refuse(CodeInvalidArgument, "nodes", "%s is not in the list", self)
	}
	if voters == 0 || voters > VotersMax {
		return nil, refuse(CodeVoterLimit, "nodes", "%d voters, expected 1 to %d", voters, VotersMax)
	}
	return list, nil
}

// setRole grants or revokes a role.
func (c *call) setRole(m *raftlogv1.SetRole) *Error {
	if err := c.need(RoleAdmin); err != nil {
		return err
	}
	if err := c.needSigned(); err != nil {
		return err
	}
	who, err := parseAddress("address", m.GetAddress())
	if err != nil {
		return err
	}
	if m.GetRole() < 0 || m.GetRole() > raftlogv1.Role_ROLE_VALIDATOR || !Role(m.GetRole()).Valid() {
		return refuse(CodeInvalidArgument, "role", "role %d is unknown", m.GetRole())
	}
	role := Role(m.GetRole())
	action := "revoke_role"
	if m.GetGrant() {
		action = "grant_role"
	}
	c.note(action, "address", who, "role", role)
	held, known := c.roles[who]
	if held.Has(role) == m.GetGrant() {
		c.resp.Existing = true
		return nil
	}
	if m.GetGrant() && !known && len(c.roles) >= AccountsMax {
		return refuse(CodeAccountTableFull, "address", "%d addresses hold roles", len(c.roles))
	}
	if !m.GetGrant() && role == RoleAdmin && c.adminCount() == 1 {
		return refuse(CodeLastAdmin, "address", "%s is the only admin", who)
	}
	if m.GetGrant() && c.isBonded(who) {
		return refuse(CodeInvalidArgument, "address", "%s is a bonded pool, and can hold no role", who)
	}
	if role == RoleNode {
		return c.setNodeRole(who, m.GetGrant())
	}
	held ^= 1 << role
	c.setRoles(who, held)
	if role == RoleValidator {
		c.setValidator(who, m.GetGrant())
	}
	c.emit(Event{Kind: EventAccess})
	return nil
}

// setNodeRole adds or removes a node by its role alone, the method that predates node records and
// join tokens. Adding is refused once any node has an endpoint. The new record is the same as for a
// node role in an older snapshot; see [State.adopt].
func (c *call) setNodeRole(who abi.Address, grant bool) *Error {
	if !grant {
		return c.dropNode(who)
	}
	if !c.alone() {
		return refuse(CodeTokenRefused, "role", "nodes of this cluster join with a token")
	}
	if err := c.checkRoom(who); err != nil {
		return err
	}
	c.adopt(who)
	c.takeCopies(who)
	c.emit(Event{Kind: EventAccess})
	return nil
}

// setValidator keeps a node's record in sync with its validator role.
func (c *call) setValidator(who abi.Address, grant bool) {
	if old, ok := c.nodes[who]; ok {
		next := *old
		next.Validator = grant
		c.putNode(next)
		c.leave(&next)
	} else if !grant {
		c.dropSeats(who, true)
	}
}

// setRoles stores the roles of an address.
func (s *State) setRoles(who abi.Address, held Roles) {
	if held == 0 {
		delete(s.roles, who)
	} else {
		s.roles[who] = held
	}
	if held.Has(RoleValidator) {
		s.judges[who] = struct{}{}
	} else {
		delete(s.judges, who)
	}
}

// adminCount counts the admins.
func (s *State) adminCount() int {
	n := 0
	for _, held := range s.roles {
		if held.Has(RoleAdmin) {
			n++
		}
	}
	return n
}
