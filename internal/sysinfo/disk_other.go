//go:build !unix && !windows

package sysinfo

import "math"

// FreeDisk knows no answer here; the disk's own error reports that it is full.
func FreeDisk(string) (int64, error) { return math.MaxInt64, nil }
