// Package telemetry provides a node's structured logs, Prometheus metrics, and liveness and
// readiness probes.
//
// [NewLogger] creates the logger. [NewMetrics] creates the metrics and initialises every
// counter, so that dashboards and alerts see a zero before the first event. [Metrics.Observe]
// wraps a handler with request logging and metrics. [Probes] serves /livez and /readyz.
// Nothing is pushed: logs go to a writer, and metrics are scraped.
//
// # Caveats
//
// Logs and metrics contain procedures, digests, ids, sizes and durations. They never contain
// bodies, plaintext, keys or a guest's output.
package telemetry
