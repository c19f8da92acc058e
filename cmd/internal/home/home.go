// Package home opens the identity file and the home directory of a job in a container, whose
// volumes are often read-only or accessible to a group.
package home

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host/identity"
)

const identityBytesMax = 1024

// ReadIdentity reads a signing key. It follows symbolic links and accepts a file that other users
// can read, because Kubernetes mounts a Secret that way.
func ReadIdentity(path string) (*identity.Key, error) {
	switch info, err := os.Stat(path); {
	case err != nil:
		return nil, err
	case !info.Mode().IsRegular() || info.Size() > identityBytesMax:
		return nil, fmt.Errorf("%s is not a key file; name the identity.key of a home directory", path)
	case runtime.GOOS != "windows" && info.Mode()&0o002 != 0:
		return nil, fmt.Errorf("every user can change %s: run chmod 400 on it", path)
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	return identity.ParseKey(append(bytes.TrimSpace(text), '\n'))
}

// CompiledDir returns the directory in which a home caches native code.
func CompiledDir(dir string) string { return filepath.Join(dir, "cache", "compiled") }

// Open returns the store of a job. It is a [client.DirStore] if dir is private and writable.
// Otherwise changes stay in memory, and dir is read only if other users cannot write to it.
func Open(dir string) (client.Store, error) {
	if dir == "" {
		return client.NewMemStore(), nil
	}
	if err := restoreModes(dir); err != nil {
		return nil, err
	}
	store, err := client.NewDirStore(dir)
	_, noPins := os.Lstat(filepath.Join(dir, "brains.lock"))
	switch {
	case err == nil && Writable(dir):
		return store, nil
	case err != nil && noPins == nil: // Without its pins, the job would accept any node.
		return nil, err
	case err != nil || errors.Is(noPins, fs.ErrPermission):
		return client.NewMemStore(), nil //nolint:nilerr // A job needs no home.
	}
	return Overlay(store), nil
}
