package main

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/table/output"
)

// addGarbled adds the flag of the commands that ask sealed Brains.
func addGarbled(c *cobra.Command, mode *client.GarbledMode) {
	c.Flags().Var(garbledFlag{mode}, "garbled", "use garbled rows: auto (default), always or never")

	modes := []cobra.Completion{
		string(client.GarbledAuto), string(client.GarbledAlways), string(client.GarbledNever),
	}
	// It fails only for a flag that is absent or has a completion already.
	_ = c.RegisterFlagCompletionFunc("garbled",
		cobra.FixedCompletions(modes, cobra.ShellCompDirectiveNoFileComp))
}

// garbledFlag is the value of --garbled.
type garbledFlag struct{ mode *client.GarbledMode }

// Set implements pflag.Value. It refuses an empty value, so that an unset shell variable cannot
// turn always into auto.
func (f garbledFlag) Set(text string) error {
	mode := client.GarbledMode(text)
	if mode == "" || mode.Check() != nil {
		return errors.New("must be auto, always or never")
	}

	*f.mode = mode
	return nil
}

// String implements pflag.Value.
func (f garbledFlag) String() string { return string(*f.mode) }

// Type implements pflag.Value.
func (garbledFlag) Type() string { return "WHEN" }

// garbledNotice says who may see the results of a Brain with garbled rows. It is "" for others.
func garbledNotice(rowBytes int, always bool) string {
	switch {
	case rowBytes == 0:
		return ""
	case !always:
		return gateway.AutoAdvice
	}
	return fmt.Sprintf("each row downloads %s; %s", display.Megabytes(int64(rowBytes)), gateway.GarbledAdvice)
}

// protocolLine names the protocol of a sealed Brain's result.
func protocolLine(r *client.Result) string {
	if r.Protocol != client.ProtocolGarbled {
		return "  protocol: CKKS\n"
	}
	return "  protocol: garbled (experimental), " + display.Megabytes(r.Bytes.Download) + " downloaded\n"
}

// protocolsOf counts the answers of a sealed Brain's table, including those of earlier runs.
func protocolsOf(p output.Progress) gateway.Protocols {
	return gateway.Protocols{CKKS: p.Rows - p.Refused - p.Garbled, Garbled: p.Garbled}
}

// protocolsText describes the protocols of a table, whose garbled answers each have rowBytes.
func protocolsText(used gateway.Protocols, rowBytes int) string {
	var parts []string
	if used.CKKS > 0 {
		parts = append(parts, "CKKS for "+display.Counted(used.CKKS, "row"))
	}
	if used.Garbled > 0 {
		parts = append(parts, fmt.Sprintf("garbled (experimental) for %s, %s downloaded",
			display.Counted(used.Garbled, "row"), display.Megabytes(int64(used.Garbled)*int64(rowBytes))))
	}
	return "protocol: " + strings.Join(parts, "; ")
}
