// Package hostcall implements the host functions of the ABI. It is independent of any WebAssembly
// runtime; host/runtime binds it to one.
//
// A [Run] is the state of one call of an entry point. [NewEncode], [NewInfer] or [NewDecode]
// creates it, the functions that [Bindings] lists update it, and [Run.Inputs], [Run.Program] or
// [Run.Answer] returns its result. [ParseRequest] validates a client's request against the
// manifest's schema, and [PublicArgs] extracts its public fields; neither runs guest code.
//
// If a module exports _initialize, that runs first, with its own Run ([NewInitialize]) that knows
// only the module, not the entry point or the arguments. There the guest may use the system
// interface, log and fail; every other function returns a phase error. The memory that _initialize
// leaves is therefore the same for all runs, and the host may cache a snapshot instead of running
// it again.
//
// Everything that a guest can observe (handles, error codes, the clock, random numbers) is a
// deterministic function of the module, the public arguments and, on the client, its own request.
// Hence infer records the same Program on every machine.
//
// # The system interface
//
// Language runtimes expect a few calls of wasi_snapshot_preview1, which the shim in wasi.go
// implements. The clock starts at a fixed time, advances when it is read, and continues from where
// _initialize left it. Random bytes come from a seed, which is derived from the module for
// _initialize, and from the module, arguments and phase for an entry point. Standard output and
// standard error go to the run's log. Arguments and environment are empty, waiting returns
// immediately, and there are no files.
//
// # Prices
//
// Every call has a [Price], which is charged to the run's [Meter] before the work is done: a base
// price plus units for each byte of the lengths that the guest passes. A rejected charge has no
// effect, and the guest must not continue ([Run.Stopped]). The cost of the recorded steps to an
// engine is counted separately ([Run.Recorded]) and has its own limit. [PricesDigest] identifies
// the price table.
//
// # Caveats
//
// A Run is not safe for concurrent use. Memory that a guest passes is read or copied during the
// call and never retained.
//
// The clock and the random bytes carry no information and are not secure.
package hostcall
