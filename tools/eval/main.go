// Command eval measures the accuracy and latency of the shipped Brains on public data sets. It
// starts `cerberus dev` in a separate process, runs `cerberus eval` for each data set, and prints
// the results. `make eval` runs it.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
)

// dataFiles lists the files that the evaluation reads from the -data directory.
const dataFiles = "sst2/dev.tsv, wdbc-train.csv, heart-train.csv and mnist/train10k-{0..9}.json.gz"

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, os.Args[1:])
	stop()
	if err != nil {
		fmt.Fprintf(os.Stderr, "eval: %v\n", err)
		os.Exit(1)
	}
}

// options holds the command-line flags.
type options struct {
	binary string
	brains string
	data   string
	limit  int
	record string
}

func run(ctx context.Context, args []string) (err error) {
	var o options
	flags := flag.NewFlagSet("eval", flag.ContinueOnError)
	flags.StringVar(&o.binary, "cerberus", filepath.Join("bin", "cerberus"), "the binary to run")
	flags.StringVar(&o.brains, "brains", filepath.Join("bin", "brains"), "directory of built Brains")
	flags.StringVar(&o.data, "data", filepath.Join("..", "shared", "data"),
		"directory that contains "+dataFiles)
	flags.IntVar(&o.limit, "limit", 0, "maximum number of rows per data set; 0 means all")
	flags.StringVar(&o.record, "record", "", "write the results to this JSON file")
	if err := flags.Parse(args); err != nil {
		return fmt.Errorf("parse flags: %w", err)
	}
	if _, err := os.Stat(o.data); err != nil {
		return fmt.Errorf("find data sets: %w; set -data to a directory that contains %s", err,
			dataFiles)
	}
	dir, err := os.MkdirTemp("", "cerberus-eval-")
	if err != nil {
		return fmt.Errorf("create temporary directory: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	n, err := startNode(ctx, o, dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, n.stop()) }()
	return evaluate(ctx, n, o)
}
