package state

import (
	"cmp"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
)

// seatRecord is a seat as it is written.
type seatRecord struct {
	row    seatRow
	holder abi.Address
	usedMS int64
}

func compareSeats(a, b seatRecord) int {
	validators := func(r seatRow) int {
		if r.validators {
			return 1
		}
		return 0
	}
	return cmp.Or(cmp.Compare(a.row.brain, b.row.brain),
		cmp.Compare(validators(a.row), validators(b.row)),
		compareAddresses(a.holder, b.holder))
}

// servedClient is a client that has tasks waiting, and its latest lease.
type servedClient struct {
	client abi.Address
	last   Index
}

func compareServed(a, b servedClient) int { return compareAddresses(a.client, b.client) }

// clusterImage holds the tables of multi-node clusters, as sorted lists.
type clusterImage struct {
	nodes      []*Node
	tokens     []token
	seats      []seatRecord
	challenges []*Challenge
	served     []servedClient
}

func (f *Frozen) clusterImage() clusterImage {
	var im clusterImage
	for _, n := range f.nodes {
		im.nodes = append(im.nodes, n)
	}
	for _, t := range f.tokens {
		im.tokens = append(im.tokens, t)
	}
	for row, seats := range f.seats {
		for who, used := range seats {
			im.seats = append(im.seats, seatRecord{row, who, used})
		}
	}
	for _, x := range f.challenges {
		im.challenges = append(im.challenges, x)
	}
	for client, last := range f.served {
		im.served = append(im.served, servedClient{client, last})
	}
	slices.SortFunc(im.served, compareServed)
	slices.SortFunc(im.nodes, compareNodes)
	slices.SortFunc(im.tokens, compareTokens)
	slices.SortFunc(im.seats, compareSeats)
	slices.SortFunc(im.challenges, compareChallenges)
	return im
}

func (im *clusterImage) checkOrder(c *coder) {
	ascending(c, "nodes", im.nodes, compareNodes)
	ascending(c, "tokens", im.tokens, compareTokens)
	ascending(c, "seats", im.seats, compareSeats)
	ascending(c, "challenges", im.challenges, compareChallenges)
	ascending(c, "served clients", im.served, compareServed)
}

// restore fills the tables of a state.
func (im *clusterImage) restore(s *State) {
	for _, n := range im.nodes {
		s.nodes[n.Address] = n
	}
	for _, t := range im.tokens {
		s.tokens[t.digest] = t
	}
	for _, x := range im.seats {
		s.seats.use(x.row, x.holder, x.usedMS)
	}
	for _, x := range im.challenges {
		s.challenges[x.ID] = x
	}
	for _, x := range im.served {
		s.served[x.client] = x.last
	}
}

// adoptNodes makes the table of nodes of a state whose version has none: each address with the node
// role holds every blob. The same log, applied by this version, leads to the same state.
func (s *State) adoptNodes() {
	for _, a := range sortedAccounts(s.roles) {
		if a.Roles.Has(RoleNode) && len(s.nodes) < NodesMax {
			s.adopt(a.Address)
		}
	}
	everybody := s.everyNode(nil)
	for _, b := range s.blobs {
		b.Holders = everybody
	}
}

func (im *clusterImage) code(c *coder) {
	list(c, &im.nodes, NodesMax, pointer(codeNode))
	list(c, &im.tokens, TokensMax, codeToken)
	list(c, &im.seats, abi.BrainsMax*(MinersPerBrainMax+ValidatorsPerBrainMax), codeSeat)
	list(c, &im.challenges, ChallengesMax, pointer(codeChallenge))
	list(c, &im.served, LiveTasksCeiling, func(c *coder, x *servedClient) {
		c.fixed(x.client[:])
		c.index(&x.last)
	})
}

func codeNode(c *coder, n *Node) {
	c.fixed(n.Address[:])
	c.str(&n.Endpoint, EndpointBytesMax)
	c.boolean(&n.Voter)
	c.boolean(&n.Miner)
	c.boolean(&n.Validator)
	c.str(&n.Region, abi.NameBytesMax)
	if n.Region != "" {
		c.fixed(n.RegionSignature[:])
	}
	c.time(&n.JoinedMS)
	c.boolean(&n.Released)
	c.u64(&n.SpeedMilli)
	c.time(&n.SpeedMS)
	if c.version >= snapshotNetwork {
		c.fixed(n.Account[:])
		c.time(&n.AccountSinceMS)
	}
}

func codeToken(c *coder, t *token) {
	c.fixed(t.digest[:])
	c.time(&t.expiresMS)
	c.boolean(&t.voter)
	c.boolean(&t.miner)
	c.boolean(&t.validator)
}

func codeSeat(c *coder, x *seatRecord) {
	c.u16((*uint16)(&x.row.brain))
	c.boolean(&x.row.validators)
	c.fixed(x.holder[:])
	c.time(&x.usedMS)
}

func codeChallenge(c *coder, x *Challenge) {
	c.fixed(x.ID[:])
	c.fixed(x.Validator[:])
	c.fixed(x.Miner[:])
	c.fixed(x.Plan[:])
	c.fixed(x.Seed[:])
	c.u32(&x.Rounds)
	c.fixed(x.Commitment[:])
	c.time(&x.IssuedMS)
	c.time(&x.DeadlineMS)
	c.fixed(x.Answer[:])
	c.time(&x.AnsweredMS)
}

func codeRegions(c *coder, v *[]string) {
	list(c, v, RegionsMax, func(c *coder, r *string) { c.str(r, abi.NameBytesMax) })
}

func codeAddress(c *coder, a *abi.Address) { c.fixed(a[:]) }
