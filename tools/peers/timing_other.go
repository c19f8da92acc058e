//go:build !unix

package main

import "time"

// cpuTime returns 0, so [checkTimes] rejects the comparison.
func cpuTime() time.Duration { return 0 }
