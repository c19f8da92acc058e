// Package library caches text collections in memory and answers encrypted questions about
// them.
//
// A [Shelf] loads a collection when it is published or first requested. It recomputes the
// hints and opens every row, so the data that it serves is known to match the header. The
// cache has a memory limit. It evicts collections that were replaced or have been idle for ten
// minutes. The table of a sealed list is served in the same way, as a collection that has rows to
// fetch and nothing to search.
//
// Package service decides from the replicated state who may ask and which collections are
// published.
//
// # Caveats
//
// No part of a question may reach a log, a disk or an error. The package logs nothing, and it
// discards its per-account counters after a minute.
package library
