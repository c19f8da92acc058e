//go:build !linux && !darwin

package estimate

// threadClock returns real time, because this platform has no precise CPU time for a thread.
func threadClock() Clock { return WallClock() }
