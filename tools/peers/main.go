// Command peers compares the native engine with OpenFHE, SEAL and Lattigo. It writes peers.json,
// peers.bootstrap.json and peers.svg, and replaces the tables in peers.md. `make bench-peers`
// installs the libraries and runs it.
//
//	go run ./tools/peers -environments bin/peers-env -record docs/benchmarks
package main

import (
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/benchfile"
)

//go:embed worker.py
var workerSource string

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "peers:", err)
		os.Exit(1)
	}
}

func run() error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	environments := flag.String("environments", "bin/peers-env",
		"the directory with the Python environments openfhe and seal")
	params := flag.String("params", "ckks-13,ckks-14,ckks-15", "the sets for operations; empty skips")
	deep := flag.String("bootstrap", "ckks-16b", "the set for bootstrapping; empty skips")
	directory := flag.String("record", "", "the directory of peers.md; empty only prints the times")
	flag.Parse()

	if *params != "" {
		if err := compareOperations(ctx, *params, *environments, *directory); err != nil {
			return err
		}
	}
	if *deep == "" {
		return nil
	}
	return compareBootstraps(ctx, *deep, *environments, *directory)
}

func compareBootstraps(ctx context.Context, params, environments, directory string) error {
	p, err := fhe.ParamsByName(params)
	if err != nil {
		return err
	}
	f, err := measureBootstraps(ctx, p, filepath.Join(environments, "openfhe", "bin", "python"))
	if err != nil || directory == "" {
		return err
	}
	base := filepath.Join(directory, "peers")
	old, err := os.ReadFile(base + ".md")
	if err != nil {
		return err
	}
	page, pageErr := fillPart(string(old), "bootstrap", bootstrapTable(f))
	data, err := json.MarshalIndent(f, "", "  ")
	if err := errors.Join(pageErr, err); err != nil {
		return err
	}
	return errors.Join(os.WriteFile(base+".bootstrap.json", append(data, '\n'), 0o644),
		os.WriteFile(base+".md", []byte(page), 0o644))
}

func compareOperations(ctx context.Context, params, environments, directory string) error {
	o := options{
		Params: strings.Split(params, ","), Budget: time.Second, MemoryBytes: 1 << 30,
	}
	for _, library := range []string{"OpenFHE", "SEAL"} {
		name := strings.ToLower(library)
		python := filepath.Join(environments, name, "bin", "python")
		o.Workers = append(o.Workers, worker{
			Library: library, Command: []string{python, "-c", workerSource, name},
		})
	}
	f := benchfile.NewPeers("peers", time.Now())
	f.OnAdd(func(row benchfile.Peer) { fmt.Println(row) })
	if err := measureOperations(ctx, o, f); err != nil {
		return err
	}
	if err := checkTimes(f); err != nil || directory == "" {
		return err
	}
	return record(f, directory)
}

var errBusy = errors.New("the machine is too busy to benchmark; stop other processes and retry")

// checkTimes rejects times that cannot be true. The engine's are differences, which a busy machine
// can make too small.
func checkTimes(f *benchfile.Peers) error {
	for _, row := range f.Rows {
		if row.NS <= 0 || row.Limit != nil && row.NS < row.Limit.CoreNS {
			return fmt.Errorf("%w: %v is faster than the core allows", errBusy, row)
		}
	}
	return nil
}

func record(f *benchfile.Peers, directory string) error {
	base := filepath.Join(directory, "peers")
	old, err := os.ReadFile(base + ".md")
	if err != nil {
		return err
	}
	page, err := fillPage(string(old), f)
	if err != nil {
		return err
	}
	if err := f.Write(base + ".json"); err != nil {
		return err
	}
	if err := os.WriteFile(base+".svg", []byte(chart(f)), 0o644); err != nil {
		return err
	}
	return os.WriteFile(base+".md", []byte(page), 0o644)
}
