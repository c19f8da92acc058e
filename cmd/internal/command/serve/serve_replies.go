package serve

import (
	"os"

	"github.com/redis/go-redis/v9/logging"
	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/replies"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/bytesize"
)

// repliesFlags say where `cerberus serve` stores the replies to calls with idempotency keys.
type repliesFlags struct {
	url    string
	config replies.Config
}

func (f *repliesFlags) add(c *cobra.Command) {
	flags := c.Flags()
	flags.StringVar(&f.url, "replies", "", "`URL` of a Redis or Valkey that shares idempotency keys")
	flags.BoolVar(&f.config.Optional, "replies-optional", false,
		"use memory while --replies fails; a retry may pay again")
	f.config.MemoryBytes = replies.DefaultMemoryBytes
	flags.Var((*bytesize.Value)(&f.config.MemoryBytes), "replies-memory-bytes",
		"memory for stored replies")
}

// open checks the flags and sets config. It does not connect to the store.
func (f *repliesFlags) open(config *replies.Config) (closeStore func(), _ error) {
	*config = f.config
	switch {
	case config.MemoryBytes <= 0:
		return nil, usage.Errorf("--replies-memory-bytes must be positive")
	case config.Optional && f.url == "":
		return nil, usage.Errorf("--replies-optional needs --replies")
	case f.url == "":
		return func() {}, nil
	}

	logging.Disable() // The server logs each outage once, in its own format.
	store, err := replies.NewRedis(f.url, os.Getenv(replies.PasswordEnv))
	if err != nil {
		return nil, usage.Errorf("--replies: %w", err)
	}
	config.Shared = store
	return func() { _ = store.Close() }, nil
}
