// Package cores provides a worker pool that shares the CPU cores among the long computations of a
// process: engines that execute Plans and provers that commit to their wires. Without it, each
// would start one goroutine per core, and together they would oversubscribe the CPU.
//
// A [Pool] has one goroutine fewer than there are cores, because the caller does part of the work.
// [Pool.Each] never waits for a free worker and may be nested. With a nil Pool it runs everything
// on the calling goroutine.
package cores
