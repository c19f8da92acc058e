package publish

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/seal"
)

// movedQuota is the stored state of a [Move] at one seal.
type movedQuota struct {
	To abi.Address `json:"to"`
	// Quota was taken from the old address at the time ClosedMS, and Granted was given to the new one.
	Quota    uint64 `json:"quota"`
	Granted  uint64 `json:"granted"`
	ClosedMS int64  `json:"closed_ms"`
	// Spent has the old address's questions by node.
	Spent map[abi.Address]spentShare `json:"spent"`
	// Done reports that all steps are complete, including those for the role and the units.
	Done bool `json:"done,omitempty"`
}

// A spentShare is the number of questions at one node. Until it is confirmed, it is at least the
// node's share of the quota.
type spentShare struct {
	Questions uint64 `json:"questions"`
	Confirmed bool   `json:"confirmed,omitempty"`
}

func (q movedQuota) summary(name string) MovedSeal {
	s := MovedSeal{Name: name, Quota: q.Quota, Moved: q.Granted}
	for _, spent := range q.Spent {
		if spent.Confirmed {
			s.Asked += spent.Questions
		} else {
			s.Withheld += spent.Questions
		}
	}
	return s
}

// remainder returns the part of the quota that the old address cannot have used.
func (q movedQuota) remainder() uint64 {
	left := q.Quota
	for _, spent := range q.Spent {
		left -= min(left, spent.Questions)
	}
	return left
}

// checkMove refuses a move that conflicts with an earlier one at the seal.
func (p *publishedSeal) checkMove(move Move) error {
	for from, earlier := range p.Moves {
		switch {
		case from == move.From && earlier.To != move.To &&
			(!earlier.Done || p.Quotas.Accounts[from] == 0):
			return fmt.Errorf("%w: the purchases of %s have gone to %s; once that move is complete, move "+
				"them on from there", client.ErrUsage, from, earlier.To)
		case from == move.To:
			return fmt.Errorf("%w: %s was itself replaced by %s; move to an address that is new",
				client.ErrUsage, from, earlier.To)
		case earlier.To == move.From && !earlier.Done:
			return fmt.Errorf("%w: an earlier move is incomplete; first repeat `cerberus seal move %s %s`",
				client.ErrUsage, from, earlier.To)
		}
	}
	return nil
}

// incompleteMoves returns [SealStatus.Moving].
func (p *publishedSeal) incompleteMoves() []Move {
	var moves []Move
	for _, from := range slices.SortedFunc(maps.Keys(p.Moves), seal.CompareAddresses) {
		if state := p.Moves[from]; !state.Done {
			moves = append(moves, Move{From: from, To: state.To})
		}
	}
	return moves
}

// A sealMove is the part of a [Move] at one seal.
type sealMove struct {
	client *Client
	move   Move
	// seal is the newest record, and family the name that it shares with its kept versions.
	seal   *client.Seal
	family string
	state  movedQuota

	// unconfirmed are the members that have not confirmed the record of [sealMove.close].
	unconfirmed []abi.Address
	// counts has the final counts of the old address by member, under all versions. versions has the
	// IDs of the seals whose receipts pay for them.
	counts   map[abi.Address]uint64
	versions map[abi.Digest]bool
}

// close publishes a record in which the old address has a quota of 0. It does so in every attempt,
// because a restore of the cluster may have undone an earlier one.
func (s *sealMove) close(ctx context.Context) error {
	d, secret, err := s.client.draftRenewal(ctx, s.seal.Name)
	if err != nil {
		return err
	}

	from := s.move.From
	s.state = d.previous.Moves[from]
	if d.previous.Quotas.Accounts[from] > 0 {
		s.takeQuota(d)
	}

	status, err := s.publish(ctx, d, secret, SealTerms{Allow: map[abi.Address]uint64{from: 0}})
	if err != nil {
		return err
	}
	s.seal, s.unconfirmed = status.Seal, status.Unconfirmed()
	return nil
}

