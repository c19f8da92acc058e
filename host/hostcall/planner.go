package hostcall

import "github.com/cerberus-host/cerberus/abi"

// NewPlanner is like [NewEncode] for the planner of an author's own build. Its clock is that of a
// shared instance, with which a Go guest keeps collecting its garbage in a long run.
func NewPlanner(module abi.Digest, m *abi.Manifest, req *Request) (*Run, error) {
	r, err := NewEncode(module, m, nil, req)
	if err != nil {
		return nil, err
	}

	r.wasi.step = sharedClockStep
	return r, nil
}

// Written returns the input vectors that encode has put any number into. The caller owns them, and
// must have checked [Run.Err].
func (r *Run) Written() map[string][]float64 { return r.encode.vectors }
