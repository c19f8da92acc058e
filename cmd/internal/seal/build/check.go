package build

import (
	"errors"
	"fmt"
	"os"

	"github.com/cerberus-host/cerberus/internal/seal/list"
)

const (
	// shownKeys is the number of each file's first keys that the author sees.
	shownKeys = 3
	// probesMax bounds the entries that are looked up in the finished file.
	probesMax = 32
)

// sampleEntry keeps the first keys of a file, and entries at equal distances in the whole list.
func (s *source) sampleEntry(in *input, e list.Entry) {
	if s.passes > 1 {
		return
	}
	if in.entries++; in.entries <= shownKeys {
		s.first = append(s.first, e.Keys)
	}
	if s.seen%s.stride == 0 {
		s.probes = append(s.probes, e)
	}
	if s.seen++; len(s.probes) == probesMax {
		for i := range probesMax / 2 {
			s.probes[i] = s.probes[2*i]
		}
		s.probes, s.stride = s.probes[:probesMax/2], 2*s.stride
	}
}

// askBack looks up the sampled entries in the finished file, and returns how many it found.
func (s *source) askBack(key *list.SecretKey, size int64) (found int, _ error) {
	file, err := os.Open(s.Out)
	if err != nil {
		return 0, err
	}
	defer func() { _ = file.Close() }()
	f, err := list.OpenFile(file, size)
	if err != nil {
		return 0, err
	}
	for _, e := range s.probes {
		switch a, err := f.Lookup(key, e.Keys...); {
		case errors.Is(err, list.ErrKey): // It has been reported as invalid or garbled.
		case err != nil:
			return 0, fmt.Errorf("check the list: %w", err)
		case a.Verdict == list.Listed:
			found++
		case !a.More:
			s.notef("warning: the key in %s is %s", s.position(e.File, e.Line), a.Verdict)
		}
	}
	return found, nil
}
