package study

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/report"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/study/brain"
	"github.com/cerberus-host/cerberus/cmd/internal/study/party"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
	"github.com/cerberus-host/cerberus/internal/study"
	"github.com/cerberus-host/cerberus/internal/study/protocol"
	"github.com/cerberus-host/cerberus/internal/study/synthetic"
)

const resultLong = `Result prints the report of a finished study (experimental). It opens the
aggregators' shares and checks their sum against the signed commitments. Only the
study's readers can do so: its owner, and its sites or aggregators.

Given a result file from --out, it verifies that file and needs no cluster.
Anyone who has the file can read all the sums.

--brain turns a linear or logistic regression into a Brain that takes the study's
columns, and writes NAME.wasm, NAME.model and the directory NAME. The Brain holds
no row, but nodes and all who may ask it can read its coefficients. A regression
with "by_site" needs --calibrate, which fits the intercept to your own table.
The Brain then reveals that intercept.

--synthetic writes made-up rows that have the distributions of a private study.
They keep only relations between two columns, and give no valid p values.`

// resultFlags are the flags of `study result`.
type resultFlags struct {
	out, csv, html, brain, names string
	analysis                     int
	synthetic, calibrate         string
	rows                         int
	// table says how to read the table of calibrate.
	table tableFlags
}

