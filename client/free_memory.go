package client

import (
	"math"
	"os"
	"runtime"
	"time"

	"github.com/cerberus-host/cerberus/internal/sysinfo"
)

// memoryAgeMax is the time for which new streams reuse a reading of the free memory.
const memoryAgeMax = time.Second

// freeMemory returns the memory that the process can still take, as far as it is known.
func freeMemory() int64 {
	if runtime.GOARCH == "wasm" {
		return math.MaxUint32
	}
	return sysinfo.FreeMemory(os.DirFS("/"), math.MaxInt64)
}

// A memoryReading is the free memory at some time.
type memoryReading struct {
	bytes int64
	taken time.Time
}

// recentFreeMemory returns a reading that is at most [memoryAgeMax] old. A server begins a stream
// for each call, and reading takes several files. A check that precedes a large allocation must
// read afresh instead.
func (c *Client) recentFreeMemory() int64 {
	now := c.conn.Now()
	if last := c.lastMemory.Load(); last != nil {
		if age := now.Sub(last.taken); 0 <= age && age <= memoryAgeMax {
			return last.bytes
		}
	}

	reading := &memoryReading{bytes: c.freeMemory(), taken: now}
	c.lastMemory.Store(reading)
	return reading.bytes
}
