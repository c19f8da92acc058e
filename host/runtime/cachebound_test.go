package runtime_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/host/runtime"
	w "github.com/cerberus-host/cerberus/host/wasmtest"
)

// cacheFiles returns the seals of a directory of compiled code, and the bytes of all its files.
func cacheFiles(t *testing.T, dir string) (seals []string, bytes int64) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		if entry.Name() == "seal" {
			seals = append(seals, path)
		}

		info, err := entry.Info()
		if err == nil {
			bytes += info.Size()
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return seals, bytes
}

func TestForgetWaitsForRunsAndKeepsSharedCode(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "compiled")
	r := newRuntime(t, runtime.Config{CacheDir: dir})
	a := load(t, r, withData(t, "a"))
	alone, _ := cacheFiles(t, dir)

	r.Forget(load(t, r, withData(t, "b")).Digest())
	if seals, _ := cacheFiles(t, dir); !slices.Equal(seals, alone) {
		t.Errorf("the directory has %v, want %v", seals, alone)
	}

	a.Series(t.Context(), func(m *runtime.Module) {
		for range 2 {
			if err := encodeWith(t, m); err != nil {
				t.Fatal(err)
			}
			if r.Forget(m.Digest()); r.Codes() != 1 {
				t.Fatal("the code of a running series is gone")
			}
		}
	})

	if seals, _ := cacheFiles(t, dir); r.Codes() != 0 || r.Bytes() != 0 || len(seals) != 0 {
		t.Errorf("%d codes, %d bytes and %v are left", r.Codes(), r.Bytes(), seals)
	}
	if err := encodeWith(t, a); err != nil {
		t.Errorf("a forgotten module fails: %v", err)
	}
}

func TestCacheDirDropsTheLeastRecentlyUsed(t *testing.T) {
	config := runtime.Config{CacheDir: filepath.Join(t.TempDir(), "compiled")}
	load(t, newRuntime(t, config), withData(t, "a"))
	used, _ := cacheFiles(t, config.CacheDir)

	load(t, newRuntime(t, config), withData(t, "b"))
	before, bytes := cacheFiles(t, config.CacheDir)
	config.CacheBytesMax = bytes

	// The first module and the shared code are the oldest, until they are used again.
	for _, seal := range before {
		age := time.Unix(2000, 0)
		if slices.Contains(used, seal) {
			age = time.Unix(1000, 0)
		}
		if err := os.Chtimes(seal, age, age); err != nil {
			t.Fatal(err)
		}
	}

	r := newRuntime(t, config)
	load(t, r, withData(t, "a"))
	load(t, r, withData(t, "c"))

	after, bytes := cacheFiles(t, config.CacheDir)
	if bytes > config.CacheBytesMax || len(after) != len(before) {
		t.Errorf("%d entries have %d bytes, the bound is %d", len(after), bytes, config.CacheBytesMax)
	}
	for _, seal := range before {
		if slices.Contains(after, seal) != slices.Contains(used, seal) {
			t.Errorf("%s: the directory has %v, and %v were used", seal, after, used)
		}
	}
}

// Sandboxes that share a directory stand for processes, because they share no lock.
func TestLoadsSurviveDeletions(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "compiled")
	files := [][]byte{withData(t, "a"), w.Attach(t, w.Brain(nil, nil, nil).Bytes())}

	var group sync.WaitGroup
	for i := range 4 {
		// Two of them delete everything whenever they store.
		r := newRuntime(t, runtime.Config{CacheDir: dir, CacheBytesMax: int64(i / 2)})
		group.Go(func() {
			for range 10 {
				m, err := r.Load(t.Context(), files[i%2])
				if err == nil {
					err = encodeWith(t, m)
					r.Forget(m.Digest())
				}
				if err != nil {
					t.Error(err)
				}
			}
		})
	}
	group.Wait()
}
