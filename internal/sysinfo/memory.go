// Package sysinfo reports the memory and disk space that are available to the process.
package sysinfo

import (
	"bufio"
	"bytes"
	"io/fs"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"
)

// FreeMemory returns the machine's available memory, or the limit of the process's control group if
// that is less. It assumes fallback if the machine does not report its memory. root is the root of
// the operating system's files.
func FreeMemory(root fs.FS, fallback int64) int64 {
	var available int64
	if text, err := fs.ReadFile(root, "proc/meminfo"); err == nil {
		available = availableMemory(text)
	}
	if available == 0 {
		available = fallback
	}
	return min(available, memoryLimit(root))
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
