package cli

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// RowFlags are the flags of the commands that read tables.
type RowFlags struct {
	client.RowOptions

	// Strict makes a row without an answer an error: see [RowFlags.Unanswered].
	Strict bool
}

// Add adds the flags of [RowFlags.AddReading], and those that say how to ask about the rows.
func (f *RowFlags) Add(c *cobra.Command) {
	f.AddReading(c)
	together := c.Flags().VarPF(togetherFlag{&f.RowOptions}, "together", "",
		"fill each task with rows, also at a price or a larger error; =false asks each row alone")
	together.NoOptDefVal = "true"
	c.Flags().BoolVar(&f.Strict, "strict", false, "exit with status 6 if any row has no answer")
}

// AddReading adds the flags that say how to read the table.
func (f *RowFlags) AddReading(c *cobra.Command) {
	c.Flags().Var(ColumnsFlag{&f.Columns}, "column", "read a field from a column of another name")
	c.Flags().StringSliceVar(&f.Ignore, "ignore", nil, "columns to leave out of the request")
	c.Flags().StringVar(&f.Decimal, "decimal", "",
		"decimal separator, \".\" or \",\" (default: detected)")
	AddFileFlags(c, &f.Encoding, &f.Sheet)
}

// Given reports whether any flag of [RowFlags.AddReading] is set.
func (f *RowFlags) Given() bool {
	return len(f.Columns)+len(f.Ignore) > 0 || f.Decimal+f.Encoding+f.Sheet != ""
}

// Unanswered returns the error of --strict if rows have no answer.
func (f *RowFlags) Unanswered(refused, rows int) error {
	if !f.Strict || refused == 0 {
		return nil
	}
	return fmt.Errorf("%w for %d of %d rows", gateway.ErrRow, refused, rows)
}

// AddFileFlags adds the flags that say where in a file the table is.
func AddFileFlags(c *cobra.Command, encoding, sheet *string) {
	c.Flags().StringVar(encoding, "encoding", "", "encoding of a non-UTF-8 file (default: detected)")
	c.Flags().StringVar(sheet, "sheet", "", "sheet of a workbook (default: detected)")
}

// togetherFlag is a switch whose false differs from its absence.
type togetherFlag struct{ options *client.RowOptions }

// Set implements pflag.Value.
func (f togetherFlag) Set(text string) error {
	together, err := strconv.ParseBool(text)
	if err != nil {
		return errors.New("write true or false")
	}

	f.options.Together, f.options.Alone = together, !together
	return nil
}

// String implements pflag.Value.
func (f togetherFlag) String() string { return strconv.FormatBool(f.options.Together) }

// Type implements pflag.Value.
func (togetherFlag) Type() string { return "bool" }

// IsBoolFlag tells pflag that the flag needs no value.
func (togetherFlag) IsBoolFlag() bool { return true }

// ColumnsFlag collects the values of --column. A column's name can contain commas, so the flag is
// repeated.
type ColumnsFlag struct{ Columns *map[string]string }

// Set implements pflag.Value.
func (f ColumnsFlag) Set(text string) error {
	field, column, _ := strings.Cut(ingest.Normal(text), "=")
	if field == "" || column == "" {
		return errors.New("write FIELD=COLUMN, such as text=review")
	}
	if _, twice := (*f.Columns)[field]; twice {
		return fmt.Errorf("%.80q already has a column", field)
	}
	if *f.Columns == nil {
		*f.Columns = make(map[string]string)
	}

	(*f.Columns)[field] = column
	return nil
}

// String implements pflag.Value.
func (ColumnsFlag) String() string { return "" }

// Type implements pflag.Value.
func (ColumnsFlag) Type() string { return "FIELD=COLUMN" }
