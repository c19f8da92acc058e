package runtime

import (
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/admit"
)

// Directories are deleted without a lock, although other processes may be reading them. A load that
// misses a file checks or compiles its module again, as it does after any other damage.

// DefaultCacheBytesMax holds about thirty modules that were built with Go, or over a hundred that
// share their code.
const DefaultCacheBytesMax = 512 << 20

// Forget frees the compiled code and the idle instances of a module when its runs have ended, and
// deletes its files from [Config.CacheDir]. Code that another module shares stays. The module
// remains usable, as after [Runtime.Expire].
func (r *Runtime) Forget(module abi.Digest) {
	r.cache.forget(module)

	root := r.config.CacheDir
	if root == "" {
		return
	}

	place := admittedDir(root, module, admit.Rules())
	key := place.codeKey()
	place.discard()

	sharesCode := func(d cacheDir) bool { return d.codeKey() == key }
	if !key.IsZero() && !slices.ContainsFunc(listCacheDirs(root), sharesCode) {
		dirOf(root, key).discard()
	}
}

// store moves a stage to its place, and deletes the least recently used directories that then
// exceed [Config.CacheBytesMax].
func (r *Runtime) store(stage, place cacheDir) {
	stage.moveTo(place)

	type usage struct {
		dir   cacheDir
		bytes int64
		used  time.Time
	}
	var list []usage
	for _, d := range listCacheDirs(r.config.CacheDir) {
		list = append(list, usage{dir: d, bytes: d.size(), used: d.lastUse()})
	}
	slices.SortFunc(list, func(a, b usage) int { return b.used.Compare(a.used) })

	room := r.config.CacheBytesMax
	for _, u := range list {
		room -= u.bytes
		if room < 0 {
			u.dir.discard()
		}
	}
}

// markUsed puts the directories of a module and of its code last in the order of deletion.
func (r *Runtime) markUsed(module, codeKey abi.Digest) {
	if root := r.config.CacheDir; root != "" {
		admittedDir(root, module, admit.Rules()).touch()
		dirOf(root, codeKey).touch()
	}
}

// listCacheDirs returns the directories that [dirOf] names, and so neither stages nor other files.
func listCacheDirs(root string) (list []cacheDir) {
	entries, _ := os.ReadDir(root) // What cannot be listed costs space only.
	for _, e := range entries {
		if key, err := abi.ParseDigest("sha256:" + e.Name()); err == nil && e.IsDir() {
			list = append(list, dirOf(root, key))
		}
	}
	return list
}

// codeKey returns the key of an admitted module's code, and zero for any other directory.
func (d cacheDir) codeKey() abi.Digest {
	text, err := os.ReadFile(filepath.Join(string(d), admittedFactsName))
	if err != nil {
		return abi.Digest{}
	}

	var f admittedFacts
	if json.Unmarshal(text, &f) != nil { //nolint:musttag // only this program reads it
		return abi.Digest{}
	}
	return f.CodeKey
}

// size returns the bytes of the files that are still there.
func (d cacheDir) size() (bytes int64) {
	_ = filepath.WalkDir(string(d), func(_ string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}

		info, err := entry.Info()
		if err == nil {
			bytes += info.Size()
		}
		return err
	})
	return bytes
}

// lastUse returns the time of the seal, or the zero time for a directory without one.
func (d cacheDir) lastUse() time.Time {
	info, err := os.Lstat(d.sealPath())
	if err != nil {
		return time.Time{}
	}
	return info.ModTime()
}

// touch renews the time of the seal by the file system's clock. It writes the first byte over
// itself, so a concurrent reader sees no change.
func (d cacheDir) touch() {
	if !d.hasSeal() {
		return
	}

	seal, err := os.OpenFile(d.sealPath(), os.O_RDWR, 0)
	if err != nil {
		return
	}
	defer func() { _ = seal.Close() }()

	var first [1]byte
	if _, err := seal.ReadAt(first[:], 0); err == nil {
		_, _ = seal.WriteAt(first[:], 0)
	}
}
