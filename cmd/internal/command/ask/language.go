package ask

import (
	"bytes"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/cli/models"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/table/input"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

// askBuilt asks a language Brain in a file.
func askBuilt(
	env *cli.Env, c *cobra.Command, file string, r input.Source, f *askFlags,
) (err error) {
	conn, brain, err := models.Open(c.Context(), env, file, f.OpenOptions, f.local)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, conn.Shutdown(c.Context())) }()
	return askLanguage(env, c, conn, brain, r, f)
}

// askLanguage asks a language Brain about one request.
func askLanguage(
	env *cli.Env, c *cobra.Command, conn *cli.Conn, brain *client.Brain, r input.Source, f *askFlags,
) error {
	name := brain.Name()
	ctx := c.Context()
	if brain.Manifest().Task == abi.TaskChat {
		return usage.Errorf("Brain %s holds conversations; use `cerberus chat %[1]s`",
			display.Plain(name))
	}

	err := refuseFlags(c, []string{"key", "attest", "detach", "together"}, name, "a language Brain",
		"Brains that run as tasks")
	if err != nil {
		return err
	}
	if r.IsTableFor(brain) || c.Flags().Changed("row") {
		return usage.Errorf("--local takes one request, but %s is a table", display.Plain(r.Name))
	}

	if len(bytes.TrimSpace(r.Bytes)) == 0 {
		return usage.Errorf("the text is empty")
	}

	opts := client.LanguageOptions{Local: f.local}
	if err := models.NoticeCost(env, conn, brain, opts); err != nil {
		return err
	}

	result, err := conn.Gateway.AskLanguage(ctx, brain, opts, r.Bytes)
	if err != nil {
		return err
	}

	conn.Progress.Done()
	return printAnswer(env, gateway.NewAnswer(brain, result, cli.UserLanguage()))
}

// printLanguageResult prints the answer of a language Brain, of which text is the decoded part.
func printLanguageResult(env *cli.Env, r *client.Result, text string) error {
	if r.Vector != nil {
		numbers := make([]string, len(r.Vector))
		for i, v := range r.Vector {
			numbers[i] = strconv.FormatFloat(float64(v), 'g', -1, 32)
		}
		text = strings.Join(numbers, " ")
	}

	if r.Attestation.State == client.AttestationLocal {
		text += fmt.Sprintf("\n  computed on this machine in %.1f s", r.Timings.Total/1000)
	} else {
		text += fmt.Sprintf("\n  checked: every product, on this machine\n  %s of traffic in %.1f s",
			display.Megabytes(r.Bytes.Upload+r.Bytes.Download), r.Timings.Total/1000)
	}
	if r.Price != "" {
		text += fmt.Sprintf("\n  price %s units, paid by %s", display.Plain(r.Price), r.Payer)
	}

	if r.Truncated {
		text += "\n  warning: the text has too many tokens, so the model saw only its start"
	}

	for _, w := range r.Warnings {
		text += "\n  warning: another node took over: " + w
	}

	return env.Printf("%s\n", text)
}
