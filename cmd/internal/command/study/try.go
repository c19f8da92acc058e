package study

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/study/design"
	"github.com/cerberus-host/cerberus/internal/study"
	"github.com/cerberus-host/cerberus/internal/study/report"
)

const tryLong = `Try rehearses a study of sites on this machine, with one table for each site.
It prints the checks at which "cerberus study join" would stop, and the report
that the study would give, beside the ordinary fit of all rows together. The
file's list of sites may be empty. Nothing is sent or stored.

For a private study it adds noise, spends no budget, and warns if the noise is
too large for the data, or for its rare values. One table is enough for that.
The output shows the rows without the study's guarantee, so keep it on this
machine.

--column, --value, --person and --absent apply to all tables, unless they begin
with a table's name and a colon, as in --value south.csv:sex:1=male.

Studies are experimental.`

func newTry(env *cli.Env) *cobra.Command {
	var table tableFlags
	c := &cobra.Command{
		Use:     "try FILE TABLE...",
		Short:   "Rehearse a study on local tables",
		Long:    tryLong,
		Example: "  cerberus study try heart.json north.csv south.csv",
		Args:    cobra.RangeArgs(2, 1+study.SitesMax),
		RunE: func(_ *cobra.Command, args []string) error {
			return tryStudy(env, args[0], args[1:], &table)
		},
	}

	table.add(c)
	table.addCodes(c)
	table.addAbsent(c)
	return c
}

// rehearsedTable describes one table of a rehearsal.
type rehearsedTable struct {
	File        string   `json:"file"`
	Rows        int      `json:"rows"`
	LeftOut     int      `json:"left_out"`
	Partial     int      `json:"partial,omitempty"`
	NotRead     []string `json:"not_read,omitempty"`
	Notes       []string `json:"notes,omitempty"`
	Disclosures []string `json:"disclosures,omitempty"`
}

func tryStudy(env *cli.Env, path string, files []string, flags *tableFlags) error {
	s, tables, err := design.ReadRehearsal(path, files, &flags.TableOptions)
	if err != nil {
		return err
	}

	views := make([]rehearsedTable, len(tables))
	for i, t := range tables {
		views[i] = rehearsedTable{
			File: files[i], Rows: t.Rows, LeftOut: t.LeftOut, Partial: t.Partial, NotRead: t.NotRead,
			Notes: t.Notes, Disclosures: t.Disclosures(),
		}
	}

	joint, pooled, err := s.Rehearse(tables)
	if err = errors.Join(err, noticeUnchecked(env, s)); err != nil {
		return err
	}

	if env.JSON {
		return env.PrintJSON(struct {
			Tables  []rehearsedTable `json:"tables"`
			Results *study.Results   `json:"results"`
			Pooled  *study.Results   `json:"pooled"`
		}{views, joint, pooled})
	}

	var b strings.Builder
	for _, v := range views {
		v.write(&b)
	}

	return env.Printf("%s\n%s", &b, (&report.Report{Study: s, Results: joint, Pooled: pooled}).Text())
}

func (v *rehearsedTable) write(b *strings.Builder) {
	unit := "rows"
	if v.Rows == 1 {
		unit = "row"
	}

	fmt.Fprintf(b, "%s: %d %s%s.\n", v.File, v.Rows, unit,
		study.DescribeIncomplete(v.LeftOut, v.Partial))
	if v.NotRead != nil {
		fmt.Fprintf(b, "  Not read: %s.\n", strings.Join(v.NotRead, ", "))
	}

	for _, note := range v.Notes {
		fmt.Fprintf(b, "  %s\n", note)
	}

	if v.Disclosures != nil {
		b.WriteString("  Without --allow-small-groups, join would stop:\n")
	}
	for _, text := range v.Disclosures {
		fmt.Fprintf(b, "  - %s\n", text)
	}
}
