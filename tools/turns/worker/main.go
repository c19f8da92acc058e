//go:build linux

// Command worker proves, verifies and runs one Plan on request. Command turns builds it in two
// source trees, so it uses only functions that release 43a815d already had.
//
//	worker [-setup DIR] [-cpuprofile FILE] CASE
//
// CASE is a directory that turns wrote. The worker reads the words prove, verify, run1 and run2
// from standard input, and answers each with one line of JSON.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"runtime"
	"runtime/pprof"
)

func main() {
	setup := flag.String("setup", "", "directory of a development setup (default: open in the clear)")
	profile := flag.String("cpuprofile", "", "write a CPU profile of the requests to this file")
	flag.Parse()
	runtime.GOMAXPROCS(1)
	if err := serve(context.Background(), flag.Arg(0), *setup, *profile); err != nil {
		fmt.Fprintln(os.Stderr, "worker:", err)
		os.Exit(1)
	}
}

func serve(ctx context.Context, dir, setup, profile string) (err error) {
	w, err := load(ctx, dir, setup)
	if err != nil {
		return err
	}
	if profile != "" {
		f, createErr := os.Create(profile)
		if createErr != nil {
			return createErr
		}
		defer func() { err = errors.Join(err, f.Close()) }()
		if err := pprof.StartCPUProfile(f); err != nil {
			return err
		}
		defer pprof.StopCPUProfile()
	}
	in, out := bufio.NewScanner(os.Stdin), json.NewEncoder(os.Stdout)
	in.Split(bufio.ScanWords)
	for in.Scan() {
		s, err := w.measure(ctx, in.Text())
		if err != nil {
			return fmt.Errorf("%s: %w", in.Text(), err)
		}
		if err := out.Encode(s); err != nil { //nolint:musttag // prover.Stats keeps its names
			return err
		}
	}
	return in.Err()
}
