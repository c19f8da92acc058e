package main

import (
	"errors"
	"slices"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/author/estimate"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
	"github.com/cerberus-host/cerberus/fhe"
)

const importLong = `Import makes a Brain of a model that scikit-learn, PyTorch, Keras or XGBoost trained and exported as
ONNX. It needs no Go, no Python and no network. It writes the folder NAME, which you can read and
change and "cerberus brain build NAME" builds again, and NAME.wasm and NAME.model.

The table has rows that the model was not trained with: a column for every input, and one with the
right answers. Import compares the answers of the Brain with those of the model, and its report says
what a question costs. No row is written anywhere.

Nodes, and all who may ask the Brain, can read its weights. No node can read a request or an
answer.

Trees ask whether numbers are above their edges, and clients answer that. All can see the edges that
clients know: with --edges data round ones at even steps, with --edges model those of the trees,
which changes no answer. With --edges walk all can see the trees, and clients walk them: then a
question needs no key, and takes a node hardly any time.`

func newBrainImport(g *globals) *cobra.Command {
	var (
		o       importer.Options
		explain bool
	)
	c := &cobra.Command{
		Use:   "import MODEL.onnx --data ROWS.csv",
		Short: "Make a Brain of a trained model",
		Long:  importLong,
		Example: "  cerberus brain import heart.onnx --data rows.csv\n" +
			"  cerberus brain import digits.onnx --data rows.csv --label digit --name digits",
		Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if err := checkImport(o); err != nil {
				return err
			}
			runs, err := estimate.NewRuns()
			if err != nil {
				return err
			}
			p := newProgress(g)
			defer p.done()
			o.Model, o.Compiler = args[0], compilerCommand()
			o.Progress = func(text string) { p.event(client.Event{Phase: text}) }
			o.Price = func(compiled *fhe.Compiled, costs *importer.Costs) error {
				return priceImport(runs, compiled, costs)
			}
			var graph []importer.Operator
			if explain {
				o.Explain = func(g []importer.Operator) { graph = g }
			}
			report, err := importer.Import(c.Context(), o)
			p.done()
			if graph != nil && !g.json {
				err = errors.Join(err, g.printf("%s\n", importer.GraphText(graph)))
			}
			if graph != nil && g.json && err != nil {
				err = errors.Join(err, g.printJSON(map[string]any{"graph": graph, "refused": err.Error()}))
			}
			if errors.Is(err, importer.ErrModel) || errors.Is(err, onnx.ErrFile) {
				return usageError{err}
			}
			if err != nil {
				return err
			}
			if g.json {
				report.Graph = graph
				return g.printJSON(report)
			}
			return g.printf("%snext:  cerberus brain register %s --brain 9 --activate\n", report.Text(),
				report.ModulePath)
		},
	}
	importFlags(c, &o)
	c.Flags().BoolVar(&explain, "explain", false, "also print what became of each operator of the model")
	return c
}

// checkImport refuses flags that say nothing.
func checkImport(o importer.Options) error {
	edges := []string{importer.EdgesData, importer.EdgesModel, importer.EdgesWalk}
	switch {
	case o.Data == "" || !(o.Agree >= 0 && o.Agree <= 1) || o.Degree < 0:
		return usagef("give --data FILE, an --agree from 0 to 1, and a --degree of 0 or more")
	case !slices.Contains(edges, o.Edges):
		return usagef("--edges %.20q is none of data, model, walk", o.Edges)
	case o.Outside != importer.OutsideRefuse && o.Outside != importer.OutsideClamp:
		return usagef("--outside %.20q is neither refuse nor clamp", o.Outside)
	}
	return nil
}

func importFlags(c *cobra.Command, o *importer.Options) {
	f := c.Flags()
	f.StringVar(&o.Data, "data", "", "rows that the model was not trained with: CSV with a header, or JSON")
	f.StringSliceVar(&o.Label, "label", nil, "column with the right answers (default: the one that is no input)")
	f.StringSliceVar(&o.Columns, "columns", nil, "columns that the model takes, in its order")
	f.StringSliceVar(&o.Ignore, "ignore", nil, "columns that the model does not take")
	f.StringSliceVar(&o.Labels, "labels", nil, "labels that the model answers, in its order")
	f.StringVar(&o.Name, "name", "", "name of the Brain (default: that of the file)")
	f.StringVarP(&o.Out, "out", "o", ".", "folder to write to")
	f.Float64Var(&o.Agree, "agree", 0.99, "share of the rows that must keep their answer")
	f.StringVar(&o.Params, "params", "", "parameter set (default: the smallest that works)")
	f.IntVar(&o.Degree, "degree", 0, "degree of all polynomials (default: the lowest that works)")
	f.StringVar(&o.Edges, "edges", importer.EdgesData,
		"what all can see of trees: data, model or walk")
	f.StringVar(&o.Outside, "outside", importer.OutsideRefuse, "numbers outside of a column's range: "+
		"refuse them, or clamp them to its ends")
}

// priceImport adds what a run takes on this machine.
func priceImport(runs *estimate.Runs, compiled *fhe.Compiled, costs *importer.Costs) error {
	took, err := runs.Predict(compiled.Plan)
	if err != nil {
		return err
	}
	costs.RunUS = took.Microseconds()
	proof, err := commitmentOf(compiled.Plan)
	if err != nil || proof == nil {
		return err
	}
	costs.ProveUS = proof.ProveUS
	return nil
}
