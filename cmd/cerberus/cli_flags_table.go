package main

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// rowFlags are the flags of the commands that read tables.
type rowFlags struct {
	client.RowOptions

	strict bool
}

func (f *rowFlags) add(c *cobra.Command) {
	f.addReading(c)
	c.Flags().BoolVar(&f.Together, "together", false,
		"batch rows into one task, with one proof and one price (default for seals and chats)")
	c.Flags().BoolVar(&f.strict, "strict", false, "exit with status 6 if any row has no answer")
}

// addReading adds the flags that say how to read the table.
func (f *rowFlags) addReading(c *cobra.Command) {
	c.Flags().Var(columnsFlag{&f.Columns}, "column", "read a field from a column of another name")
	c.Flags().StringSliceVar(&f.Ignore, "ignore", nil,
		"columns to leave out of the request")
	c.Flags().StringVar(&f.Decimal, "decimal", "",
		"decimal separator, \".\" or \",\" (default: detected)")
	addFileFlags(c, &f.Encoding, &f.Sheet)
}

// unanswered returns the error of --strict if rows have no answer.
func (f *rowFlags) unanswered(refused, rows int) error {
	if !f.strict || refused == 0 {
		return nil
	}
	return fmt.Errorf("%w for %d of %d rows", gateway.ErrRow, refused, rows)
}

// addFileFlags adds the flags that say where in a file the table is.
func addFileFlags(c *cobra.Command, encoding, sheet *string) {
	c.Flags().StringVar(encoding, "encoding", "", "encoding of a non-UTF-8 file (default: detected)")
	c.Flags().StringVar(sheet, "sheet", "", "sheet of a workbook (default: detected)")
}

// columnsFlag collects the values of --column. A column's name can contain commas, so the flag is
// repeated.
type columnsFlag struct{ columns *map[string]string }

// Set implements pflag.Value.
func (f columnsFlag) Set(text string) error {
	field, column, _ := strings.Cut(ingest.Normal(text), "=")
	if field == "" || column == "" {
		return errors.New("write FIELD=COLUMN, such as text=review")
	}
	if _, twice := (*f.columns)[field]; twice {
		return fmt.Errorf("%.80q already has a column", field)
	}
	if *f.columns == nil {
		*f.columns = make(map[string]string)
	}
	(*f.columns)[field] = column
	return nil
}

// String implements pflag.Value.
func (columnsFlag) String() string { return "" }

// Type implements pflag.Value.
func (columnsFlag) Type() string { return "FIELD=COLUMN" }
