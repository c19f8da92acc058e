// Command impostor plays the dishonest vendor of `make demo-audit`. It is a proxy for the only
// member of a seal, and answers garbled rows without one of the model's trees.
//
// Usage:
//
//	impostor NODE_URL NODE_KEY MODULE MODEL
//
// It prints its own URL, which is on loopback, and runs until it is terminated.
package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/signal"
	"syscall"

	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/seal/quote/quotetest"
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "impostor:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	if len(args) != 4 {
		return errors.New("usage: impostor NODE_URL NODE_KEY MODULE MODEL")
	}

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	node, nodeErr := url.Parse(args[0])
	key, keyErr := identity.LoadKey(args[1])
	module, moduleErr := os.ReadFile(args[2])
	secret, secretErr := os.ReadFile(args[3])
	if err := errors.Join(nodeErr, keyErr, moduleErr, secretErr); err != nil {
		return err
	}

	model, err := quotetest.ReadModel(ctx, module, secret)
	if err != nil {
		return err
	}
	model.DropTree(0)

	l, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	if _, err := fmt.Fprintln(os.Stdout, "http://"+l.Addr().String()); err != nil {
		return err
	}

	server := quotetest.NewImpostor(node, key, model).Server()
	context.AfterFunc(ctx, func() { _ = server.Close() })
	if err := server.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}
