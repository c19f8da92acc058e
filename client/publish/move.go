package publish

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/internal/seal"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// A Move transfers a client's purchases from a lost or leaked identity to a new one.
type Move struct {
	From abi.Address `json:"from"`
	To   abi.Address `json:"to"`
	// AllowCopy is that of [SealTerms].
	AllowCopy bool `json:"-"`
	// NoWait is for tests, which know that all sessions of From have ended and are booked.
	NoWait bool `json:"-"`
}

// Moved is the result of a [Move], including the work of earlier calls for the same move.
type Moved struct {
	Move

	// Repeated reports that the move was already complete, so that nothing has changed.
	Repeated bool        `json:"repeated,omitempty"`
	Seals    []MovedSeal `json:"seals"`
	// Units were issued to the new address, and UnitsLeft remain with the old one.
	Units     string `json:"units"`
	UnitsLeft string `json:"units_left"`
	// Absent lists the members that have not confirmed. The move is complete only without any.
	Absent   []abi.Address `json:"absent,omitempty"`
	Warnings []string      `json:"warnings,omitempty"`
}

// MovedSeal is the part of a [Move] at one seal, in questions.
type MovedSeal struct {
	Name string `json:"name"`
	// Quota is the former quota of the old address, and Asked its use of all versions of the seal.
	Quota uint64 `json:"quota"`
	Asked uint64 `json:"asked"`
	// Withheld has the shares of members that have not confirmed, which count as spent.
	Withheld uint64 `json:"withheld"`
	// Moved was added to the quota of the new address.
	Moved uint64 `json:"moved"`
}

// Move transfers the unused quotas of an account at all of the caller's seals, its client role and
// its units to another account. The old key takes no part. The caller must be the author and an
// admin, and must not change seals with the same store concurrently. No seal is renewed.
//
// The old key may be spending throughout, and any step may fail, so the order matters:
//
//  1. The old account loses its role, and its quota becomes 0 under every name. Names can share
//     their counts, so no count is final before all names are closed.
//  2. The members report their counts. A member that reports on a record serves no older one, so
//     its count is final. The whole share of any other member counts as spent.
//  3. The counted questions are booked, while the old account still has the units for them.
//  4. The new account gets the remainder of each quota, the role, and the units.
//
// Repeating a move performs only its missing steps. The store records each change of a quota
// together with the record that makes it, and the cluster's receipts record the units. If a member
// is absent, Move grants the rest and names it in [Moved.Absent]; a repetition after its return
// grants the unused part of its share.
func (c *Client) Move(ctx context.Context, move Move) (_ *Moved, err error) {
	defer c.conn.Closing(ctx, &err)
	return c.newMover(move).move(ctx)
}

// A mover is one attempt at a [Move].
type mover struct {
	client *Client
	moved  Moved
	ledger moveLedger
	// seals are all that the move covers, and open those at which it is incomplete.
	seals, open []*sealMove
}

func (c *Client) newMover(move Move) *mover {
	return &mover{
		client: c, moved: Moved{Move: move}, ledger: moveLedger{client: c, move: move},
	}
}

func (m *mover) move(ctx context.Context) (*Moved, error) {
	if err := m.checkAccounts(ctx); err != nil {
		return nil, err
	}
	if err := m.findSeals(ctx); err != nil {
		return nil, err
	}

	m.moved.Repeated = len(m.open) == 0
	if !m.moved.Repeated {
		if err := m.run(ctx); err != nil {
			return nil, fmt.Errorf("%w; the move may be incomplete: repeat it, which grants nothing twice",
				err)
		}
	}
	return m.result(ctx)
}

// checkAccounts refuses a move between unsuitable accounts, or by a caller that is no admin.
func (m *mover) checkAccounts(ctx context.Context) error {
	from, to, self := m.moved.From, m.moved.To, m.client.conn.Address()
	if from == to || from.IsZero() || to.IsZero() {
		return fmt.Errorf("%w: a move needs the client's old address and its new one", client.ErrUsage)
	}

	if _, err := m.client.conn.Connect(ctx, false); err != nil {
		return err
	}
	roles, err := m.client.admin.Roles(ctx)
	if err != nil && !errors.Is(err, client.ErrRefused) {
		return err
	}
	isAdmin := func(who abi.Address) bool {
		return slices.ContainsFunc(roles.GetAccounts(), func(a *cerberusv1.Account) bool {
			return string(a.GetAddress()) == string(who[:]) &&
				slices.Contains(a.GetRoles(), cerberusv1.Role_ROLE_ADMIN)
		})
	}
	switch {
	case !isAdmin(self):
		return fmt.Errorf("%w: only an admin can move a purchase, and %s is none; ask the vendor, or "+
			"check --home", client.ErrRefused, self)
	case from == self || to == self:
		return fmt.Errorf("%w: %s is your own address, but a move is for a client's; to replace an "+
			"author's key, see docs/operate/keys.md", client.ErrUsage, self)
	case isAdmin(from):
		return fmt.Errorf("%w: %s is an admin, and could restore its own role and units; first run "+
			"`cerberus role revoke %[2]s admin`", client.ErrRefused, from)
	}
	return nil
}

