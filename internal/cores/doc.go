// Package cores provides a worker pool that shares the CPU cores among the long computations of a
// process: engines that execute Plans and provers that commit to their wires. Without it, each
// would start one goroutine per core, and together they would oversubscribe the CPU.
//
// A [Pool] has one goroutine fewer than there are cores, because the caller does part of the work.
// [Pool.Each] never waits for a free worker and may be nested. With a nil Pool it runs everything
// on the calling goroutine.
//
// A [Walk] runs the tasks of a dependency [Graph]. Each core has a queue of ready tasks, takes the
// lowest first, and steals from the other queues when its own is empty. Workers join a walk when
// tasks are waiting and leave when they find none, or when the walk has more than an equal share
// of the cores among all callers. Concurrent walks on a busy pool therefore run on one core each,
// in the order of their tasks.
package cores
