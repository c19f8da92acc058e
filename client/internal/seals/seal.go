package seals

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/connection"
	"github.com/cerberus-host/cerberus/client/internal/members"
	"github.com/cerberus-host/cerberus/client/internal/retry"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// The kinds of a [Seal].
const (
	KindList  = string(seal.List)
	KindBrain = string(seal.Brain)
)

// ErrNoSeal is returned, together with [base.ErrRefused], when no seal has the given name or
// number.
var ErrNoSeal = errors.New("no such seal")

// Seal describes a list or Brain whose secret stays with nodes that its author chose. The author
// has signed all fields but Brain, Price and Bytes, which are the node's unverified claims. Seals
// are experimental.
type Seal struct {
	Name string `json:"name"`
	// Kind is [KindList] or [KindBrain].
	Kind   string      `json:"kind"`
	Author abi.Address `json:"author"`
	// Serial rises with each change of the seal.
	Serial uint64 `json:"serial"`
	// Date is the day of signing, and LastDay the last day on which the seal is valid, in UTC.
	Date    time.Time `json:"date"`
	LastDay time.Time `json:"last_day"`
	// Members are the nodes that hold the secret and count the questions.
	Members []abi.Address `json:"members"`
	// Subject is the digest of a list's header or of a Brain's module.
	Subject abi.Digest `json:"subject"`
	// Brain is the slot under which questions are booked; 0 if the seal has none.
	Brain abi.BrainID `json:"brain,omitempty"`
	// Price is the price of one question, in units; empty if questions are free.
	Price string `json:"price,omitempty"`
	// Bytes is the size of the seal's blobs.
	Bytes int64 `json:"bytes"`

	// Signed is the verified record.
	Signed *seal.Signed `json:"-"`
	// KeptFor, if not empty, is the name from which a pinned module was followed to this seal.
	KeptFor string `json:"-"`
}

// Options say which seal a client accepts under a name.
type Options struct {
	// Author, if not zero, must have signed the seal, and replaces the pinned author. Otherwise the
	// author is pinned at first use.
	Author abi.Address
	// AcceptNew accepts an author or cluster other than the pinned one. A lower serial of the same
	// author is never accepted.
	AcceptNew bool
}

// Open returns the seal with a name or a slot's number. It verifies the signature, the cluster
// and the last day, and pins the author and the serial.
func Open(ctx context.Context, c *connection.Conn, ref string, opts Options) (_ *Seal, err error) {
	defer c.Closing(ctx, &err)
	s, err := verifiedSeal(ctx, c, ref, opts)
	// During a sale, another call can pin a newer record while this one is on its way.
	for attempt := 1; errors.Is(err, base.ErrVerification) && attempt < retry.AttemptsMax; attempt++ {
		s, err = verifiedSeal(ctx, c, ref, opts)
	}
	return s, err
}

func verifiedSeal(
	ctx context.Context, c *connection.Conn, ref string, opts Options,
) (*Seal, error) {
	conn, err := c.Connect(ctx, opts.AcceptNew)
	if err != nil {
		return nil, err
	}
	s, err := Find(ctx, c, ref)
	if err != nil {
		return nil, err
	}
	if err := s.Signed.Check(conn.Cluster, s.Name, c.Now()); errors.Is(err, seal.ErrExpired) {
		return nil, members.Expired(s.Signed, seal.ErrExpired)
	} else if err != nil {
		return nil, fmt.Errorf("%w: %w", base.ErrVerification, err)
	}
	if err := Remember(c, s.Signed, opts); err != nil {
		return nil, err
	}
	return s, nil
}

// List lists the cluster's seals by name, including expired ones. It verifies their signatures but
// pins nothing.
func List(ctx context.Context, c *connection.Conn) ([]*Seal, error) {
	resp, err := c.Seals.ListSeals(ctx, &cerberusv1.ListSealsRequest{})
	if err != nil {
		return nil, base.WrapRPC("list seals", err)
	}
	list := make([]*Seal, len(resp.GetSeals()))
	for i, m := range resp.GetSeals() {
		if list[i], err = Parse(m); err != nil {
			return nil, err
		}
	}
	return list, nil
}

// Find returns the seal with a name or, failing that, with a slot's number. It verifies only
// the signature and the name.
func Find(ctx context.Context, c *connection.Conn, ref string) (*Seal, error) {
	missing := MissingError(ref)
	if !abi.ValidName(ref) {
		return nil, missing
	}
	resp, err := c.Seals.GetSeal(ctx, &cerberusv1.GetSealRequest{Name: ref})
	switch refusal := base.WrapRPC("get seal "+ref, err); {
	case err == nil:
		s, err := Parse(resp.GetSeal())
		if err == nil && s.Name != ref {
			return nil, fmt.Errorf("%w: the node sent the seal %q for %q", base.ErrVerification, s.Name, ref)
		}
		return s, err
	case !base.RefusedFor(refusal, "unknown_seal"):
		return nil, refusal
	}
	number, err := strconv.ParseUint(ref, 10, 16)
	if err != nil || number == 0 {
		return nil, missing
	}
	list, err := List(ctx, c)
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(list, func(s *Seal) bool { return uint64(s.Brain) == number }); i >= 0 {
		return list[i], nil
	}
	return nil, missing
}

// MissingError is [ErrNoSeal] for a name or number.
type MissingError string

func (e MissingError) Error() string {
	return fmt.Sprintf("no seal is named %q; `cerberus seal show` lists them", string(e))
}

func (MissingError) Unwrap() []error { return []error{ErrNoSeal, base.ErrRefused} }

// Parse verifies the signature of a seal that a node sent.
func Parse(m *cerberusv1.Seal) (*Seal, error) {
	signed, err := seal.Parse(m.GetRecord())
	if err != nil {
		return nil, fmt.Errorf("%w: %w", base.ErrVerification, err)
	}
	if m.GetBrain() > abi.BrainsMax {
		return nil, fmt.Errorf("%w: seal %s has the invalid slot %d", base.ErrVerification, signed.Name,
			m.GetBrain())
	}
	if _, err := typed.ParseAmount(m.GetPrice()); err != nil && m.GetPrice() != "" {
		return nil, fmt.Errorf("%w: the price of seal %s: %w", base.ErrVerification, signed.Name, err)
	}
	return &Seal{
		Name: signed.Name, Kind: string(signed.Kind), Author: signed.Author, Serial: signed.Serial,
		Date: signed.Date, LastDay: signed.LastDay, Members: slices.Clone(signed.Members),
		Subject: signed.Subject, Brain: abi.BrainID(m.GetBrain()), Price: m.GetPrice(),
		Bytes: m.GetBytes(), Signed: signed,
	}, nil
}
