package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/cmd/internal/author/estimate"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/report"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/benchfile"
	"github.com/cerberus-host/cerberus/proofs/identity"
	"github.com/cerberus-host/cerberus/proofs/prover"
)

const (
	// ModelsFolder is the environment variable that lists directories of trained models, separated as
	// in PATH. Each model is a subdirectory with model.onnx and rows.csv.
	ModelsFolder = "CERBERUS_MODELS"
	// importedBudget is the time for the runs of one model's Plan.
	importedBudget = time.Second
	// openingSize is the number of elements of an opened vector in a cluster's setup.
	openingSize = 8192
)

// measureImport imports trained models, a row for each. One that is refused has its reason.
func measureImport(ctx context.Context, b *bench, f *benchfile.Imports) error {
	files := modelFiles()
	if len(files) == 0 {
		return fmt.Errorf("%s does not name a directory of models: each needs model.onnx and rows.csv",
			ModelsFolder)
	}
	runs, err := estimate.NewRuns()
	if err != nil {
		return err
	}
	for _, file := range files {
		row, err := b.importModel(ctx, runs, file)
		if err != nil {
			return fmt.Errorf("import %s: %w", row.Model, err)
		}
		f.Add(row)
	}
	return nil
}

// modelFiles returns the ONNX files of the models that [ModelsFolder] lists.
func modelFiles() []string {
	var files []string
	for _, dir := range filepath.SplitList(os.Getenv(ModelsFolder)) {
		found, _ := filepath.Glob(filepath.Join(dir, "*", "model.onnx")) // An invalid pattern finds none.
		files = append(files, found...)
	}
	return files
}

// importModel makes a Brain of one model, and measures a run of its Plan.
func (b *bench) importModel(
	ctx context.Context, runs *estimate.Runs, file string,
) (benchfile.Import, error) {
	dir := filepath.Dir(file)
	row := benchfile.Import{Model: filepath.Base(dir)}
	var (
		measured time.Duration
		r        *report.Report
	)
	price := func(compiled *fhe.Compiled, costs *spec.Costs) error {
		work, err := worked(func() error {
			run, err := runs.Measure(ctx, compiled, importedBudget)
			row.RunMS = millis(run)
			if err == nil {
				row.Layers, err = measureLayers(ctx, runs, compiled, costs.Layers)
			}
			return errors.Join(err, estimateProof(compiled.Plan, &row))
		})
		measured += work
		return err
	}
	work, err := worked(func() (err error) {
		r, err = importer.Import(ctx, spec.Options{
			Model: file, Data: filepath.Join(dir, "rows.csv"), Name: row.Model, Out: b.scratch,
			Agree: spec.DefaultAgree, Compiler: b.compiler, Price: price,
		})
		return err
	})
	row.ImportS = (work - measured).Seconds()
	if ctx.Err() != nil {
		return row, ctx.Err()
	}
	if err != nil {
		return benchfile.Import{
			Model: row.Model, ImportS: row.ImportS, Refused: strings.Join(strings.Fields(err.Error()), " "),
		}, nil
	}
	row.Same, row.Answers, row.Params = r.All.Share, r.All.Rows, r.Costs.Params
	row.KeyBytes, row.SentBytes = r.Costs.KeyBytes, r.Costs.UploadBytes
	row.ReceivedBytes = r.Costs.DownloadBytes
	row.HeldOut, row.ProvenBits = r.HeldOut, max(0, r.Costs.ProvenBits)
	if r.Original != nil && r.Imported != nil {
		row.LostPoints = 100 * (*r.Original - *r.Imported)
	}
	if isSuiteNetwork(r) {
		if row.Suite, err = measureSuite(ctx, runs, filepath.Join(b.scratch, r.Name)); err != nil {
			return row, err
		}
	}
	row.Kind, err = kindOf(file, r)
	if p, ok := published()[row.Kind]; ok {
		row.PublishedLeastMS, row.PublishedMostMS = p.least, p.most
	}
	return row, err
}

// estimateProof says what a proof of a run takes, if there can be one.
func estimateProof(plan *fhe.Plan, row *benchfile.Import) error {
	s, err := identity.Build(plan, identity.Options{Version: prover.Versions()[0]})
	if errors.Is(err, identity.ErrBound) {
		return nil
	}
	if err != nil {
		return err
	}
	took, err := prover.ProofTime(s, openingSize)
	row.ProofEstimateMS = millis(took)
	return err
}
