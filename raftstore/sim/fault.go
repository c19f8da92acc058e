package sim

import "sync/atomic"

// Fault is something that goes wrong. A fault counts as struck when it made a difference to a
// node, not when it was arranged.
type Fault uint8

// The faults.
const (
	// FaultKill ends a process; its unsynced writes stay in the system's cache.
	FaultKill Fault = iota
	// FaultPower ends a process and loses its unsynced writes.
	FaultPower
	// FaultLostWrite is a write that a loss of power undid.
	FaultLostWrite
	// FaultTornWrite is a write of which a loss of power left a part.
	FaultTornWrite
	// FaultRot flips one bit of durable data.
	FaultRot
	// FaultSync is an fsync that fails; its effect on the disk is unknown.
	FaultSync
	// FaultFull is a write that the disk has no room for.
	FaultFull
	// FaultStall is a write that hangs.
	FaultStall
	// FaultPause is a process that stands still, and goes on later.
	FaultPause
	// FaultPartition is a message between machines that cannot reach each other.
	FaultPartition
	// FaultOneWay is a message between machines of which one reaches the other.
	FaultOneWay
	// FaultDelay is a message that takes long.
	FaultDelay
	// FaultDrop is a message that is lost with its connection.
	FaultDrop
	// FaultDuplicate is a message that arrives twice.
	FaultDuplicate
	// FaultReorder is a message that arrives after one that was sent later.
	FaultReorder
	// FaultForward is a clock that jumped ahead, when it is read.
	FaultForward
	// FaultBackward is a clock that jumped back, when it is read.
	FaultBackward

	// Faults is how many there are.
	Faults = iota
)

// String returns the fault's name.
func (f Fault) String() string {
	names := [Faults]string{
		FaultKill: "process killed", FaultPower: "power lost", FaultLostWrite: "write lost",
		FaultTornWrite: "write torn", FaultRot: "bit rot", FaultSync: "fsync failed",
		FaultFull: "disk full", FaultStall: "disk stalled", FaultPause: "process paused",
		FaultPartition: "partition", FaultOneWay: "one-way partition",
		FaultDelay: "message delayed", FaultDrop: "message dropped",
		FaultDuplicate: "message duplicated", FaultReorder: "message reordered",
		FaultForward: "clock forwards", FaultBackward: "clock backwards",
	}
	if f < Faults {
		return names[f]
	}
	return "unknown fault"
}

// Tally counts how often each fault struck. It is safe for concurrent use.
type Tally struct{ struck [Faults]atomic.Uint64 }

// strike counts one.
func (t *Tally) strike(f Fault) { t.struck[f].Add(1) }

// Counts returns the counts by fault.
func (t *Tally) Counts() [Faults]uint64 {
	var counts [Faults]uint64
	for f := range counts {
		counts[f] = t.struck[f].Load()
	}
	return counts
}
