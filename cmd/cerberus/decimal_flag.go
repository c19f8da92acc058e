package main

import (
	"errors"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/internal/ingest"
)

// addDecimal adds the flag --decimal.
func addDecimal(c *cobra.Command, decimal *ingest.Decimal) {
	c.Flags().Var(decimalFlag{decimal}, "decimal", `decimal separator, "." or "," (default: detected)`)
}

// decimalFlag is the value of --decimal.
type decimalFlag struct{ decimal *ingest.Decimal }

func (decimalFlag) Type() string { return "string" }

func (f decimalFlag) String() string {
	if *f.decimal == 0 {
		return ""
	}
	return string(rune(*f.decimal))
}

func (f decimalFlag) Set(text string) error {
	switch text {
	case "":
		*f.decimal = 0
	case ".", ",":
		*f.decimal = ingest.Decimal(text[0])
	default:
		return errors.New(`use "." or ","`)
	}
	return nil
}
