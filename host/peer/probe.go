package peer

import (
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	peerv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/peer/v1"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// A LinkReport is a node's response to a probe.
type LinkReport struct {
	// Linked lists the voters with which the node has working connections in both directions.
	Linked []abi.Address
	// UnreachableAt is the endpoint at which the node fails to connect to the caller, if it does.
	UnreachableAt string
}

// Probe tests the connection to a node, and returns that node's view of its own connections.
func (p *Peers) Probe(ctx context.Context, to raftstore.Member) (LinkReport, error) {
	resp, err := ask(ctx, p, to, callTimeout, &peerv1.ListVotersRequest{}, (*link).ListVoters)
	if err != nil {
		return LinkReport{}, err
	}
	linked, err := parseVoters(to.Address, resp.GetLinked())
	return LinkReport{linked, resp.GetUnreachableAt()}, err
}

// parseVoters checks a list of voters that a node sent.
func parseVoters(from abi.Address, list [][]byte) (voters []abi.Address, _ error) {
	if len(list) > state.VotersMax {
		return nil, fmt.Errorf("%w: %s lists %d voters", ErrAnswer, from, len(list))
	}
	for _, v := range list {
		if len(v) != abi.AddressBytes {
			return nil, fmt.Errorf("%w: %s lists a voter address of %d bytes", ErrAnswer, from, len(v))
		}
		voters = append(voters, abi.Address(v))
	}
	return voters, nil
}
