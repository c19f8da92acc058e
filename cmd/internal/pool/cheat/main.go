// Command cheat is the dishonest miner of examples/mine.sh. It bonds units of an account, and signs
// wrong results until it is stopped.
//
// Usage:
//
//	cheat -home DIR -node URL -brain N -bond UNITS
package main

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"flag"
	"log/slog"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/pool/pooltest"
	"github.com/cerberus-host/cerberus/cmd/internal/pool/worker"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/host/runtime"
)

func main() {
	home := flag.String("home", "", "`directory` with the account's key")
	node := flag.String("node", "", "`URLs` of the voters")
	brain := flag.Uint("brain", 1, "`number` of the Brain")
	bond := flag.String("bond", "", "`units` to bond")
	flag.Parse()
	log := slog.New(slog.NewTextHandler(os.Stderr, nil))
	terms := admin.PoolTerms{Miner: true, Brain: abi.BrainID(*brain), Bond: *bond}
	if err := run(*home, *node, terms, log); err != nil {
		log.Error("the cheat failed", "error", err)
		os.Exit(1) //nolint:forbidigo // this is main
	}
}

func run(home, node string, terms admin.PoolTerms, log *slog.Logger) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	sandbox, err := runtime.New(ctx, runtime.Config{})
	if err != nil {
		return err
	}
	store, err := client.NewDirStore(home)
	if err != nil {
		return err
	}
	account, err := client.New(client.Config{Node: node, Store: store, Sandbox: sandbox})
	if err != nil {
		return err
	}
	if terms.Key, err = identity.GenerateKey(rand.Reader); err != nil {
		return err
	}
	if err := admin.New(account).SetPool(ctx, terms.Key.Address(), terms); err != nil {
		return err
	}
	pool, err := account.WithIdentity(terms.Key)
	if err != nil {
		return err
	}
	status, err := pool.Connect(ctx, false)
	if err != nil {
		return err
	}
	cfg := worker.Config{
		Node: admin.New(pool).WorkerService(), Key: terms.Key,
		Cluster: hex.EncodeToString(status.GetClusterId()),
		Slots:   1, MemoryBytes: 1 << 30, CacheDir: filepath.Join(home, "cache"), Sandbox: sandbox,
		Release: status.GetVersion(), Log: log,
	}
	pooltest.Cheat(&cfg)
	return worker.Run(ctx, cfg)
}
