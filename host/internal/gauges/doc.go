// Package gauges registers the node's metrics that are evaluated at scrape time.
//
// [Register] takes the [Parts] that supply the values. Metrics that are updated as events
// occur are in package telemetry.
//
// # Caveats
//
// A value that cannot be read at the moment is reported as -1.
package gauges