func newResult(env *cli.Env) *cobra.Command {
	var f resultFlags
	c := &cobra.Command{
		Use:   "result (STUDY | FILE)",
		Short: "Print a study's report, and save it or its model",
		Long:  resultLong,
		Example: "  cerberus study result heart-2027 --out heart.result --html heart.html\n" +
			"  cerberus study result heart.result --csv heart.csv --brain heart\n" +
			"  cerberus study result heart.result --brain heart --calibrate patients.csv\n" +
			"  cerberus study result census.result --synthetic rows.csv",
		Args: cobra.ExactArgs(1),
	}

	c.RunE = func(c *cobra.Command, args []string) error {
		if err := checkResultFlags(c); err != nil {
			return err
		}

		if !strings.ContainsAny(args[0], `./\`) { // A study's name has none of these.
			if err := checkRole(env, c, args[0], (*party.Person).CheckReader); err != nil {
				return err
			}
			return withStudies(env, func(ctx context.Context, s *party.Session, _ []string) error {
				file, err := s.Result(ctx, args[0])
				if err != nil {
					return err
				}
				return showResult(ctx, env, args[0], file, f)
			})(c, args)
		}

		file, err := userfile.Read(args[0], protocol.ResultBytesMax)
		if err != nil {
			return err
		}
		if !protocol.IsResult(file) {
			return usage.Errorf("%s is not a result file; pass a study's name, or a file from --out",
				display.Plain(args[0]))
		}
		return showResult(c.Context(), env, args[0], file, f)
	}

	flags := c.Flags()
	flags.StringVarP(&f.out, "out", "o", "", `write the result file for "cerberus verify"`)
	flags.StringVar(&f.csv, "csv", "", "write the estimates to this file, for R or a spreadsheet")
	flags.StringVar(&f.html, "html", "", "write the report to this file, as one page")
	addNames(c, &f.names)
	flags.StringVar(&f.brain, "brain", "", "create a Brain with this name, or DIRECTORY/NAME")
	flags.IntVar(&f.analysis, "analysis", 0,
		"with --brain: the regression's number in the report (default: the only one)")
	flags.StringVar(&f.calibrate, "calibrate", "", "with --brain: fit the intercept to this `table`")
	f.table.add(c)
	f.table.addCodes(c)
	flags.StringVar(&f.synthetic, "synthetic", "",
		"write a private study's synthetic table to this `file`")
	flags.IntVar(&f.rows, "rows", 0, "with --synthetic: the number of rows (default: the study's)")
	cli.GroupFlags(c, cli.FlagGroup{
		Title: "Flags for the table of --calibrate", Names: calibrationFlags(),
	})
	return c
}

func calibrationFlags() []string {
	return []string{"column", "value", "person", "sheet", "encoding", "decimal"}
}

// checkResultFlags refuses a flag without the one that it refines.
func checkResultFlags(c *cobra.Command) error {
	needs := [][2]string{{"analysis", "brain"}, {"calibrate", "brain"}, {"rows", "synthetic"}}
	for _, name := range calibrationFlags() {
		needs = append(needs, [2]string{name, "calibrate"})
	}

	for _, pair := range needs {
		if c.Flags().Changed(pair[0]) && c.Flags().Lookup(pair[1]).Value.String() == "" {
			return usage.Errorf("--%s applies only with --%s", pair[0], pair[1])
		}
	}
	return nil
}

// chooseModel returns the regression for --brain, and its calibration if --calibrate asks for one.
func chooseModel(
	env *cli.Env, result *verifiedResult, f *resultFlags,
) (*brain.Model, *study.Calibration, error) {
	model, err := brain.Choose(result.report.Study, result.Results, f.analysis, f.calibrate != "")
	if err != nil {
		return nil, nil, usage.Wrap(err)
	}
	if f.calibrate == "" {
		return model, nil, nil
	}

	c, err := party.ReadTableFile(f.calibrate, &f.table.TableOptions, model.Calibrate)
	if err != nil {
		return nil, nil, err
	}
	for _, note := range c.Notes {
		err = errors.Join(err, env.NoticeLine(note))
	}

	notice := fmt.Sprintf("the intercept %.4g is fitted to %s of %s; the Brain reveals it, and so "+
		"the outcome's rate or mean in those rows",
		c.Intercept, display.Counted(c.Rows, "row"), f.calibrate)
	return model, c, errors.Join(err, env.NoticeLine(notice))
}

// showResult verifies a result file, writes the requested files and prints the report.
func showResult(ctx context.Context, env *cli.Env, name string, file []byte, f resultFlags) error {
	result, err := verifyResult(name, file)
	if err != nil {
		return err
	}
	result.report.Names, err = party.ReadNames(f.names)
	if err != nil {
		return err
	}

	var model *brain.Model
	var calibration *study.Calibration
	if f.brain != "" {
		model, calibration, err = chooseModel(env, result, &f)
		if err != nil {
			return err
		}
	}
	if f.synthetic != "" {
		result.Synthetic, err = synthetic.Draw(result.report.Study, result.Results, f.rows)
		if err != nil {
			return usage.Errorf("--synthetic: %w", err)
		}
		result.report.Synthetic = result.Synthetic
	}

	result.Files, err = saveResult(result, file, f)
	if err != nil {
		return err
	}
	if !env.JSON {
		if err := env.Printf("%s", result.report.Text()); err != nil {
			return err
		}
	}
	var imported *report.Report
	if model != nil {
		imported, err = importResult(ctx, env, model, result.Study, f.brain)
		if err != nil {
			return err
		}

		result.Brain = &resultBrain{
			Name: imported.Name, Module: imported.Module, File: imported.ModulePath,
			Calibration: calibration,
		}

		result.Files = append(result.Files, imported.ModulePath,
			strings.TrimSuffix(imported.ModulePath, ".wasm")+".model")
	}
	if env.JSON {
		return env.PrintJSON(result)
	}
	var text string
	if result.Files != nil {
		text = "\nwrote: " + display.Plain(strings.Join(result.Files, ", ")) + "\n"
	}
	if imported != nil {
		text += "next:  " + display.Plain(display.PublishCommand(imported.ModulePath,
			imported.Sealed != nil)) + "\n"
	}
	return env.Printf("%s", text)
}

// saveResult writes the files that the flags name, and returns their names. It replaces no file,
// but accepts one that already has the right contents, so that the command can be run again.
func saveResult(result *verifiedResult, file []byte, f resultFlags) ([]string, error) {
	page, err := result.report.HTML()
	if err != nil {
		return nil, err
	}

	var rows bytes.Buffer
	if result.Synthetic != nil {
		_ = result.Synthetic.WriteCSV(&rows) // A buffer accepts every write.
	}

	var names []string
	for _, out := range []struct {
		name string
		data []byte
	}{{f.out, file}, {f.csv, result.report.CSV()}, {f.html, page}, {f.synthetic, rows.Bytes()}} {
		if out.name == "" {
			continue
		}
		if err := userfile.Ensure(out.name, out.data, 0o600); err != nil {
			return nil, err
		}
		names = append(names, out.name)
	}
	return names, nil
}

func importResult(
	ctx context.Context, env *cli.Env, model *brain.Model, studyID, path string,
) (*report.Report, error) {
	p := cli.NewProgress(env)
	defer p.Done()

	imported, err := model.Import(ctx, studyID, spec.Options{
		Name: filepath.Base(path), Out: filepath.Dir(path),
		Compiler: cli.CompilerCommand(), Progress: cli.LoggedSteps(env, p, time.Now),
	})
	if err != nil {
		return nil, fmt.Errorf("--brain: %w", err)
	}
	return imported, nil
}
