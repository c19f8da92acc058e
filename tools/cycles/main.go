// Command cycles estimates the speed of the arm64 kernels on a machine of any architecture.
//
//	cycles [-bench REGEXP] [-llvm SUFFIX] PACKAGE...
//
// It runs one iteration of the packages' benchmarks under qemu-aarch64, with the portable and with
// the NEON kernels, and counts the executed instructions. llvm-mca then schedules evenly spaced
// parts of each trace. The output is a Markdown table. The benchmarks must use [testing.B.Loop].
package main

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"

	"github.com/cerberus-host/cerberus/fhe/native/kernel"
)

type estimator struct{ bench, llvm, cpu string }

func main() {
	var e estimator
	flag.StringVar(&e.bench, "bench", "Kernels", "run the benchmarks that match `regexp`")
	flag.StringVar(&e.llvm, "llvm", "-19", "`suffix` of the commands llvm-mc and llvm-mca")
	flag.StringVar(&e.cpu, "cpu", "neoverse-n1", "the emulated `CPU`; cortex-a72 lacks SDOT")
	flag.Parse()
	fmt.Println("| kernel | instructions | cycles, Neoverse V2 | cycles, Apple |")
	fmt.Println("| --- | --- | --- | --- |")
	for _, pkg := range flag.Args() {
		if err := e.compare(context.Background(), pkg); err != nil {
			fmt.Fprintf(os.Stderr, "cycles: %s: %v\n", pkg, err)
			os.Exit(1)
		}
	}
}

// A cost has the instructions of a benchmark, followed by its cycles on each CPU.
type cost struct {
	name   string
	counts []float64
}

// compare prints a row for each benchmark of a package.
func (e estimator) compare(ctx context.Context, pkg string) (err error) {
	dir, err := os.MkdirTemp("", "cycles")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	program := filepath.Join(dir, "test")
	_, err = pipe(ctx, nil, "env", "GOOS=linux", "GOARCH=arm64",
		"go", "test", "-c", "-vet=off", "-ldflags=-s=false", "-o", program, pkg)
	if err != nil {
		return err
	}
	slow, err := e.measure(ctx, program, kernel.Portable)
	if err != nil {
		return err
	}
	fast, err := e.measure(ctx, program, kernel.NEON)
	for i, c := range fast {
		fmt.Printf("| `%s` |", c.name)
		for k, n := range c.counts {
			fmt.Printf(" %.0f (%.1f×) |", n, slow[i].counts[k]/n)
		}
		fmt.Println()
	}
	return err
}

func (e estimator) measure(ctx context.Context, program string, path kernel.Path) ([]cost, error) {
	cmd := exec.CommandContext(ctx, "qemu-aarch64", "-cpu", e.cpu, "-d", "in_asm,exec,nochain",
		program, "-test.run=^$", "-test.benchtime=1x", "-test.bench="+e.bench)
	cmd.Env = append(os.Environ(), kernel.PathVariable+"="+string(path), "GOMAXPROCS=1", "GOGC=off",
		"GODEBUG=asyncpreemptoff=1")
	var out bytes.Buffer
	cmd.Stdout = &out
	log, err := cmd.StderrPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	traces, err := readTraces(log)
	if err := errors.Join(err, log.Close(), cmd.Wait()); err != nil {
		return nil, fmt.Errorf("%w\n%s", err, &out)
	}
	names := regexp.MustCompile(`(?m)^Benchmark\w+/(\S+)\s+1\s`).FindAllStringSubmatch(out.String(), -1)
	if len(names) != len(traces) {
		return nil, fmt.Errorf("found %d traces for %d benchmarks", len(traces), len(names))
	}
	costs := make([]cost, len(traces))
	for i, t := range traces {
		costs[i].name = names[i][1]
		if costs[i].counts, err = e.schedule(ctx, t); err != nil {
			return nil, err
		}
	}
	return costs, nil
}

// schedule returns the counts of a [cost].
func (e estimator) schedule(ctx context.Context, t *trace) ([]float64, error) {
	var code bytes.Buffer
	sample := t.sample()
	for _, w := range sample {
		fmt.Fprintf(&code, "%d %d %d %d\n", w&255, w>>8&255, w>>16&255, w>>24)
	}
	text, err := pipe(ctx, &code, "llvm-mc"+e.llvm, "-disassemble", "-triple=aarch64",
		"-mcpu=neoverse-v2")
	if err != nil {
		return nil, err
	}
	// llvm-mca charges 100 cycles for a call, but the trace has the callee.
	text = regexp.MustCompile(`(?m)^\t(blr?|ret)\b.*`).ReplaceAll(text, []byte("\tb #0"))
	counts := []float64{float64(t.instructions)}
	for _, cpu := range []string{"neoverse-v2", "apple-m1"} {
		report, err := pipe(ctx, bytes.NewReader(text), "llvm-mca"+e.llvm, "-mtriple=aarch64",
			"-mcpu="+cpu, "-iterations=1", "-all-views=false", "-summary-view",
			"-skip-unsupported-instructions=lack-sched")
		if err != nil {
			return nil, err
		}
		total := regexp.MustCompile(`Total Cycles: *(\d+)|$`).FindSubmatch(report)[1]
		cycles, err := strconv.ParseFloat(string(total), 64)
		if err != nil {
			return nil, fmt.Errorf("read the report of llvm-mca: %w", err)
		}
		counts = append(counts, cycles*counts[0]/float64(len(sample)))
	}
	return counts, nil
}

// pipe runs a command and returns its output.
func pipe(ctx context.Context, in io.Reader, name string, args ...string) ([]byte, error) {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Stdin, cmd.Stderr = in, os.Stderr
	return cmd.Output()
}
