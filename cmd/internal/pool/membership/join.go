package membership

import (
	"context"
	"errors"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// JoinOptions describe the pool that a worker is to work for.
type JoinOptions struct {
	// KeyFile has the pool's key. That of a bonded pool is created if it is missing.
	KeyFile string
	// Validator is set for a worker that validates. Any other one mines.
	Validator bool
	// Brain is the one that a bonded pool works for, and BrainRef is how the user referred to it.
	// Without a Brain, the pool is taken as it is.
	Brain    abi.BrainID
	BrainRef string
	// Bond is the least amount to bond, in its canonical spelling. It may be empty.
	Bond string
}

// Joined is the outcome of [Join].
type Joined struct {
	Key  *identity.Key
	Bond BondOutcome
	// Had is the bond before, and Asked that of [JoinOptions].
	Had, Asked typed.Amount
	// Refusal is the node's error if Bond is [BondRefused].
	Refusal error
}

// A BondOutcome says what became of the bond that a worker asked for.
type BondOutcome int

const (
	// BondNotAsked means that the options had no bond.
	BondNotAsked BondOutcome = iota
	// BondAsAsked means that exactly that amount is bonded.
	BondAsAsked
	// BondLarger means that the pool keeps a larger bond.
	BondLarger
	// BondRefused means that the bond could not be raised, but the pool can work with what it has.
	BondRefused
	// BondForfeited means that the bond was left alone, because the pool has forfeited units.
	BondForfeited
)

// Join finds the pool of a worker that starts. With a bond it creates the pool, or raises its bond.
//
// The same options are used at every restart, so Join never withdraws units, and a refusal is not
// an error if the pool can already work.
func Join(ctx context.Context, c *client.Client, o JoinOptions) (*Joined, error) {
	key, err := loadKey(o.KeyFile, o.Brain != 0)
	if err != nil {
		return nil, err
	}

	// This also fails if the node is too old for workers.
	old, err := find(ctx, c, key.Address())
	if err != nil {
		return nil, err
	}

	switch {
	case o.Brain != 0 && o.Bond == "" && old.GetBrain() != uint32(o.Brain):
		return nil, usage.Errorf("you have no pool for Brain %d yet: add --bond UNITS", o.Brain)
	case o.Brain == 0 || o.Bond == "":
		return &Joined{Key: key, Bond: BondNotAsked}, nil
	case old.GetBrain() != 0 && old.GetForfeited() != "0":
		// A faulty machine that restarts must not refill its bond until the account is empty.
		return &Joined{Key: key, Bond: BondForfeited}, nil
	default:
		return raiseBond(ctx, c, key, old, o)
	}
}

// raiseBond gives a pool the worker's role and at least the worker's bond.
func raiseBond(
	ctx context.Context, c *client.Client, key *identity.Key, old *cerberusv1.Pool, o JoinOptions,
) (*Joined, error) {
	had, _ := typed.ParseAmount(old.GetBond()) // A new pool has none.
	asked, err := typed.ParseAmount(o.Bond)
	if err != nil {
		return nil, usage.Wrap(err)
	}

	terms := admin.PoolTerms{
		Miner:     old.GetMiner() || !o.Validator,
		Validator: old.GetValidator() || o.Validator,
		Brain:     o.Brain,
		Bond:      max(had, asked).String(),
		Key:       key,
	}
	canWork := old.GetBrain() == uint32(terms.Brain) && old.GetMiner() == terms.Miner &&
		old.GetValidator() == terms.Validator

	if !canWork && o.Validator {
		if err := checkRerunBrain(ctx, c, o.BrainRef); err != nil {
			return nil, err
		}
	}

	if !canWork || asked > had {
		err = admin.New(c).SetPool(ctx, key.Address(), terms)
	}

	joined := &Joined{Key: key, Bond: BondAsAsked, Had: had, Asked: asked}
	switch {
	case canWork && errors.Is(err, client.ErrRefused):
		joined.Bond = BondRefused
		joined.Refusal = err
	case err != nil:
		return nil, err
	case had > asked:
		joined.Bond = BondLarger
	}
	return joined, nil
}

// checkRerunBrain fails unless a Brain can have work for a bonded validator.
func checkRerunBrain(ctx context.Context, c *client.Client, ref string) error {
	d, err := c.Describe(ctx, ref)
	if err != nil {
		return err
	}

	if d.Manifest().CheckedBy != abi.CheckRerun {
		return usage.Errorf("a bonded validator only repeats runs, and the answers of %s are not "+
			"checked that way: choose another Brain, or run `cerberus mine`", display.Plain(d.Name()))
	}
	return nil
}