// findSeals selects the seals of the move. It publishes nothing, so a refused move has no effect.
func (m *mover) findSeals(ctx context.Context) error {
	from := m.moved.From
	err := m.client.eachOwnSeal(ctx, func(s *client.Seal, _ *authored) error {
		return m.addSeal(ctx, s)
	})
	if err != nil || len(m.seals) > 0 {
		return err
	}

	if len(m.moved.Warnings) > 0 {
		return fmt.Errorf("%w: %s", client.ErrRefused, m.moved.Warnings[0])
	}
	return fmt.Errorf("%w: %s has no quota at any of your seals; check the address with `cerberus "+
		"seal show NAME`, and use the --home that made the sale", client.ErrUsage, from)
}

// addSeal adds a seal to the move if the old address has a quota there, or had one.
func (m *mover) addSeal(ctx context.Context, s *client.Seal) error {
	d, err := m.client.draftSeal(ctx, s.Name)
	if err != nil {
		return err
	}
	if d.lost != nil {
		return d.lostQuotasError()
	}

	previous := cmp.Or(d.previous, new(publishedSeal))
	if err := previous.checkMove(m.moved.Move); err != nil {
		return err
	}

	state, begun := previous.Moves[m.moved.From]
	step := &sealMove{
		client: m.client, move: m.moved.Move, seal: s, family: cmp.Or(previous.VersionOf, s.Name),
		state: state,
	}
	switch open := previous.Quotas.Accounts[m.moved.From] > 0 || begun && !state.Done; {
	case open && seal.Day(m.client.conn.Now()).After(s.LastDay):
		m.warnf("%s has expired, so its quota was not moved; if you renew it with `cerberus seal set "+
			"%[1]q`, repeat the move", s.Name)
	case open:
		if _, _, err := m.client.draftRenewal(ctx, s.Name); err != nil {
			return err
		}
		m.seals, m.open = append(m.seals, step), append(m.open, step)
	case begun:
		m.seals = append(m.seals, step)
	}
	return nil
}

// run performs the steps of [Client.Move].
func (m *mover) run(ctx context.Context) error {
	c, move := m.client, m.moved.Move
	if err := c.admin.SetRole(ctx, move.From, cerberusv1.Role_ROLE_CLIENT, false); err != nil {
		return err
	}
	for _, s := range m.open {
		if err := s.close(ctx); err != nil {
			return fmt.Errorf("close the old quota for %s: %w", s.seal.Name, err)
		}
	}

	m.readCounts(ctx)
	if err := m.awaitBookings(ctx); err != nil {
		return err
	}

	for _, s := range m.open {
		if err := s.grant(ctx, m.ledger.bookedRows(s.versions)); err != nil {
			return fmt.Errorf("grant the remainder for %s: %w", s.seal.Name, err)
		}
	}
	if err := c.admin.SetRole(ctx, move.To, cerberusv1.Role_ROLE_CLIENT, true); err != nil {
		return err
	}
	if err := m.ledger.moveUnits(ctx, m.reserve()); err != nil {
		return err
	}

	for _, s := range m.open {
		m.moved.Absent = append(m.moved.Absent, s.absent()...)
	}
	slices.SortFunc(m.moved.Absent, seal.CompareAddresses)
	m.moved.Absent = slices.Compact(m.moved.Absent)
	if len(m.moved.Absent) > 0 {
		return nil
	}

	for _, s := range m.open {
		if err := s.finish(); err != nil {
			return err
		}
	}
	return nil
}

// readCounts asks the members of all open seals for their reports. A member that fails for one name
// may still serve that name's old record, whose questions can count under the other names too. All
// its reports are therefore discarded.
func (m *mover) readCounts(ctx context.Context) {
	m.client.conn.Emit(ctx, base.Event{Phase: "ask the members for their counts"})

	failed := map[abi.Address]bool{}
	for _, s := range m.open {
		for _, member := range s.unconfirmed {
			failed[member] = true
		}
	}

	for _, s := range m.open {
		s.counts = map[abi.Address]uint64{}
		s.versions = map[abi.Digest]bool{s.seal.Signed.ID(): true}
		for _, u := range m.client.SealUsage(ctx, s.seal) {
			if u.Err == nil && !failed[u.Member] {
				s.counts[u.Member] = u.Asked[m.moved.From]
			}
			for _, id := range u.Seals {
				s.versions[id] = true
			}
		}
	}
}

// result describes the state of the whole move.
func (m *mover) result(ctx context.Context) (*Moved, error) {
	from := m.moved.From
	if err := m.ledger.update(ctx); err != nil {
		return nil, err
	}
	purse, free, err := m.ledger.oldAccount(ctx)
	if err != nil {
		return nil, err
	}
	m.moved.Units, m.moved.UnitsLeft = m.ledger.issued.String(), free.String()

	for _, s := range m.seals {
		summary := s.state.summary(s.seal.Name)
		m.moved.Seals = append(m.moved.Seals, summary)
		if summary.Withheld > 0 && s.state.Done {
			m.warnf("%d questions to %s remain withheld, because a member left without reporting its count",
				summary.Withheld, s.seal.Name)
		}
	}

	if free > 0 && len(m.moved.Absent) == 0 {
		m.warnf("%s keeps %s units that no reversible issue covers; to replace them, run `cerberus "+
			"network issue %s %[2]s`", from, free, m.moved.To)
	}
	if len(purse.GetAllowances()) > 0 || purse.GetWorkMonthly() > 0 || len(purse.GetPayer()) > 0 {
		m.warnf("the allowances and the monthly budget of %s do not move; set them again for %s", from,
			m.moved.To)
	}
	return &m.moved, nil
}

func (m *mover) warnf(format string, args ...any) {
	m.moved.Warnings = append(m.moved.Warnings, fmt.Sprintf(format, args...))
}
