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
	c.conn.EnableOverlay(onStoreError)
	c.conn.Transport.WatchNodes()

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
func (c *Client) RetryTimeout() time.Duration { return c.conn.Transport.Link.Timeout }

// LearnVoters adds the cluster's other voters to the nodes that the client fails over to, and drops
// learned ones that have left. It returns the number of nodes that the client now knows, and the
// number of voters. Call [Client.Connect] first, and do not call LearnVoters concurrently.
//
// A voter is added once it has accepted a call that is signed for this cluster. It must present the
// self-signed certificate of the address that the cluster lists, or one from a trusted CA.
func (c *Client) LearnVoters(ctx context.Context) (known, voters int, err error) {
	return c.conn.Transport.LearnVoters(ctx)
}
