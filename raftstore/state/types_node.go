package state

import (
	"bytes"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
)

// NodeRecord is a node's description of itself; see raftlog.v1.NodeRecord. Records can be compared
// with ==.
type NodeRecord struct {
	// Address is the node's identity: in the log, in raft and in its certificates.
	Address abi.Address
	// Endpoint is HOST:PORT, where other nodes reach it; "" for a node that is alone.
	Endpoint string
	// Voter, Miner and Validator are the node's duties: vote in raft once it has caught up, run
	// tasks, judge proofs. A node that is a validator holds [RoleValidator], and vice versa.
	Voter     bool
	Miner     bool
	Validator bool
	// Region is the name of the region that the operator declared, or "".
	Region string
	// RegionSignature is the node key's over the declaration. It was checked before the record
	// was proposed, and is zero without a region.
	RegionSignature [SignatureBytes]byte
	// Account is the operator's account, or zero if the node works for itself.
	Account abi.Address
	// AccountSinceMS is when the node declared Account, by its own clock, or 0 if it never did.
	AccountSinceMS int64
}

// Node is a member of the cluster.
type Node struct {
	NodeRecord

	// JoinedMS is the log time at which it joined; 0 for a node that predates the table of nodes.
	JoinedMS int64
	// Released is set when the leader has released the leases of the unresponsive node. It is
	// cleared when the node leases a task or submits its record, even unchanged.
	Released bool
	// SpeedMilli is how many rounds of a validator's challenge it computes in a thousand
	// seconds, as the log timed the latest one, at SpeedMS; 0 until it was measured.
	SpeedMilli uint64
	SpeedMS    int64
}

func compareNodes(a, b *Node) int { return bytes.Compare(a.Address[:], b.Address[:]) }

// InRegions reports whether a node in region may receive data bound to regions. An empty list
// allows every node; a node without a region gets no bound data.
func InRegions(regions []string, region string) bool {
	return len(regions) == 0 || slices.Contains(regions, region)
}

// within reports whether every place that inner allows is one that outer allows.
func within(inner, outer []string) bool {
	if len(outer) == 0 {
		return true
	}
	return len(inner) > 0 && !slices.ContainsFunc(inner, func(r string) bool {
		return !slices.Contains(outer, r)
	})
}

// token lets one node join; it is kept under the digest of its secret.
type token struct {
	digest    abi.Digest
	expiresMS int64
	// voter, miner and validator are the duties that the joining node may have.
	voter     bool
	miner     bool
	validator bool
}

func compareTokens(a, b token) int { return bytes.Compare(a.digest[:], b.digest[:]) }

// ChallengeIDBytes is the length of a challenge's id, and of the salt of its commitment.
const ChallengeIDBytes = 16

// Challenge measures a miner's speed. It exists until its validator settles it or it expires.
type Challenge struct {
	ID [ChallengeIDBytes]byte
	// Validator issues the challenge, and Miner answers it.
	Validator abi.Address
	Miner     abi.Address
	// Plan is executed Rounds times, first on inputs expanded from Seed, then on the previous
	// round's outputs.
	Plan   abi.Digest
	Seed   abi.Digest
	Rounds uint32
	// Commitment is SHA-256 over salt and answer.
	Commitment abi.Digest
	// IssuedMS is the log time of the question. DeadlineMS is the one up to which the miner may
	// answer, or, once it has answered, the validator may settle.
	IssuedMS   int64
	DeadlineMS int64
	// Answer and AnsweredMS are zero until the miner has answered.
	Answer     abi.Digest
	AnsweredMS int64
}

func compareChallenges(a, b *Challenge) int { return bytes.Compare(a.ID[:], b.ID[:]) }
