package study

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/study/party"
)

const membersLong = `Members makes an issuer's list from a table (CSV, xlsx or JSON rows). You are
the issuer. It needs no node.

The column "key" has the keys that members got from "cerberus study key". Up to
four other columns are attributes: whole numbers, such as a year of birth or a
branch, to which a study can be restricted. Anyone who fetches the list sees the
attributes of every key, so leave out names and numbers that identify a person.

The list also carries a new setup for the members' proofs, whose secret is
discarded. A study names the list by its digest, so each run makes another list.`

// memberList is the command's JSON output.
type memberList struct {
	File       string      `json:"file"`
	Issuer     abi.Address `json:"issuer"`
	Members    abi.Digest  `json:"members"`
	Count      int         `json:"count"`
	Attributes []string    `json:"attributes"`
	NotRead    []string    `json:"not_read"`
}

func newMembers(env *cli.Env) *cobra.Command {
	var (
		o   party.MemberOptions
		out string
	)

	c := &cobra.Command{
		Use:   "members TABLE",
		Short: "Make an issuer's list of members (experimental)",
		Long:  membersLong,
		Example: "  cerberus study members members.csv --out union.members\n" +
			"  cerberus study members staff.xlsx --attributes born,branch",
		Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			path := args[0]
			table, err := party.ReadMemberFile(path, o)
			if err != nil {
				return err
			}

			name := strings.TrimSuffix(filepath.Base(path), filepath.Ext(path)) + ".members"
			return env.WithStore(func(_ context.Context, own *cli.Conn, _ []string) error {
				return writeMembers(c.Context(), env, own.Address(), table, cmp.Or(out, name))
			})(c, args)
		},
	}

	c.Flags().StringVarP(&out, "out", "o", "", "output file (default: the table's name with .members)")
	c.Flags().StringSliceVar(&o.Attributes, "attributes", nil,
		"`COLUMNS` to publish, or \"\" for none (default: all but the keys)")
	cli.AddFileFlags(c, &o.Encoding, &o.Sheet)
	return c
}

func writeMembers(
	ctx context.Context, env *cli.Env, issuer abi.Address, table *party.MemberTable, out string,
) error {
	digest, err := table.WriteList(ctx, env.Home, issuer, out)
	if err != nil {
		return err
	}

	if err := env.NoticeLine(table.SheetNotice); err != nil {
		return err
	}

	if table.Hidden > 0 {
		err := env.NoticeLine(fmt.Sprintf("the list includes %d rows that the sheet hides", table.Hidden))
		if err != nil {
			return err
		}
	}

	made := memberList{
		File: out, Issuer: issuer, Members: digest, Count: len(table.Members),
		Attributes: append([]string{}, table.Attributes...),
		NotRead:    append([]string{}, table.NotRead...),
	}

	if env.JSON {
		return env.PrintJSON(made)
	}

	names := func(columns []string) string {
		return cmp.Or(display.Plain(strings.Join(columns, ", ")), "none")
	}
	return env.Printf("wrote %s with %d members\nPublic for every key: %s. Not read: %s.\n"+
		"A study of these members has in its file:\n  \"issuer\": \"%s\",\n  \"members\": \"%s\",\n",
		out, made.Count, names(made.Attributes), names(made.NotRead), issuer, made.Members)
}
