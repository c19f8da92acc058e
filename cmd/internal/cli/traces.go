package cli

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"go.opentelemetry.io/otel/trace"

	"github.com/cerberus-host/cerberus/cmd/internal/otlp"
)

// traceFlushTimeout bounds how long a slow collector delays the end of a command.
const traceFlushTimeout = 2 * time.Second

// startTracing returns the provider that the environment configures, or nil, and a function that
// exports its remaining spans. A problem with tracing never fails a command; it goes to warn.
func (env *Env) startTracing(
	ctx context.Context, service string, warn func(error),
) (_ trace.TracerProvider, stop func(context.Context)) {
	provider, err := otlp.New(ctx, service, env.Version, warn)
	if err != nil {
		if !errors.Is(err, otlp.ErrOff) {
			warn(err)
		}
		return nil, func(context.Context) {}
	}
	return provider, func(ctx context.Context) {
		ctx, cancel := context.WithTimeout(ctx, traceFlushTimeout)
		defer cancel()
		if err := provider.Shutdown(ctx); err != nil {
			warn(err)
		}
	}
}

// clientTracing is [Env.startTracing] for a client.
func (env *Env) clientTracing(ctx context.Context) (trace.TracerProvider, func(context.Context)) {
	return env.startTracing(ctx, "cerberus", func(err error) {
		if !env.Quiet {
			fmt.Fprintf(env.Err, "cerberus: cannot export traces: %s\n", err)
		}
	})
}

// NodeTracing is [Env.startTracing] for a node, which flushes the provider when it closes.
func (env *Env) NodeTracing(ctx context.Context, log *slog.Logger) trace.TracerProvider {
	provider, _ := env.startTracing(ctx, "cerberus-node", func(err error) {
		log.WarnContext(ctx, "cannot export traces", "error", err)
	})
	return provider
}
