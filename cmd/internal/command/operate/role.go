package operate

import (
	"context"
	"encoding/hex"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/crypto/sha3"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// NewRole returns the command "cerberus role".
func NewRole(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "role", Short: "List, grant and revoke roles, or show your address",
		Example: "  cerberus role whoami\n" +
			"  cerberus role grant 0x31…aa author",
		Args: cobra.NoArgs,
	}

	c.AddCommand(newRoleList(env))
	for _, grant := range []bool{true, false} {
		use := "grant ADDRESS admin|author|client|validator"
		short := "Grant a role to an account (admins)"
		confirmation := "granted the role %s to %s\n"
		if !grant {
			use = "revoke ADDRESS admin|author|client|validator"
			short = "Revoke a role from an account (admins)"
			confirmation = "revoked the role %s from %s\n"
		}

		sub := &cobra.Command{
			Use: use, Short: short, Args: cobra.ExactArgs(2),
			Example: "  cerberus role " + strings.Fields(use)[0] + " 0x31…aa author",
			RunE: func(c *cobra.Command, args []string) error {
				who, err := abi.ParseAddress(args[0])
				if err != nil {
					return usage.Wrap(err)
				}

				role, ok := cerberusv1.Role_value["ROLE_"+strings.ToUpper(args[1])]
				if !ok || role == 0 {
					return usage.Errorf("unknown role %.20q: choose admin, author, client or validator", args[1])
				}

				return env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
					err := admin.New(conn.Client).SetRole(ctx, who, cerberusv1.Role(role), grant)
					if err != nil || !env.Brief() {
						return err
					}

					conn.Progress.Done()
					return env.Printf(confirmation, strings.ToLower(args[1]), who)
				})(c, nil)
			},
		}

		env.AddWait(sub)
		c.AddCommand(sub)
	}

	c.AddCommand(newWhoami(env))
	return c
}

func newWhoami(env *cli.Env) *cobra.Command {
	var checksum bool
	c := &cobra.Command{
		Use: "whoami", Short: "Show the address that you sign with", Args: cobra.NoArgs,
		Example: "  cerberus role whoami",
		RunE: env.WithStore(func(_ context.Context, conn *cli.Conn, _ []string) error {
			address := conn.Address().String()
			if checksum {
				address = withChecksum(conn.Address())
			}
			if env.JSON {
				return env.PrintJSON(map[string]string{"address": address})
			}
			return env.Printf("%s\n", address)
		}),
	}

	c.Flags().BoolVar(&checksum, "checksum", false,
		"use mixed case (EIP-55), so that a mistyped copy is refused")
	return c
}

// withChecksum returns an address in the mixed case of EIP-55.
func withChecksum(a abi.Address) string {
	digits := hex.AppendEncode(nil, a[:])
	hash := sha3.NewLegacyKeccak256()
	hash.Write(digits)
	for i, h := range hex.EncodeToString(hash.Sum(nil))[:len(digits)] {
		if digits[i] >= 'a' && h >= '8' {
			digits[i] -= 'a' - 'A'
		}
	}
	return "0x" + string(digits)
}

// roleRow is an account in the listing.
type roleRow struct {
	Address string   `json:"address"`
	Roles   []string `json:"roles"`
}

// roleList is what `role list --json` prints.
type roleList struct {
	Accounts []roleRow `json:"accounts"`
	// Open is whether accounts without any role may submit tasks.
	Open bool `json:"open_to_clients"`
}

func newRoleList(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "list", Short: "List the accounts that hold roles", Args: cobra.NoArgs,
		Example: "  cerberus role list",
		RunE: env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
			resp, err := admin.New(conn.Client).Roles(ctx)
			if err != nil {
				return err
			}

			conn.Progress.Done()
			out := roleList{Open: resp.GetOpenToClients(), Accounts: []roleRow{}}
			for _, a := range resp.GetAccounts() {
				row := roleRow{Address: "0x" + hex.EncodeToString(a.GetAddress())}
				for _, r := range a.GetRoles() {
					row.Roles = append(row.Roles,
						strings.ToLower(strings.TrimPrefix(r.String(), "ROLE_")))
				}
				out.Accounts = append(out.Accounts, row)
			}

			if env.JSON {
				return env.PrintJSON(out)
			}
			return out.print(env)
		}),
	}

	env.AddWait(c)
	env.AddStale(c)
	return c
}

func (l *roleList) print(env *cli.Env) error {
	t := cli.NewTable("account", "roles")
	for _, r := range l.Accounts {
		t.Row(r.Address, strings.Join(r.Roles, ","))
	}
	if l.Open {
		t.Row("everybody", "client")
	}
	return t.Print(env)
}
