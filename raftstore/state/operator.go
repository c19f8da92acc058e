package state

import (
	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/level"
	"github.com/cerberus-host/cerberus/proofs/attest"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// parseOperator reads the account that receives a node's earnings, which the node's own key must
// have signed. A missing or outdated declaration leaves the account unchanged.
func (s *State) parseOperator(field string, m *raftlogv1.NodeRecord, r *NodeRecord) *Error {
	if s.level < level.Network {
		return nil // the record has no such fields
	}
	since := m.GetAccountSinceMs()
	if len(m.GetAccount()) > 0 {
		account, err := parseAddress(field, m.GetAccount())
		if err != nil {
			return err
		}
		r.Account = account
	}
	switch {
	case since < 0 || since > timeMaxMS:
		return refuse(CodeInvalidArgument, field, "%d is not a valid time", since)
	case since == 0 && len(m.GetAccount())+len(m.GetAccountSignature()) > 0:
		return refuse(CodeInvalidArgument, field, "the operator account has no start time")
	case since > 0 && !s.signedAccount(r.Address, r.Account, since, m.GetAccountSignature()):
		return refuse(CodeNotSigned, field, "%s has not signed that it works for %s", r.Address,
			r.Account)
	}
	r.AccountSinceMS = since
	if old, ok := s.nodes[r.Address]; ok && old.AccountSinceMS >= since {
		r.Account, r.AccountSinceMS = old.Account, old.AccountSinceMS
	}
	return nil
}

func (s *State) signedAccount(node, account abi.Address, sinceMS int64, sig []byte) bool {
	return signedBy(node, attest.AccountDigest(s.clusterID, node, account, sinceMS), sig)
}

// operatorOf returns the account that a node or pool works for, which defaults to its own address.
func (s *State) operatorOf(who abi.Address) abi.Address {
	if n, ok := s.nodes[who]; ok {
		return n.operator()
	}
	if p, ok := s.outside.pools[who]; ok {
		return p.Account
	}
	return who
}

func (n *Node) operator() abi.Address {
	if n.Account.IsZero() {
		return n.Address
	}
	return n.Account
}
