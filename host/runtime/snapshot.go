package runtime

import (
	"context"
	"errors"
	"slices"

	"github.com/cerberus-host/cerberus/host/hostcall"
)

// snapshotBytesMax bounds the memory of instances that serve more than one run, because a copy of
// it cannot be interrupted.
const snapshotBytesMax = 32 << 20

// snapshot is all that _initialize has left of an instance, and what it has cost. Tables are not
// part of it, because no operator that changes one is admitted, and neither are segments, because a
// module that drops some is not pooled.
type snapshot struct {
	memory []byte
	// image backs memory where the system reports written pages, and is otherwise nil.
	image   *image
	globals []uint64
	gas     int64
	done    hostcall.Initialized
}

// snapshot copies the state of an instance in which only _initialize has run.
func (i *instance) snapshot(gas int64, done hostcall.Initialized, tracked bool) *snapshot {
	s := &snapshot{gas: gas, done: done}
	if tracked {
		s.image, s.memory = newImage(i.linear.bytes)
	}
	if s.image == nil {
		s.memory = slices.Clone(i.linear.bytes)
	}

	for _, g := range i.globals {
		s.globals = append(s.globals, g.Get())
	}
	return s
}

// spawn makes an instance in the state of a snapshot.
func (p *program) spawn(ctx context.Context, s *snapshot) (*instance, error) {
	i := &instance{linear: &linearMemory{image: s.image}, from: s}
	if err := i.link(ctx, p); err != nil {
		return nil, err
	}

	if err := i.restore(); err != nil {
		i.close(ctx)
		return nil, err
	}
	return i, nil
}

// reset puts an instance back into the state of its snapshot, for another run. It reports false if
// the instance can only be closed.
func (i *instance) reset(ctx context.Context, p *program) bool {
	i.uses++
	size := len(i.linear.bytes)
	if i.from == nil || i.uses >= instanceUsesMax || size > snapshotBytesMax {
		return false
	}

	// The runtime cannot shrink a memory, so a new module takes over the same bytes.
	if size > len(i.from.memory) {
		if i.linear.restore(i.from.memory) != nil {
			return false
		}

		i.unlink(ctx)
		if i.link(ctx, p) != nil {
			return false
		}
	}
	return i.restore() == nil
}

// restore gives the memory and the globals the values of the snapshot. The memory must not be
// larger than that of the snapshot.
func (i *instance) restore() error {
	s := i.from
	missing := uint32(len(s.memory)) - i.memory.Size()
	if _, ok := i.memory.Grow(missing / pageBytes); !ok {
		return errors.New("instantiate: the memory cannot grow to its initial size")
	}
	if err := i.linear.restore(s.memory); err != nil {
		return err
	}

	for k, g := range i.globals {
		g.Set(s.globals[k])
	}
	i.gas.Set(0)
	i.depth.Set(0)
	return nil
}
