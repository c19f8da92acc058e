package bench

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/report"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
	"github.com/cerberus-host/cerberus/internal/benchfile"
)

// measureSealedBrains imports each model of the area import as a sealed Brain. A model that is
// refused has one row with the reason.
func (b *bench) measureSealedBrains(ctx context.Context, f *benchfile.File) error {
	files, sealed := modelFiles(), 0
	for _, file := range files {
		dir := filepath.Dir(file)
		name := filepath.Base(dir)
		r, err := importer.Import(ctx, spec.Options{
			Model: file, Data: filepath.Join(dir, "rows.csv"), Name: name, Out: b.scratch,
			Agree: spec.DefaultAgree, Compiler: b.compiler, Sealed: true,
			AnswerBits: spec.DefaultAnswerBits, ChooseBits: true,
		})
		switch {
		case errors.Is(err, spec.ErrModel), errors.Is(err, onnx.ErrFile):
			f.Add(benchfile.Row{
				Figure: name + ": refused", Value: 1, Unit: "model",
				Reference: strings.Join(strings.Fields(err.Error()), " "),
			})
		case err != nil:
			return fmt.Errorf("seal %s: %w", name, err)
		default:
			sealed++
			addSealedBrain(f, r)
		}
	}
	f.Add(benchfile.Row{
		Figure: "models that are sealed", Value: float64(sealed), Unit: "models",
		Reference: fmt.Sprintf("of %d in %s", len(files), ModelsFolder),
	})
	return nil
}

func addSealedBrain(f *benchfile.File, r *report.Report) {
	stay := benchfile.Row{
		Figure: r.Name + ": answers that stay", Value: 100 * r.All.Share, Unit: "%", Answers: r.All.Rows,
		Reference: "the same label as the file",
	}
	if r.Regression {
		stay.Reference = "R2 against the file"
	}
	stay.Reference += fmt.Sprintf("; clients refuse %d of %d rows", r.Outside, r.Outside+r.All.Rows)
	if r.Kind == "trees" {
		stay.Asked = ">= 99.5 %"
	}
	f.Add(stay)
	f.Add(benchfile.Row{
		Figure: r.Name + ": levels", Value: float64(r.Costs.Levels), Unit: "levels",
		Reference: fmt.Sprintf("%s in %s; an answer has %d bits", r.Kind, r.Costs.Params, r.Sealed.Bits),
	})
}
