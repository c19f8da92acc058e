// Package sched schedules the queued tasks that this node runs.
//
// [Scheduler.Run] takes tasks from a [Queue] in the queue's order, leases each for the duration
// of one attempt, and passes it to a [Runner]. It limits both concurrency and memory. A task
// that is only waiting for disks frees its worker for the next task. [Scheduler.Cancel]
// cancels the attempt at one task.
//
// The scheduler has no queue of its own and no persistent state. After a restart it reads the
// queue again.
//
// # Caveats
//
// The replicated log grants leases and uses a lease's number, the fence, to reject late
// results. The scheduler never decides that a task is finished.
//
// A task that needs more memory than is free blocks the tasks behind it, so that small tasks
// cannot starve large ones. A task that needs more than the whole limit runs alone.
package sched
