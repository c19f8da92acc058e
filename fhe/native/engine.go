package native

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/native/kernel"
	"github.com/cerberus-host/cerberus/internal/cores"
)

// Name is the word that users choose this engine by.
const Name = "native"

// wordBytes is the memory of one residue.
const wordBytes = 8

// Options configures an engine. The zero value detects the fastest path and computes only on the
// caller's goroutine.
type Options struct {
	// Path is the way to compute; empty means the fastest that there is ([kernel.Detect]).
	Path kernel.Path
	// Cores are shared with others that compute for long. They must stay open while the engine is
	// in use.
	Cores *cores.Pool
}

// Engine is the CPU engine, an [fhe.Engine]. It caches the tables of every parameter set that it
// was used with. It is safe for concurrent use.
type Engine struct {
	path  kernel.Path
	cores *cores.Pool
	mu    sync.Mutex
	sets  []*tables
}

// New returns an engine that has loaded nothing. It returns [kernel.ErrPath] if the processor
// cannot go the path.
func New(o Options) (*Engine, error) {
	if o.Path == "" {
		var err error
		if o.Path, err = kernel.Detect(); err != nil {
			return nil, fmt.Errorf("native engine: %w", err)
		}
	}
	if err := o.Path.Check(); err != nil {
		return nil, fmt.Errorf("native engine: %w", err)
	}
	return &Engine{path: o.Path, cores: o.Cores}, nil
}

// Name implements [fhe.Engine].
func (e *Engine) Name() string { return Name }

// Path returns the way in which the engine computes.
func (e *Engine) Path() kernel.Path { return e.path }

// Supports implements [fhe.Engine]: all primes must lie below 2^50.
func (e *Engine) Supports(p *fhe.Params) error { return supports(p) }

// set returns the tables of a parameter set, which takes up to seconds the first time.
func (e *Engine) set(p *fhe.Params) (*tables, error) {
	if err := supports(p); err != nil {
		return nil, err
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, t := range e.sets {
		if t.params.Equal(p) {
			return t, nil
		}
	}
	t, err := newTables(e.path, p)
	if err != nil {
		return nil, err
	}
	e.sets = append(e.sets, t)
	return t, nil
}

// loadedKeys is a key set in transformed form.
type loadedKeys struct {
	engine *Engine
	tables *tables
	// level is the highest that the keys are made for.
	level int
	keys  map[uint64]*loadedKey
	bytes int64
}

// loadedKey is an evaluation key: for each prime, the limbs of both components, digit by digit. A
// key switch works on one prime after the other. Primes of higher levels than the key's have none.
type loadedKey struct {
	rows [][2][][]uint64
	// pairs has, for each prime and digit, the memory of both limbs, for prefetching.
	pairs [][][]uint64
}

// Missing implements [fhe.LoadedKeys].
func (k *loadedKeys) Missing(need fhe.KeyNeed) fhe.KeyNeed {
	return need.WithoutUpTo(k.tables.params, k.level, func(g uint64) bool { return k.keys[g] != nil })
}

// Bytes implements [fhe.LoadedKeys].
func (k *loadedKeys) Bytes() int64 { return k.bytes }

// LoadKeys implements [fhe.Engine]. It uses the engine's cores and looks at ctx after each key.
func (e *Engine) LoadKeys(ctx context.Context, k *fhe.KeySet) (out fhe.LoadedKeys, err error) {
	defer guard(&err)
	if err := k.Check(); err != nil {
		return nil, fmt.Errorf("load keys: %w", err)
	}
	t, err := e.set(k.Params)
	if err != nil {
		return nil, err
	}
	loaded := &loadedKeys{engine: e, tables: t, level: k.Level(), keys: map[uint64]*loadedKey{}}
	for _, key := range k.Keys {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		own := newLoadedKey(k.Params, key.Galois, loaded.level)
		errs := make([]error, len(key.B))
		e.cores.Each(len(key.B), func(d int) { errs[d] = own.load(t, k, key, d) })
		for _, err := range errs {
			if err != nil {
				return nil, fmt.Errorf("load key %d: %w", key.Galois, err)
			}
		}
		loaded.keys[key.Galois] = own
		loaded.bytes += wordBytes * int64(keyWords(k.Params, key.Galois, loaded.level))
	}
	return loaded, nil
}

// keyWords is the number of words of a key that is made for the levels up to one.
func keyWords(p *fhe.Params, element uint64, level int) int {
	digits, moduli := p.KeyShape(element, level)
	return 2 * digits * len(moduli) * (p.N() + limbPadding)
}

// newLoadedKey allocates a key in one piece, in the order in which it is read.
func newLoadedKey(p *fhe.Params, element uint64, level int) *loadedKey {
	backing, n := allocate(keyWords(p, element, level)), p.N()
	digits, moduli := p.KeyShape(element, level)
	k := &loadedKey{rows: make([][2][][]uint64, p.QCount()+p.PCount())}
	k.pairs = make([][][]uint64, len(k.rows))
	for i, q := range p.ModuliQP() {
		if !slices.Contains(moduli, q) {
			continue
		}
		for c := range k.rows[i] {
			k.rows[i][c] = make([][]uint64, digits)
		}
		for d := range digits {
			k.pairs[i] = append(k.pairs[i], backing[:2*(n+limbPadding)])
			for c := range k.rows[i] {
				k.rows[i][c][d] = backing[:n:n]
				backing = backing[n+limbPadding:]
			}
		}
	}
	return k
}

// load transforms a digit of a key.
func (k *loadedKey) load(t *tables, set *fhe.KeySet, key fhe.EvalKey, digit int) error {
	a, err := set.ExpandA(key.Galois, digit)
	if err != nil {
		return fmt.Errorf("digit %d: %w", digit, err)
	}
	limb := 0
	for i, p := range t.primes {
		if k.rows[i][0] == nil {
			continue
		}
		p.Forward(k.rows[i][0][digit], key.B[digit].Limbs[limb])
		p.Forward(k.rows[i][1][digit], a.Limbs[limb])
		limb++
	}
	return nil
}
