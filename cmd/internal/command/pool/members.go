package pool

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const brainMembersLong = `Members are the accounts whose bonded pools may mine or validate for a Brain: up
to 1792 miners and 256 validators, or anyone. A new Brain has none, and a
transfer clears them. Nodes and admitted pools work for every Brain.

Without flags, the command lists the members and their pools.`

// memberFlags are the flags of `brain members`.
type memberFlags struct{ anyone, listed, add, remove []string }

// NewBrainMembers returns the command "cerberus brain members".
func NewBrainMembers(env *cli.Env) *cobra.Command {
	var f memberFlags
	c := &cobra.Command{
		Use: "members BRAIN", Short: "Show or choose a Brain's miners and validators",
		Long: brainMembersLong, Example: "  cerberus brain members 17 --anyone miner",
		Args: cobra.ExactArgs(1),
		RunE: env.WithClient(func(ctx context.Context, conn *cli.Conn, args []string) error {
			id, numberErr := conn.FindBrain(ctx, args[0])
			changes, err := f.changes(id)
			if err := cmp.Or(numberErr, err); err != nil {
				return err
			}

			for _, req := range changes {
				if err := admin.New(conn.Client).SetBrainMembers(ctx, req); err != nil {
					return err
				}
			}

			return showMembers(ctx, env, conn, id)
		}),
	}

	c.Flags().StringSliceVar(&f.anyone, "anyone", nil, "open a `ROLE`, miner or validator, to anyone")
	c.Flags().StringSliceVar(&f.listed, "listed", nil, "limit a `ROLE` to the listed accounts")
	c.Flags().StringSliceVar(&f.add, "add", nil, "list an account, as `ROLE=ADDRESS`")
	c.Flags().StringSliceVar(&f.remove, "remove", nil, "remove an account, as `ROLE=ADDRESS`")
	env.AddWait(c)
	return c
}

// changes returns a request for each role that the flags name.
func (f memberFlags) changes(
	id abi.BrainID,
) (byRole map[string]*cerberusv1.SetBrainMembersRequest, err error) {
	byRole = map[string]*cerberusv1.SetBrainMembersRequest{}
	request := func(role string) *cerberusv1.SetBrainMembersRequest {
		if invalidRole(role) {
			err = usage.Errorf("invalid role %.50q: choose miner or validator", role)
		}
		if byRole[role] == nil {
			byRole[role] = &cerberusv1.SetBrainMembersRequest{
				Brain: uint32(id), Validators: role == roleValidator,
			}
		}
		return byRole[role]
	}

	for _, role := range f.anyone {
		request(role).Open = true
	}

	for _, role := range f.listed {
		request(role).Close = true
	}

	for i, pair := range append(f.add, f.remove...) {
		role, text, _ := strings.Cut(pair, "=")
		account, parseErr := abi.ParseAddress(text)
		switch req := request(role); {
		case parseErr != nil:
			return nil, usage.Errorf("%.60q is not ROLE=ADDRESS: %w", pair, parseErr)
		case i < len(f.add):
			req.Add = append(req.Add, account[:])
		default:
			req.Remove = append(req.Remove, account[:])
		}
	}

	return byRole, err
}

// brainRole is one role's members as --json prints them.
type brainRole struct {
	Anyone   bool     `json:"anyone"`
	Accounts []string `json:"accounts"`
}

func newBrainRole(m *cerberusv1.BrainMembers) brainRole {
	list := brainRole{Anyone: m.GetAnyone(), Accounts: []string{}}
	for _, account := range m.GetAccounts() {
		list.Accounts = append(list.Accounts, fmt.Sprintf("%#x", account))
	}
	return list
}

func (m brainRole) String() string {
	if m.Anyone {
		return "anyone"
	}
	return cmp.Or(strings.Join(m.Accounts, "\n            "), "only nodes and admitted pools")
}

func showMembers(ctx context.Context, env *cli.Env, conn *cli.Conn, id abi.BrainID) error {
	resp, err := admin.New(conn.Client).Pools(ctx, id, abi.Address{})
	if err != nil {
		return err
	}

	conn.Progress.Done()
	miners := newBrainRole(resp.GetMiners())
	validators := newBrainRole(resp.GetValidators())
	rows := poolRows(resp.GetPools())
	if env.JSON {
		return env.PrintJSON(map[string]any{"miners": miners, "validators": validators, "pools": rows})
	}

	var note string
	if resp.GetStake() == "0" {
		note = "note        the cluster is closed to bonded pools; see `cerberus pool stake`\n"
	}

	return cmp.Or(env.Printf("miners      %s\nvalidators  %s\n%s\n", miners, validators, note),
		printPools(env, rows))
}
