// Package meter instruments a WebAssembly module with gas metering and a call depth limit, and
// makes its results the same on every machine.
//
// [Rewrite] takes a valid module and returns an equivalent one that also maintains two counters in
// its own globals, which the author's code cannot access:
//
//   - Gas, exported as [ExportGas], is the remainder of the units that the host has granted. It
//     starts at zero. Code subtracts the price of the operators that it is about to run; when a
//     check finds the counter below zero, it calls the import [ImportModule] [ImportRefill] and
//     continues when that returns. The gas used by a run is the total granted minus the remainder.
//   - Depth, exported as [ExportDepth], is the weight of the active calls. A call that takes it
//     above [Options.DepthMax] traps and leaves the counter there, which distinguishes this trap
//     from others.
//
// In addition, every computed NaN becomes the positive canonical NaN before its sign or payload can
// be observed; memories and tables get a maximum size; mutable globals are exported so that an
// instance can be restored to an earlier state; and custom sections are removed.
//
// # What the runtime sees
//
// Rewrite decodes the whole module and encodes it again, with each opcode and number in its
// shortest form. Only names, lists of value types and the contents of data segments keep their
// bytes. So it does not matter how the runtime's decoder would read an unusual encoding.
//
// Instructions that the runtime executes wrongly are replaced, at no cost in gas or depth. The file
// faults.go lists them.
//
// # Where gas is charged
//
// Each operator has a price ([CostDigest] identifies the table). Operators that run if and only if
// their predecessors have run, traps aside, form a stretch and share one charge before the first of
// them. A stretch extends over blocks and loops that always exit at their end, and over a branch
// that exits early: that branch refunds the operators it skips. The branches to a loop header pay
// for the header if all of them are unconditional. An arm of an if that has no branches and costs
// up to foldUnits is paid with the if, whether or not it is taken. A call pays for the first
// entryUnits of the callee.
//
// The counter is checked where a stretch starts a function or leads back to a loop header, and
// where the length of a bulk operator is charged. At most one function body's worth of operators
// and calls to small leaf functions runs between two checks.
//
// All charges depend only on the module's bytes, so two engines or two machines charge the same. A
// trap refunds nothing.
//
// # Requirements on the host
//
// A refill must leave the gas at zero or above, or stop the guest with a panic; a bulk operator can
// take it far below zero at once. The last grant must be trimmed so that the grants add up to
// exactly the allowance; the gas available to a run then does not depend on the grant size. The
// depth must be zero when an export is called, and an instance must not be used after a trap.
//
// # Caveats
//
// The module must already be validated: Rewrite adds functions and globals, which can make an
// invalid module valid. Rewrite rejects the errors that it notices, but does not notice all.
//
// This package does not price host functions or bound their time. Gas does not measure time: in
// compiled code on a 2.6 GHz core, a unit takes a tenth of a nanosecond on average, up to half a
// nanosecond for the most expensive operators (BenchmarkPrices), and a hundred times that when
// every load waits for memory.
package meter
