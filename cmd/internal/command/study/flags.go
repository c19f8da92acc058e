package study

import (
	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/study/party"
)

// addNames adds the flag for the user's names of sites.
func addNames(c *cobra.Command, file *string) {
	c.Flags().StringVar(file, "names", "",
		"table with the address and name of each site that you know")
}

// tableFlags are the flags of the commands that read a table.
type tableFlags struct{ party.TableOptions }

// add adds the flags for the format of the file.
func (f *tableFlags) add(c *cobra.Command) {
	cli.AddDecimal(c, &f.Decimal)
	cli.AddFileFlags(c, &f.Encoding, &f.Sheet)
}

// addCodes adds the flags that translate a site's own names for columns and values.
func (f *tableFlags) addCodes(c *cobra.Command) {
	c.Flags().Var(cli.ColumnsFlag{Columns: &f.Columns}, "column",
		"read a study's column from one of another name")
	c.Flags().StringArrayVar(&f.Values, "value", nil,
		"translate a `COLUMN:CODE=VALUE`; no VALUE means missing")
	c.Flags().StringArrayVar(&f.Persons, "person", nil,
		"read only the first row for each value of this `column`")
}

// addAbsent adds the flag for the columns that a site lacks.
func (f *tableFlags) addAbsent(c *cobra.Command) {
	c.Flags().StringArrayVar(&f.Absent, "absent", nil,
		"count a `column` of a private study as missing in all rows")
}
