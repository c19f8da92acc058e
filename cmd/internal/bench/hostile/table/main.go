// Command table runs the cases of package hostile against cerberus, stock wazero and Extism's Go
// SDK, each case in its own process, and prints the comparison table of docs/security/sandbox.md.
// `make sandbox-compare` runs it.
//
//	go run ./cmd/internal/bench/hostile/table -compare bin/compare -write docs/security/sandbox.md
//	go run ./cmd/internal/bench/hostile/table -modules bin/hostile
//
// The second form writes the modules to files, for `cerberus brain check` and for other hosts.
//
// The other hosts run in the binary that -compare names, which is built from the Go module
// cmd/internal/bench/hostile/compare. Every process has an address space limit and is killed after
// a timeout.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"time"
)

const (
	// deadline is how long a module may run, patience how long its process may live after it.
	deadline = 500 * time.Millisecond
	patience = 12 * time.Second
	// memoryPages is what a guest may have, memorySpare what a host may take besides.
	memoryPages = 2048
	memorySpare = 64 << 20
	// addressSpace bounds each process.
	addressSpace = 8 << 30
)

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "table:", err)
		os.Exit(1)
	}
}

func run() error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	var t tabler
	child := flag.Bool("child", false,
		"run the named files under cerberus; for internal use")
	entry := flag.String("entry", "infer", "the export that a child process calls")
	flag.StringVar(&t.compare, "compare", "", "the binary that runs the other hosts")
	page := flag.String("write", "", "the page whose table is replaced; empty prints it")
	group := flag.Int("group", 0, "only this group; 0 for all")
	modules := flag.String("modules", "", "write every module to this directory and exit")
	flag.Parse()
	if *child {
		return runChild(ctx, *entry, flag.Args())
	}
	if *modules != "" {
		return writeModules(*modules)
	}
	if t.compare == "" {
		return fmt.Errorf("-compare must name the binary that runs the other hosts: see `make " +
			"sandbox-compare`")
	}
	var err error
	if t.self, err = os.Executable(); err != nil {
		return err
	}
	if t.scratch, err = os.MkdirTemp("", "hostile-"); err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(t.scratch) }()
	text, err := t.table(ctx, *group, time.Now())
	if err != nil {
		return err
	}
	if *page == "" {
		fmt.Print(text)
		return nil
	}
	return replaceTable(*page, text)
}
