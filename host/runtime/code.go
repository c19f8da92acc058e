package runtime

import (
	"context"
	"errors"
	"sync"

	"github.com/tetratelabs/wazero"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/admit"
	"github.com/cerberus-host/cerberus/host/admit/meter"
)

// code is a compiled module without its data, and holds no state of a guest. Each has a runtime of
// its own, so that closing it frees all that belongs to it.
type code struct {
	runtime  wazero.Runtime
	compiled wazero.CompiledModule
	cache    wazero.CompilationCache // nil without a directory
	// size is an estimate of its memory in bytes.
	size int64

	// key and users belong to the [codeTable].
	key   abi.Digest
	users int
}

// codeKey identifies the result of compiling admitted code, in memory and on disk. The runtime adds
// its own version and the CPU to the name of a file.
func codeKey(bare []byte) abi.Digest {
	costs := meter.CostDigest()
	return abi.LabelledDigest("cerberus/compiled/v3", bare,
		[]byte(admit.Rewriting), costs[:], []byte(abi.Version))
}

// A codeTable shares code among the programs that differ only in their data, as the imported models
// of one guest do. The zero value is an empty table.
type codeTable struct {
	mu    sync.Mutex
	codes map[abi.Digest]*code
}

// acquire returns the code with a key, and calls compile if no program uses it. Calls of acquire
// must not be concurrent.
func (t *codeTable) acquire(key abi.Digest, compile func() (*code, error)) (*code, error) {
	if c := t.share(key); c != nil {
		return c, nil
	}

	c, err := compile()
	if err != nil {
		return nil, err
	}
	c.key, c.users = key, 1

	t.mu.Lock()
	defer t.mu.Unlock()
	if t.codes == nil {
		t.codes = make(map[abi.Digest]*code)
	}
	t.codes[key] = c
	return c, nil
}

// share adds a user to the code with a key. It returns nil if there is none.
func (t *codeTable) share(key abi.Digest) *code {
	t.mu.Lock()
	defer t.mu.Unlock()

	c := t.codes[key]
	if c != nil {
		c.users++
	}
	return c
}

// release ends one use of some code, and closes it after the last.
func (t *codeTable) release(ctx context.Context, c *code) error {
	t.mu.Lock()
	defer t.mu.Unlock()

	if c.users--; c.users > 0 {
		return nil
	}
	delete(t.codes, c.key)

	err := c.runtime.Close(ctx)
	if c.cache != nil {
		err = errors.Join(err, c.cache.Close(ctx))
	}
	return err
}
