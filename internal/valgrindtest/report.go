package valgrindtest

import (
	"encoding/binary"
	"fmt"
	"os"
	"regexp"
	"runtime"
	"strconv"
	"strings"
)

// The kinds of report that show a leak. Any other kind fails a test too, because memcheck may then
// have lost track of a secret.
const (
	branch  = "a branch depends on a secret"
	address = "an address depends on a secret"
)

// An Exception allows a branch that reads a secret, but goes the same way for all of them.
type Exception struct {
	// Function is the full name of the function with the branch.
	Function string
	// Caller begins the name of the next function in the report's stack.
	Caller string

	used bool
}

// A report is one of Valgrind's errors, with the innermost function first.
type report struct {
	kind  string
	stack []runtime.Frame
}

func (r report) matches(e Exception) bool {
	return r.kind == branch && len(r.stack) > 1 && r.stack[0].Function == e.Function &&
		strings.HasPrefix(r.stack[1].Function, e.Caller)
}

func (r report) String() string {
	var text strings.Builder
	text.WriteString(r.kind)
	for _, frame := range r.stack[:min(len(r.stack), 5)] {
		fmt.Fprintf(&text, "\n\t%s (%s:%d)", frame.Function, frame.File, frame.Line)
	}
	return text.String()
}

var (
	// reportPattern matches a headline and the stack below it, each line after the process's id.
	reportPattern = regexp.MustCompile(`==\d+== (\S.*)\n((?:==\d+== +(?:at|by) 0x.*\n)+)`)
	framePattern  = regexp.MustCompile(`(?:at|by) 0x([0-9A-F]+):`)
)

// parseReports reads a part of Valgrind's log. It names the functions from Go's own tables, which
// know the inlined ones and remain in a stripped program.
func parseReports(log string) []report {
	var reports []report
	for _, match := range reportPattern.FindAllStringSubmatch(log, -1) {
		r := report{kind: match[1]}
		switch {
		case strings.HasPrefix(r.kind, "Conditional jump or move depends on uninitialised value"):
			r.kind = branch
		case strings.HasPrefix(r.kind, "Use of uninitialised value"):
			r.kind = address
		}

		for i, frame := range framePattern.FindAllStringSubmatch(match[2], -1) {
			pc, _ := strconv.ParseUint(frame[1], 16, 64) // The pattern admits only digits.

			// If the innermost function has no stack frame, Valgrind skips its caller. That is the
			// target of the next call in the report.
			if i == 1 {
				if skipped := callTarget(pc); skipped != 0 && skipped != r.stack[0].Entry {
					r.stack = append(r.stack, framesAt(skipped)...)
				}
			}
			r.stack = append(r.stack, framesAt(uintptr(pc))...)
		}
		reports = append(reports, r)
	}
	return reports
}

// callTarget returns the target of the direct call whose last byte is at an address, or else 0.
func callTarget(last uint64) uintptr {
	memory, err := os.Open("/proc/self/mem")
	if err != nil {
		return 0
	}
	defer func() { _ = memory.Close() }()

	const opcode = 0xe8
	var call [5]byte
	if _, err := memory.ReadAt(call[:], int64(last)-4); err != nil || call[0] != opcode {
		return 0
	}
	distance := int32(binary.LittleEndian.Uint32(call[1:]))
	return uintptr(int64(last) + 1 + int64(distance))
}

// framesAt returns the function that has an instruction, and those into which it was inlined.
func framesAt(pc uintptr) []runtime.Frame {
	// CallersFrames expects return addresses, and expands inlined calls only before another entry.
	frames := runtime.CallersFrames([]uintptr{pc + 1, 0})

	var stack []runtime.Frame
	for more := true; more; {
		var frame runtime.Frame
		frame, more = frames.Next()
		stack = append(stack, frame)
	}
	return stack
}
