//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/cerberus-host/cerberus/proofs/prover"
)

// repeatFor is how long a short operation is repeated for one sample.
const repeatFor = 400 * time.Millisecond

// sample is the answer to one request.
type sample struct {
	CPU       time.Duration `json:"cpu_ns"`
	Wall      time.Duration `json:"wall_ns"`
	PeakBytes int64         `json:"peak_bytes,omitempty"`
	Digest    string        `json:"digest,omitempty"`
	Phases    *prover.Stats `json:"phases,omitempty"`
}

func (w *work) measure(ctx context.Context, request string) (*sample, error) {
	s := &sample{}
	switch request {
	case "prove":
		return s, w.prove(ctx, s)
	case "verify":
		return s, w.verify(ctx, s)
	case "run1":
		return s, w.execute(ctx, s, 1)
	case "run2":
		return s, w.execute(ctx, s, 2)
	}
	return nil, errors.New("unknown request; use prove, verify, run1 or run2")
}

func (s *sample) time(do func() error) error {
	cpu, wall := cpuTime(), time.Now()
	err := do()
	s.CPU, s.Wall = cpuTime()-cpu, time.Since(wall)
	return err
}

// repeat calls do at least three times, and records the medians.
func (s *sample) repeat(do func() error) error {
	var cpu, wall []time.Duration
	for start := cpuTime(); len(cpu) < 3 || cpuTime()-start < repeatFor; {
		if err := s.time(do); err != nil {
			return err
		}
		cpu, wall = append(cpu, s.CPU), append(wall, s.Wall)
	}
	slices.Sort(cpu)
	slices.Sort(wall)
	s.CPU, s.Wall = cpu[len(cpu)/2], wall[len(wall)/2]
	return nil
}

// withPeak calls do once, and also records the peak resident memory of the process meanwhile.
func (s *sample) withPeak(do func() error) error {
	debug.FreeOSMemory()
	const resetPeak = "5" // see proc_pid_clear_refs(5)
	if err := os.WriteFile("/proc/self/clear_refs", []byte(resetPeak), 0); err != nil {
		return err
	}
	if err := s.time(do); err != nil {
		return err
	}
	status, err := os.ReadFile("/proc/self/status")
	if err != nil {
		return err
	}
	_, peak, _ := strings.Cut(string(status), "VmHWM:")
	_, err = fmt.Sscan(peak, &s.PeakBytes)
	s.PeakBytes <<= 10
	return err
}

// cpuTime returns the CPU time of the process.
func cpuTime() time.Duration {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u) // fails only for invalid arguments
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
