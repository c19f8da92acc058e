package ask

import (
	"cmp"
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/table/job"
	"github.com/cerberus-host/cerberus/cmd/internal/table/output"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/atomicfile"
)

// defaultOut is the value of --out that --out-dir implies.
const defaultOut = "scores.csv"

// checkOutDir checks --out-dir. With that flag, --out is the pattern of the output's name until
// [tableRun.nameOutput] replaces it.
func (f *askFlags) checkOutDir(c *cobra.Command) error {
	if !c.Flags().Changed("out-dir") {
		return nil
	}
	if f.outDir == "" {
		return usage.Errorf("--out-dir is empty; name a directory")
	}

	f.out = cmp.Or(f.out, defaultOut)
	if name := filepath.Base(f.out); name != f.out {
		return usage.Errorf("with --out-dir, --out takes a name without a directory, such as %s",
			display.Plain(name))
	}
	return nil
}

// outFlag returns the flag that has asked for an output file.
func (f *askFlags) outFlag() string {
	if f.outDir != "" {
		return "--out-dir"
	}
	return "--out"
}

// nameOutput sets --out to the file in --out-dir that belongs to this input, model and options.
func (t *tableRun) nameOutput(conn *cli.Conn, run output.Run) error {
	f := t.flags
	// A repaired input has another name, so the rows before the error would be paid for twice.
	if err := t.table.Err(); err != nil {
		return fmt.Errorf("%w; no row was asked", err)
	}
	if err := atomicfile.MkdirAll(f.outDir, 0o777); err != nil {
		return usage.Errorf("--out-dir: %w", err)
	}

	extension := filepath.Ext(f.out)
	options := []string{"out", extension, run.Options}
	for _, name := range run.Names {
		options = append(options, "column="+name)
	}
	types, err := json.Marshal(run.Copied)
	if err != nil {
		return fmt.Errorf("encode the types of the copied columns: %w", err)
	}
	options = append(options, string(types))

	checks := f.OpenOptions
	checks.AllowDevelopmentSetup = t.AllowDevelopment
	spec := job.NewSpec(t.brain, checks, t.table.Content.Digest(), options...)
	name := job.KeysOf(conn.Client).Name(spec)
	f.out = filepath.Join(f.outDir, strings.TrimSuffix(f.out, extension)+"-"+name.String()+extension)
	return nil
}
