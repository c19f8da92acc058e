//go:build unix

package home

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"
)

// Writable reports whether this process can create files in dir.
func Writable(dir string) bool { return unix.Access(dir, unix.W_OK) == nil }

// restoreModes undoes Kubernetes' fsGroup, which lets a group read and write every file of a volume
// whenever a pod mounts it.
//
// It acts only if the cache of native code has that mode. The cache is created with mode 0700, so
// only its owner or root can have changed it. Each directory is closed to the group before it is
// listed, so its entries cannot be replaced after their check. The cache is deleted, because its
// code would run in this process. That is the last step, so an incomplete call is repeated.
func restoreModes(dir string) error {
	cache, _ := os.Lstat(CompiledDir(dir))
	if cache == nil || !cache.IsDir() || !owned(cache) || cache.Mode()&0o067 != 0o060 {
		return nil
	}
	// The slash follows dir if it is a symbolic link.
	err := filepath.WalkDir(dir+"/", func(path string, entry fs.DirEntry, err error) error {
		if path == CompiledDir(dir) {
			return fs.SkipDir
		}
		if err == nil {
			err = restoreMode(path, entry)
		}
		if errors.Is(err, fs.ErrNotExist) { // Another process uses the home.
			return nil
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("make %s private: %w; pass a new subdirectory as --home", dir, err)
	}
	return os.RemoveAll(CompiledDir(dir))
}

// restoreMode removes the permissions that a file's group has and other users lack.
func restoreMode(path string, entry fs.DirEntry) error {
	info, err := entry.Info()
	if err != nil {
		return err
	}
	mode := info.Mode()
	if !owned(info) || mode&(fs.ModeSymlink|0o002) != 0 {
		return fmt.Errorf("%s is a symbolic link, or another user controls it", path)
	}
	return os.Chmod(path, mode&^(0o070&^(mode.Perm()<<3)))
}

func owned(info fs.FileInfo) bool {
	stat, ok := info.Sys().(*syscall.Stat_t)
	return ok && int(stat.Uid) == os.Geteuid()
}
