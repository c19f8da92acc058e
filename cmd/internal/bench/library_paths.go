package bench

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/cerberus-host/cerberus/fhe/native/kernel"
	"github.com/cerberus-host/cerberus/fhe/scan"
	"github.com/cerberus-host/cerberus/internal/benchfile"
	"github.com/cerberus-host/cerberus/internal/language/encoder"
)

// comparePaths adds a row with the CPU time of a task on the detected and on the portable kernels.
// prepare returns the task for the path that [kernel.Detect] chooses.
func comparePaths(
	f *benchfile.File, name string, prepare func() (func() error, error),
) (err error) {
	detected, err := kernel.Detect()
	if err != nil {
		return err
	}
	limit := os.Getenv(kernel.PathVariable)
	defer func() { err = errors.Join(err, os.Setenv(kernel.PathVariable, limit)) }()
	var times [2]samples
	for i, path := range []kernel.Path{detected, kernel.Portable} {
		if err := os.Setenv(kernel.PathVariable, string(path)); err != nil {
			return err
		}
		task, err := prepare()
		if err != nil {
			return err
		}
		for range 3 {
			_, work, err := worked(task)
			if err != nil {
				return err
			}
			times[i] = append(times[i], work)
		}
	}
	fast, slow := millis(times[0].least()), millis(times[1].least())
	f.Add(benchfile.Row{
		Figure: fmt.Sprintf("%s: %s kernels", name, detected), Value: fast, Unit: "ms",
		Reference: fmt.Sprintf("portable kernels: %.1f ms, %.1f times as long", slow, slow/fast),
	})
	return nil
}

func compareEncoders(ctx context.Context, f *benchfile.File, module, model []byte) error {
	return comparePaths(f, "encode a passage", func() (func() error, error) {
		e, err := encoder.Open(module, model)
		return func() error {
			_, err := e.Passages(ctx, []string{englishPassage}, nil)
			return err
		}, err
	})
}

// compareScans uses zeros, since the time does not depend on the numbers.
func compareScans(ctx context.Context, f *benchfile.File) error {
	shape := scan.Search(10_000)
	return comparePaths(f, "scan 10,000 passages", func() (func() error, error) {
		table, err := scan.NewTable(shape, scan.NewSeed(libraryName, [32]byte{}),
			func(int, []int8) error { return nil })
		question := make([]byte, shape.QuestionBytes())
		return func() error {
			_, err := table.Answer(ctx, question)
			return err
		}, err
	})
}
