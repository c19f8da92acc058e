// Command cerberus runs WebAssembly plugins, called Brains, on encrypted data. The one binary
// contains the client, the node and the tools for Brain authors. Run "cerberus help" for usage.
package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	code := run(ctx, os.Args[1:], cli.Streams{In: os.Stdin, Out: os.Stdout, Err: os.Stderr})
	stop()
	os.Exit(code)
}

// run executes one command line and returns the exit code.
func run(ctx context.Context, args []string, s cli.Streams) int {
	return cli.Run(ctx, newRoot(s), args)
}
