package study

import (
	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/study/party"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/study/credential"
)

const keyLong = `Key prints your member key for an issuer, such as a union or a club. Send it to
the issuer, who puts it on its list of members. It needs no node.

The first call creates a secret in your --home and pins the issuer: you are
offered only the studies that pinned issuers have endorsed. Take the address
from the issuer itself. Later calls print the same key.

The key does not reveal which studies you join or what you answer. The secret
also holds your uncollected pay, and "cerberus keys export" does not include it.`

func newKey(env *cli.Env) *cobra.Command {
	return &cobra.Command{
		Use:     "key ISSUER",
		Short:   "Print your member key for an issuer (experimental)",
		Long:    keyLong,
		Example: "  cerberus study key 0x5b3c4f82288cdd70ff46be10ada651558a877ee0 > me.txt",
		Args:    cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			issuer, err := abi.ParseAddress(args[0])
			if err != nil {
				return usage.Errorf("ISSUER: %w; the issuer gets it from `cerberus role whoami`", err)
			}

			home, err := env.HomeDir()
			if err != nil {
				return err
			}

			key, created, err := party.MemberKey(c.Context(), home, issuer)
			if err != nil {
				return err
			}

			if env.JSON {
				return env.PrintJSON(struct {
					Issuer  abi.Address    `json:"issuer"`
					Key     credential.Key `json:"key"`
					Created bool           `json:"created"`
				}{issuer, key, created})
			}
			if err := env.Printf("%s\n", key); err != nil || !created {
				return err
			}

			return env.NoticeLine("pinned the issuer " + issuer.String() + "; send it this key")
		},
	}
}
