package brain

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/cli/models"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/language/convert"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

// NewRenderTemplate returns the command of the process in which an import renders a chat template,
// so that a template can neither hang nor crash the import.
func NewRenderTemplate(env *cli.Env) *cobra.Command {
	return &cobra.Command{
		Use: models.RenderTemplate, Hidden: true, Args: cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error { return convert.RenderChild(env.In, env.Out) },
	}
}

// isLanguageModel reports whether the argument of `brain import` is a directory or a name on the
// hub rather than an ONNX file.
func isLanguageModel(source string) bool {
	if info, err := os.Stat(source); err == nil {
		return info.IsDir() || models.IsModelFile(source)
	}
	return strings.Contains(source, "/") && !strings.EqualFold(filepath.Ext(source), ".onnx")
}

// checkImportSource explains an argument of `brain import` that is neither a file nor a hub name.
func checkImportSource(source string) error {
	if err := convert.RefuseGGUF(source); err != nil {
		return usage.Wrap(err)
	}

	info, err := os.Stat(source)
	if err == nil && info.IsDir() {
		return usage.Errorf("%s is a directory: name an ONNX file, add --one-round for a BERT "+
			"classifier, or omit --data for a language model", display.Plain(source))
	}

	if errors.Is(err, os.ErrNotExist) && !strings.EqualFold(filepath.Ext(source), ".onnx") {
		return usage.Errorf("there is no file or directory %s; a model on the hub is named OWNER/NAME",
			display.Plain(source))
	}
	return nil
}

// importLanguageModel is `brain import` for a language model.
func importLanguageModel(env *cli.Env, c *cobra.Command, source, name, out string) error {
	for _, flag := range []string{
		"label", "columns", "ignore", "labels", "agree", "params", "degree", "edges", "outside",
		"explain", "sealed", "answer-bits", "summary", "bootstrap", "version", "garbled",
	} {
		if c.Flags().Changed(flag) {
			return usage.Errorf("--%s applies only to an ONNX model, with --data", flag)
		}
	}

	if name != "" && !abi.ValidName(name) {
		return usage.Errorf("invalid --name %.80q: use up to %d letters, digits, _, - and .", name,
			abi.NameBytesMax)
	}

	p := cli.NewProgress(env)
	defer p.Done()

	dir, o, err := models.Find(c.Context(), env, source, 0, p)
	if err != nil {
		return err
	}

	o.Name = name
	o.Out = out
	b, err := convert.Import(c.Context(), dir, o)
	p.Done()
	if err != nil {
		return models.ImportError(err)
	}
	if !env.JSON {
		return env.Printf("%s", importSummary(b, o, !env.Brief()))
	}

	return env.PrintJSON(map[string]any{
		"name": b.Name, "task": b.Manifest.Task, "architecture": b.Architecture,
		"chat_template": b.Templated, "context": b.Manifest.Inputs[0].Length,
		"source": o.Source, "commit": o.Commit, "licence": o.Licence,
		"module": abi.SumDigest(b.Module), "module_path": b.ModulePath, "module_bytes": len(b.Module),
		"model_path": b.ModelPath, "model_bytes": b.Manifest.Model.Size(), "costs": b.Costs,
	})
}

// importSummary returns the report on a language model. Only if verbose may a line other than a
// command be wider than [display.ReportColumns].
func importSummary(b *convert.Brain, o convert.Options, verbose bool) string {
	var s strings.Builder
	line := func(format string, args ...any) {
		text := fmt.Sprintf(format, args...)
		if !verbose {
			text = display.Shortened(text, display.ReportColumns)
		}
		s.WriteString(text + "\n")
	}

	m, name := b.Manifest, display.ShellQuote(b.Name)
	kind := "base model, which continues a text"
	use := "chat " + name
	switch {
	case m.Task == abi.TaskClassify:
		kind = "classifier with " + fmt.Sprint(len(m.Answer.Labels)) + " labels"
		use = "ask " + name + " TEXT"
	case m.Task == abi.TaskEmbed:
		kind = "sentence encoder with " + fmt.Sprint(m.Outputs[0].Length) + " dimensions"
		use = "ask " + name + " TEXT"
	case b.Templated:
		kind = "chat model"
	}

	line("%s: %s (%s), context of %d tokens", b.Name, kind, b.Architecture, m.Inputs[0].Length)
	if o.Source != "" {
		line("  source   %s at %.12s, licence %s", o.Source, o.Commit,
			display.Plain(cmp.Or(o.Licence, "unknown")))
	}

	line("  weights  public to nodes and clients; rounded to 8 bits, so answers can differ slightly")
	line("  files    %s (%s), %s (%s)", b.ModulePath,
		display.Megabytes(int64(len(b.Module))), b.ModelPath, display.Megabytes(m.Model.Size()))
	line("  memory   %s on a node; %s per token of context on a client",
		display.Megabytes(b.Costs.NodeBytes), display.Megabytes(b.Costs.CacheBytes))
	line("  traffic  %s and %d round trips per token",
		display.Megabytes(b.Costs.TrafficBytes), b.Costs.Products)
	fmt.Fprintf(&s, "next:  cerberus dev --model %s\nthen:  cerberus %s\n",
		display.ShellQuote(filepath.ToSlash(b.ModulePath)), use)
	return s.String()
}
