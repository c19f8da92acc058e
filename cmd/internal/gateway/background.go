package gateway

import (
	"context"
	"sync"
)

// background has the work that keeps a server's calls independent of any one node.
type background struct {
	once sync.Once
	stop func()
}

// startBackground starts that work, unless it is running or the Gateway is closed.
func (g *Gateway) startBackground() {
	g.background.once.Do(func() {
		stopClient := g.client.KeepAvailable(g.options.OnStoreError)

		var wg sync.WaitGroup
		ctx, cancel := context.WithCancel(context.Background())
		wg.Go(func() { g.payers.keepFresh(ctx, g.client, g.options.Open.Payment.Payer) })

		g.background.stop = func() {
			cancel()
			stopClient()
			wg.Wait()
		}
	})
}

// close ends the work.
func (b *background) close() {
	b.once.Do(func() { b.stop = func() {} })
	b.stop()
}
