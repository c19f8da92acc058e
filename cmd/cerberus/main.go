// Command cerberus runs WebAssembly plugins, called Brains, on encrypted data. The one binary
// contains the client, the node and the tools for Brain authors. Run "cerberus help" for usage.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
)

// Exit codes, as `cerberus help` documents them.
const (
	exitOK           = 0
	exitFailure      = 1
	exitUsage        = 2
	exitRefused      = 3
	exitVerification = 4
	exitUnreachable  = 5
	exitUnanswered   = 6
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	code := run(ctx, os.Args[1:], Streams{in: os.Stdin, out: os.Stdout, err: os.Stderr})
	stop()
	os.Exit(code)
}

// run executes one command line and returns the exit code.
func run(ctx context.Context, args []string, s Streams) int {
	cmd := newRoot(s)
	cmd.SetArgs(args)
	err := cmd.ExecuteContext(ctx)
	if err == nil {
		return exitOK
	}
	text := err.Error()
	if ctx.Err() != nil || errors.Is(err, context.Canceled) {
		text = strings.ReplaceAll(text, context.Canceled.Error(), "interrupted")
	}
	fmt.Fprintf(s.err, "cerberus: %s\n", text)
	return exitCode(err)
}

func exitCode(err error) int { return gateway.KindOf(err).ExitCode() }
