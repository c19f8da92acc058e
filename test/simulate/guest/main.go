// Command guest runs one simulated cluster and checks the outcome. It is built for wasip1 and run
// by test/simulate, which controls its clock and randomness, so the same arguments produce the
// same bytes on standard output.
//
//	guest SEED SECONDS [BUG]
//
// Standard output is the event trace, one event per line. Standard error is one JSON object, the
// [Report].
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strconv"
	"sync"
	"time"
)

func main() {
	p, err := parsePlan(os.Args[1:])
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	}
	s := &story{out: bufio.NewWriterSize(os.Stdout, 64<<10), began: time.Now()}
	report := newRun(p, s).do()
	if err := s.end(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	}
	if err := json.NewEncoder(os.Stderr).Encode(report); err != nil {
		os.Exit(2)
	}
}

// plan is what one run is to do.
type plan struct {
	seed uint64
	// length is the time with faults and clients; the cluster then has to come to rest.
	length time.Duration
	bug    bug
}

func parsePlan(args []string) (plan, error) {
	if len(args) < 2 || len(args) > 3 {
		return plan{}, fmt.Errorf("usage: guest SEED SECONDS [BUG], got %q", args)
	}
	seed, err := strconv.ParseUint(args[0], 10, 64)
	if err != nil {
		return plan{}, err
	}
	seconds, err := strconv.ParseUint(args[1], 10, 16)
	if err != nil {
		return plan{}, err
	}
	p := plan{seed: seed, length: time.Duration(seconds) * time.Second}
	if len(args) == 3 {
		if p.bug, err = parseBug(args[2]); err != nil {
			return plan{}, err
		}
	}
	return p, nil
}

// story writes down what happens, a line each, with the virtual time.
type story struct {
	began time.Time

	mu  sync.Mutex
	out *bufio.Writer
}

// tell writes a line.
func (s *story) tell(line string) {
	var stamp [24]byte
	micros := time.Since(s.began).Microseconds()
	b := strconv.AppendInt(stamp[:0], micros/1e6, 10)
	b = append(b, '.')
	for unit := int64(1e5); unit > 0; unit /= 10 {
		b = append(b, byte('0'+micros/unit%10))
	}
	b = append(b, ' ')
	s.mu.Lock()
	defer s.mu.Unlock()
	// An error shows when the story is flushed.
	_, _ = s.out.Write(b)
	_, _ = s.out.WriteString(line)
	_ = s.out.WriteByte('\n')
}

// end flushes the story and discards the lines of goroutines that are still stopping.
func (s *story) end() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	err := s.out.Flush()
	s.out.Reset(io.Discard)
	return err
}
