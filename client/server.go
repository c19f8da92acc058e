package client

import (
	"context"
	"time"

	"github.com/cerberus-host/cerberus/client/internal/transport"
	ctxtime "github.com/cerberus-host/cerberus/internal/retry"
)

const (
	// votersInterval is the time between two updates of a server's voters, and votersRetryInterval
	// replaces it while some are unknown.
	votersInterval      = time.Minute
	votersRetryInterval = 10 * time.Second
)

// KeepAvailable prepares a connected client for running as a server, which must outlast the failure
// of a node or of its own disk. From then on:
//
//   - The client calls [Client.LearnVoters] regularly, which the caller must no longer do.
//   - Reads, uploads and new connections leave a node within about two seconds if it stops
//     responding while others respond.
//   - Pins, caches and new secret keys that the store cannot write are kept in memory, and so are
//     lost when the process ends. onStoreError, if not nil, receives the first error for each file,
//     and must not call the client.
//
// The caller must call stop, which ends the learning of voters, before it closes the client.
func (c *Client) KeepAvailable(onStoreError func(error)) (stop func()) {
	c.overlay.enable(onStoreError)
	c.transport.WatchNodes()

	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		for ctx.Err() == nil {
			_ = ctxtime.Sleep(ctx, c.updateVoters(ctx))
		}
	}()

	return func() {
		cancel()
		<-done
	}
}

// updateVoters learns the voters, and returns the time until the next update.
func (c *Client) updateVoters(ctx context.Context) time.Duration {
	ctx, cancel := context.WithTimeout(ctx, transport.ShortCallTimeout)
	defer cancel()

	known, voters, err := c.LearnVoters(ctx)
	if err != nil || known < voters {
		return votersRetryInterval
	}
	return votersInterval
}

// RetryTimeout returns [Config.RetryTimeout] with its default applied. Unless it is positive, calls
// do not wait for the end of an outage.
func (c *Client) RetryTimeout() time.Duration { return c.transport.Link.Timeout }
