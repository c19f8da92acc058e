package host

import (
	"bufio"
	"bytes"
	"io/fs"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/host/internal/memory"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/host/telemetry"
)

// memoryBudgetDefault is used where the machine does not say what it has.
const memoryBudgetDefault = 2 << 30

// sandboxBytes returns the limits of the sandbox's caches for compiled code and for idle instances.
// A node runs a guest only to derive a Plan that is not cached, so they can be small.
func (o Options) sandboxBytes() (compiled, pool int64) {
	return min(runtime.DefaultCompiledBytesMax, max(1, o.Config.MemoryBytes/10)),
		min(runtime.DefaultPoolBytesMax, max(1, o.Config.MemoryBytes/25))
}

// openGovernor prepares the enforcement of the memory limit, if the options ask for it.
func (n *Node) openGovernor(metrics *telemetry.Metrics) error {
	if !n.opts.LimitMemory {
		return nil
	}
	n.governor = &memory.Governor{
		Limit: n.opts.Config.MemoryBytes, Log: n.opts.Log,
		Exempt: func() int64 { return n.shelf.Bytes() + n.language.Stats().LoadedBytes },
		Shrink: func() (evicted bool) {
			for _, shrink := range n.caches {
				evicted = shrink() || evicted
			}
			return evicted
		},
	}
	return metrics.Gauge("cerberus_memory_limit_bytes",
		"The memory limit, plus the memory of loaded libraries and language models.",
		func() float64 { return float64(n.governor.Allowed()) })
}

// memoryBudget returns half of the memory that is available now to this process. root is where the
// files of the operating system are.
func memoryBudget(root fs.FS) int64 {
	var available int64
	if text, err := fs.ReadFile(root, "proc/meminfo"); err == nil {
		available = availableMemory(text)
	}
	if available == 0 {
		available = 2 * memoryBudgetDefault
	}
	return min(available, memoryLimit(root)) / 2
}

// memoryLimit returns what a container or a service may take at most: the least limit of the
// process's control group and of those that it is in.
func memoryLimit(root fs.FS) int64 {
	limit := int64(math.MaxInt64)
	groups, err := fs.ReadFile(root, "proc/self/cgroup")
	if err != nil {
		return limit
	}
	for line := range strings.Lines(string(groups)) {
		fields := strings.SplitN(strings.TrimSpace(line), ":", 3)
		if len(fields) != 3 {
			continue
		}
		var dir, name string
		switch controllers := strings.Split(fields[1], ","); {
		case fields[1] == "": // version 2
			dir, name = "sys/fs/cgroup", "memory.max"
		case slices.Contains(controllers, "memory"):
			dir, name = "sys/fs/cgroup/memory", "memory.limit_in_bytes"
		default:
			continue
		}
		// A container may see its own group as the top, whatever the path says.
		for group := path.Clean("/" + fields[2]); ; group = path.Dir(group) {
			if n := limitIn(root, path.Join(dir, group, name)); n > 0 {
				limit = min(limit, n)
			}
			if group == "/" {
				break
			}
		}
	}
	return limit
}

// limitIn reads a number of bytes from a file; 0 if there is none.
func limitIn(root fs.FS, name string) int64 {
	text, err := fs.ReadFile(root, name)
	if err != nil {
		return 0
	}
	n, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)
	if err != nil {
		return 0 // "max" is none
	}
	return n
}

// availableMemory reads the line "MemAvailable: N kB"; 0 if there is none.
func availableMemory(meminfo []byte) int64 {
	lines := bufio.NewScanner(bytes.NewReader(meminfo))
	for lines.Scan() {
		fields := bytes.Fields(lines.Bytes())
		if len(fields) == 3 && string(fields[0]) == "MemAvailable:" && string(fields[2]) == "kB" {
			n, err := strconv.ParseInt(string(fields[1]), 10, 50)
			if err != nil {
				return 0
			}
			return n << 10
		}
	}
	return 0
}
