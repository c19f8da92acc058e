package registry_test

import (
	"context"
	"testing"

	"github.com/cerberus-host/cerberus/host/registry"
)

func TestShrinkKeepsTheLatestValue(t *testing.T) {
	c := registry.NewCache[int, int](100)
	for key := range 8 {
		_, err := c.Get(t.Context(), key, func(context.Context) (int, int64, error) {
			return key, 10, nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	evicted := c.Shrink()
	if _, oldest := c.Peek(1); !evicted || oldest || c.Bytes() != 60 {
		t.Errorf("evicted %t, the oldest values remain %t, %d bytes", evicted, oldest, c.Bytes())
	}
	for range 8 {
		evicted = c.Shrink()
	}
	if _, latest := c.Peek(7); evicted || !latest || c.Bytes() != 10 {
		t.Errorf("evicted %t, the latest value remains %t, %d bytes", evicted, latest, c.Bytes())
	}
}
