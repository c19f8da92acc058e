//go:build linux

package driver

import (
	"context"
	"fmt"
	"sync"

	"github.com/cerberus-host/cerberus/fhe"
)

// loadedKeys is a key set on the device: for each prime and digit the transformed limbs of both
// components. All sets have the same places, since runs with the keys of several clients share a
// launch: what a set for fewer levels does not have is zero there, and not read.
type loadedKeys struct {
	engine *Engine
	tables *tables
	// level is the highest that the keys are made for.
	level int
	keys  map[uint64]region
}

// Missing implements [fhe.LoadedKeys].
func (k *loadedKeys) Missing(need fhe.KeyNeed) fhe.KeyNeed {
	return need.WithoutUpTo(k.tables.params, k.level, func(g uint64) bool {
		return k.keys[g].address != 0
	})
}

// Bytes implements [fhe.LoadedKeys]: it is memory of the device.
func (k *loadedKeys) Bytes() (sum int64) {
	for _, r := range k.keys {
		sum += r.bytes
	}
	return sum
}

// Close frees the memory. No run may use the keys any more.
func (k *loadedKeys) Close() error {
	return k.engine.device.do(func() error {
		for _, r := range k.keys {
			k.engine.device.free(r)
		}
		k.keys = nil
		return nil
	})
}

// LoadKeys implements [fhe.Engine]. It checks ctx after each key. The result has a Close method.
func (e *Engine) LoadKeys(ctx context.Context, k *fhe.KeySet) (fhe.LoadedKeys, error) {
	if err := k.Check(); err != nil {
		return nil, fmt.Errorf("load keys: %w", err)
	}
	loaded := &loadedKeys{engine: e, level: k.Level(), keys: map[uint64]region{}}
	err := e.device.do(func() error {
		var err error
		if loaded.tables, err = e.set(k.Params); err != nil {
			return err
		}
		for _, key := range k.Keys {
			if err := ctx.Err(); err != nil {
				return err
			}
			if loaded.keys[key.Galois], err = e.loadKey(loaded.tables, k, key); err != nil {
				return fmt.Errorf("load key %d: %w", key.Galois, err)
			}
		}
		return nil
	})
	if err != nil {
		_ = loaded.Close()
		return nil, err
	}
	return loaded, nil
}

// keyWords returns the size of one key on the device.
func (t *tables) keyWords() int {
	return 2 * t.params.Digits(t.params.MaxLevel()) * len(t.moduli) * t.params.N()
}

func (e *Engine) loadKey(t *tables, set *fhe.KeySet, key fhe.EvalKey) (region, error) {
	n, digits, level := t.params.N(), t.params.Digits(t.params.MaxLevel()), set.Level()
	words := make([]uint64, t.keyWords())
	errs := make([]error, len(key.B))
	var wg sync.WaitGroup
	for d := range key.B {
		wg.Go(func() {
			a, err := set.ExpandA(key.Galois, d)
			if err != nil {
				errs[d] = err
				return
			}
			for i := range a.Limbs {
				prime := i
				if i > level {
					prime += t.params.MaxLevel() - level
				}
				at := 2 * (prime*digits + d) * n
				copy(words[at:], key.B[d].Limbs[i])
				copy(words[at+n:], a.Limbs[i])
			}
		})
	}
	wg.Wait()
	for d, err := range errs {
		if err != nil {
			return region{}, fmt.Errorf("digit %d: %w", d, err)
		}
	}
	r, err := e.device.place(words)
	if err != nil {
		return region{}, err
	}
	limbs := make([]limb, 2*digits*len(t.moduli))
	for i := range limbs {
		limbs[i] = limb{at: i, prime: i / (2 * digits)}
	}
	if err := e.device.transform(t, r, limbs); err != nil {
		e.device.free(r)
		return region{}, err
	}
	return r, nil
}
