package cuda

import (
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
)

// spare is a Plan that keeps the memory of earlier runs until it is trimmed.
type spare struct{ trimmed bool }

func (*spare) Bytes() int64 { return 1 }

func (s *spare) Trim() bool {
	s.trimmed = true
	return true
}

// TestLoadTrimsHeldItems checks that the spare memory of a Plan does not keep its own keys out.
func TestLoadTrimsHeldItems(t *testing.T) {
	c, plan := newCache(0), &spare{}
	held, done := c.hold(abi.Digest{1})
	defer done()
	if err := c.load(abi.Digest{1}, func() (loaded, error) { return plan, nil }); err != nil {
		t.Fatal(err)
	}
	err := c.load(abi.Digest{2}, func() (loaded, error) {
		if !plan.trimmed {
			return nil, fhe.ErrDeviceMemory
		}
		return &spare{}, nil
	})
	if err != nil || held.get() != loaded(plan) {
		t.Errorf("loading the keys: %v; the Plan is cached: %t", err, held.get() != nil)
	}
}
