package tasks

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
)

const exportLong = `Export downloads the attestation of a task and writes it to a bundle for
"cerberus verify". If the proof is still being generated, it waits.

The other data that verification needs is saved in your store under --home. With
--full it is also included in the bundle, which can then be verified offline on
any machine.`

// NewAttestation returns the command "cerberus attestation".
func NewAttestation(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "attestation", Short: "Export the attestations of your tasks", Args: cobra.NoArgs,
		Example: "  cerberus attestation export 3fa9c1d2 -o answer.bundle --full",
	}

	var (
		out  string
		full bool
	)

	export := &cobra.Command{
		Use: "export TASK -o FILE", Short: "Write the attestation of a task to a file",
		Example: "  cerberus attestation export 3fa9c1d2 -o answer.bundle --full",
		Long:    exportLong, Args: cobra.ExactArgs(1),
	}

	export.RunE = func(c *cobra.Command, args []string) error {
		if out == "" {
			return usage.Errorf("an output file is required: use -o FILE")
		}
		return env.WithTask(func(ctx context.Context, conn *cli.Conn, id abi.TaskID) error {
			return exportAttestation(ctx, env, conn, id, out, full)
		})(c, args)
	}

	env.AddWait(export)
	export.Flags().StringVarP(&out, "out", "o", "", "output file, which must not exist (required)")
	export.Flags().BoolVar(&full, "full", false,
		"include the module, model, key set, inputs and verifying key")
	c.AddCommand(export)
	return c
}

// exported is what `attestation export --json` prints.
type exported struct {
	Task  string `json:"task"`
	File  string `json:"file"`
	Bytes int    `json:"bytes"`
	// Blobs counts what is in the file beside the bundle.
	Blobs int `json:"blobs"`
}

func exportAttestation(
	ctx context.Context, env *cli.Env, conn *cli.Conn, id abi.TaskID, out string, full bool,
) error {
	pack, err := conn.Export(ctx, id, full)
	if err != nil {
		return err
	}

	data, err := pack.Encode()
	if err != nil {
		return err
	}
	if err := userfile.Create(out, data, 0o644); err != nil {
		return err
	}

	conn.Progress.Done()
	e := exported{Task: id.String(), File: out, Bytes: len(data), Blobs: pack.Len()}
	if env.JSON {
		return env.PrintJSON(e)
	}
	return env.Printf("%s  %s, the bundle and %d blobs\n", e.File, display.Kilobytes(int64(e.Bytes)),
		e.Blobs)
}
