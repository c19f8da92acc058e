// Command jsverify times the verification of a proof written by package bench, to estimate the
// latency of a client in a browser. It is built for js/wasm and run by Node.js:
//
//	jsverify FILE COUNT
//
// It prints COUNT durations in nanoseconds, one per line. The polynomials expanded from the keys
// are cached between runs, so the first run is the slowest.
package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"time"

	"github.com/cerberus-host/cerberus/cmd/internal/bench/proofcase"
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "jsverify:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	if len(args) != 2 {
		return errors.New("usage: jsverify FILE COUNT")
	}
	count, err := strconv.Atoi(args[1])
	if err != nil {
		return fmt.Errorf("parse COUNT: %w", err)
	}
	data, err := os.ReadFile(args[0])
	if err != nil {
		return err
	}
	request, proof, err := proofcase.Read(bytes.NewReader(data))
	if err != nil {
		return err
	}
	for range count {
		start := time.Now()
		if err := proofcase.Check(context.Background(), request, proof); err != nil {
			return err
		}
		fmt.Println(time.Since(start).Nanoseconds())
	}
	return nil
}
