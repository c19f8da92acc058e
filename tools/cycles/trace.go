package main

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"strconv"
	"strings"
)

// A block is a run of instructions that QEMU translates and executes as a whole.
type block struct {
	function string
	words    []uint32
}

// A trace has the blocks that one iteration of a benchmark executed.
type trace struct {
	blocks       []*block
	instructions int
}

// readTraces reads a log of QEMU's options in_asm and exec. A trace lies between two calls of
// [testing.B.Loop]. It has no block of the Go runtime, except those that copy or clear memory.
func readTraces(log io.Reader) (traces []*trace, err error) {
	blocks, latest := map[uint64]*block{}, new(block)
	var open *trace
	lines := bufio.NewScanner(log)
	lines.Buffer(make([]byte, 1<<16), 0)
	for lines.Scan() {
		switch line := lines.Bytes(); {
		case bytes.HasPrefix(line, []byte("IN: ")):
			latest = &block{function: string(line[4:])}
		case bytes.HasPrefix(line, []byte("0x")):
			var address uint64
			var word uint32
			if _, err := fmt.Sscanf(string(line), "0x%x: %x", &address, &word); err != nil {
				return nil, fmt.Errorf("read %q: %w", line, err)
			}
			if latest.words = append(latest.words, word); len(latest.words) == 1 {
				blocks[address] = latest
			}
		case bytes.HasPrefix(line, []byte("Trace ")):
			_, field, _ := bytes.Cut(line, []byte("/"))
			field, _, _ = bytes.Cut(field, []byte("/"))
			address, err := strconv.ParseUint(string(field), 16, 64)
			switch b := blocks[address]; {
			case err != nil || b == nil:
				return nil, fmt.Errorf("the log has no instructions for %q", line)
			case b.function == "testing.(*B).runN":
				open = nil
			case b.function == "testing.(*B).loopSlowPath":
				if open != nil && open.instructions > 0 {
					traces = append(traces, open)
				}
				open = new(trace)
			case open != nil:
				open.add(b)
			}
		}
	}
	return traces, lines.Err()
}

func (t *trace) add(b *block) {
	in := func(prefix string) bool { return strings.HasPrefix(b.function, prefix) }
	if in("github.com/") || t.instructions > 0 && (in("runtime.mem") || in("math")) {
		t.blocks, t.instructions = append(t.blocks, b), t.instructions+len(b.words)
	}
}

// sample returns evenly spaced windows of the instructions, or all if they are few.
func (t *trace) sample() (words []uint32) {
	const windows, size = 53, 500
	at, period := 0, max(size, t.instructions/windows)
	for _, b := range t.blocks {
		if at%period < size {
			words = append(words, b.words...)
		}
		at += len(b.words)
	}
	return words
}