// takeQuota adds the old address's quota in the draft's previous record to s.state, with all shares
// as spent. After a change of members, a count can exceed its member's share or belong to a former
// member, and a quota that keeps a remainder is less than the purchase.
func (s *sealMove) takeQuota(d *sealDraft) {
	from, p := s.move.From, d.previous
	e := p.Entitlements[from]
	quota := p.Quotas.Accounts[from]
	if e.Kept {
		quota = e.Total
	}

	spent := map[abi.Address]spentShare{}
	for member, asked := range e.Asked {
		spent[member] = spentShare{Questions: asked, Confirmed: true}
	}
	maps.Copy(spent, s.state.Spent)

	record := d.current.Record
	record.Members = d.formerMembers()
	for _, member := range record.Members {
		share := max(record.Allowance(p.Quotas, member, from).Share, e.Asked[member])
		spent[member] = spentShare{Questions: s.state.Spent[member].Questions + share}
	}

	s.state = movedQuota{
		To: s.move.To, Quota: s.state.Quota + quota, Granted: s.state.Granted,
		ClosedMS: s.client.conn.Now().UnixMilli(), Spent: spent,
	}
}

// grant changes the quota of the new address by the difference between the remainder and the
// earlier grants. booked has the old address's invoiced questions by node. They are a lower bound
// for a member that is absent, has left, or has lost its counts.
func (s *sealMove) grant(ctx context.Context, booked map[abi.Address]uint64) error {
	spent := maps.Clone(s.state.Spent)
	for member, count := range s.counts {
		if !spent[member].Confirmed {
			spent[member] = spentShare{Questions: count, Confirmed: true}
		}
	}
	for node, rows := range booked {
		share, known := spent[node]
		spent[node] = spentShare{max(share.Questions, rows), share.Confirmed || !known}
	}
	s.state.Spent = spent

	d, secret, err := s.client.draftRenewal(ctx, s.seal.Name)
	if err != nil {
		return err
	}
	if err := s.releaseShares(d); err != nil {
		return err
	}

	var terms SealTerms
	switch to, remainder := s.move.To, s.state.remainder(); {
	case remainder > s.state.Granted:
		terms = d.previous.saleTerms(to, remainder-s.state.Granted)
	case remainder < s.state.Granted:
		quota := d.previous.Quotas.Accounts[to]
		terms.Allow = map[abi.Address]uint64{to: quota - min(quota, s.state.Granted-remainder)}
	}
	terms.AllowCopy = s.move.AllowCopy
	s.state.Granted = s.state.remainder()

	_, err = s.publish(ctx, d, secret, terms)
	return err
}

// releaseShares updates the limit on the answers of a linear model. The old address's share at a
// member that has confirmed is replaced by its count there. The answers that were given thus still
// count towards a copy, while the remainder does not count twice.
func (s *sealMove) releaseShares(d *sealDraft) error {
	h, err := s.client.readSecretHistory(d.conn.Cluster, d.previous.SecretID)
	if err != nil || len(h.Granted) == 0 {
		return err
	}

	from := s.move.From
	for member := range s.counts {
		if shares := h.Granted[member].Accounts; shares[from] > 0 {
			shares[from] = min(shares[from], s.state.Spent[member].Questions)
		}
	}
	return s.client.writeSealFile(h.path, h)
}

// publish publishes a draft, and stores s.state with its record.
func (s *sealMove) publish(
	ctx context.Context, d *sealDraft, secret []byte, terms SealTerms,
) (*SealStatus, error) {
	next := *d.previous
	next.Moves = map[abi.Address]movedQuota{}
	maps.Copy(next.Moves, d.previous.Moves)
	next.Moves[s.move.From] = s.state

	d.previous, d.keepDates = &next, true
	return d.renew(ctx, secret, terms)
}

// absent returns the current members whose shares are withheld.
func (s *sealMove) absent() (members []abi.Address) {
	for _, member := range s.seal.Members {
		if spent, known := s.state.Spent[member]; known && !spent.Confirmed {
			members = append(members, member)
		}
	}
	return members
}

// finish records that the move is complete. It follows [sealMove.grant].
func (s *sealMove) finish() error {
	stored, err := s.client.readAuthored(s.seal.Signed.Cluster, s.seal.Name)
	if err != nil {
		return err
	}

	s.state.Done = true
	stored.Published.Moves[s.move.From] = s.state
	return s.client.writeAuthored(stored)
}
