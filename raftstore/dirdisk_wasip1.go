package raftstore

import "fmt"

// openDir has nothing to open: bbolt needs a memory map, which this system lacks.
func openDir(string, Faults) (Disk, error) {
	return nil, fmt.Errorf("%w: Disk is nil, and this platform has no default", ErrConfig)
}
