package identity

import (
	"slices"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
)

const (
	// keptMax is how many Systems [Systems] keeps, keptPolys how many polynomials one of them may
	// have: those of Brains that ship have a few thousand, and take a megabyte at most.
	keptMax   = 16
	keptPolys = 1 << 16
)

// Systems caches the most recently used Systems: building one takes up to a hundred times as long
// as a lookup. The zero value is empty, and a nil pointer caches nothing; both are safe for
// concurrent use.
type Systems struct {
	mu sync.Mutex
	// kept has the one that was asked for last at the end.
	kept []keptSystem
}

type keptSystem struct {
	plan   abi.Digest
	system *System
}

// Build is like the function [Build], but uses the cache.
func (c *Systems) Build(plan *fhe.Plan, o Options) (*System, error) {
	if c == nil {
		return Build(plan, o)
	}
	o.Version = Version(o.Version.Number())
	digest := plan.Digest()
	if s := c.find(digest, o); s != nil {
		return s, nil
	}
	s, err := Build(plan, o)
	if err == nil && len(s.Polys) <= keptPolys {
		c.keep(keptSystem{digest, s})
	}
	return s, err
}

// Forget drops the Systems of a Plan.
func (c *Systems) Forget(plan abi.Digest) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.kept = slices.DeleteFunc(c.kept, func(k keptSystem) bool { return k.plan == plan })
}

// find returns a System that is kept, else nil.
func (c *Systems) find(plan abi.Digest, o Options) *System {
	c.mu.Lock()
	defer c.mu.Unlock()
	at := slices.IndexFunc(c.kept, func(k keptSystem) bool {
		return k.plan == plan && k.system.Options == o
	})
	if at < 0 {
		return nil
	}
	found := c.kept[at]
	c.kept = append(slices.Delete(c.kept, at, at+1), found)
	return found.system
}

func (c *Systems) keep(k keptSystem) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.kept) == keptMax {
		c.kept = slices.Delete(c.kept, 0, 1)
	}
	c.kept = append(c.kept, k)
}
