package retry

import "time"

// The timeouts of calls with failover, which pay a second member instead of waiting for the first.
const (
	// Heartbeat is how long a member may hold a request before it responds that the run is pending.
	Heartbeat = time.Second
	// SilenceTimeout is how long a request may go without a byte in either direction.
	SilenceTimeout = 3 * time.Second

	// SlowFactor times its usual duration makes a call slow, but no less than SlowTimeout does.
	// LenientTimeout replaces that if the usual duration is unknown, or a further loss is risky.
	SlowFactor     = 4
	SlowTimeout    = 10 * time.Second
	LenientTimeout = 2 * time.Minute

	// AbsentShareTimeout is how long calls wait for an absent member that has the rest of the quota.
	// It covers a restart, and the compilation at a new member.
	AbsentShareTimeout = 15 * time.Second

	// AvoidTime is how long a member or a protocol that has failed is avoided, since each attempt can
	// cost a voucher.
	AvoidTime = 10 * time.Minute
)
