package datadir

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/fixtures"
	"github.com/cerberus-host/cerberus/raftstore"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// startSteps returns the writes of a node's start, in order.
func startSteps(t *testing.T, dir string) []func() {
	t.Helper()
	var key *identity.Key
	return []func(){
		func() { must(t, Prepare(dir)) },
		func() {
			var err error
			key, _, err = identity.LoadOrCreateKey(filepath.Join(dir, keyFile), rand.Reader)
			must(t, err)
		},
		func() { must(t, os.MkdirAll(filepath.Join(dir, raftDir), 0o700)) },
		func() {
			n, err := raftstore.Open(raftstore.Config{
				Dir: filepath.Join(dir, raftDir), NodeID: key.Address(), Now: time.Now,
				OnFatal: func(err error) { t.Error(err) },
			})
			must(t, err)
			must(t, n.Close())
		},
		func() { must(t, os.MkdirAll(filepath.Join(dir, storeDir), 0o700)) },
		func() { must(t, Label(dir, key.Address())) },
	}
}

func start(t *testing.T, dir string) string {
	t.Helper()
	for _, step := range startSteps(t, dir) {
		step()
	}
	return dir
}

// listing describes every file and directory below dir.
func listing(t *testing.T, dir string) map[string]string {
	t.Helper()
	files := map[string]string{}
	must(t, filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if err == nil {
			files[path] = fmt.Sprint(info.Size(), info.Mode(), info.ModTime())
		}
		return err
	}))
	return files
}

func wantRefused(t *testing.T, dir, part string) {
	t.Helper()
	before := listing(t, dir)
	err := Prepare(dir)
	if !errors.Is(err, ErrMismatch) || !strings.Contains(err.Error(), filepath.Join(dir, part)+" ") {
		t.Errorf("want %s to be refused, got: %v", part, err)
	}
	if !maps.Equal(before, listing(t, dir)) {
		t.Errorf("refusing %s changed the directory", part)
	}
}

// swap replaces a part by that of another directory, or by nothing, while check runs.
func swap(t *testing.T, dir, part, other string, check func()) {
	t.Helper()
	own, aside := filepath.Join(dir, part), filepath.Join(t.TempDir(), "aside")
	must(t, os.Rename(own, aside))
	if other != "" {
		must(t, os.Rename(filepath.Join(other, part), own))
	}
	check()
	if other != "" {
		must(t, os.Rename(own, filepath.Join(other, part)))
	}
	must(t, os.Rename(aside, own))
	must(t, Check(dir))
}

func TestMissingAndForeignParts(t *testing.T) {
	dir, other := start(t, t.TempDir()), start(t, t.TempDir())
	for _, part := range []string{keyFile, raftDir, blobsDir} {
		for _, from := range []string{"", other} {
			swap(t, dir, part, from, func() { wantRefused(t, dir, part) })
		}
	}
	swap(t, dir, logFile, "", func() { wantRefused(t, dir, raftDir) })
	swap(t, dir, blobsDir, "", func() {
		mountPoint := filepath.Join(dir, blobsDir)
		must(t, os.Mkdir(mountPoint, 0o700))
		wantRefused(t, dir, blobsDir)
		must(t, os.Remove(mountPoint))
	})

	// The same key in a second cluster.
	twin := t.TempDir()
	must(t, os.Link(filepath.Join(dir, keyFile), filepath.Join(twin, keyFile)))
	swap(t, dir, raftDir, start(t, twin), func() { wantRefused(t, dir, raftDir) })

	must(t, writeFile(filepath.Join(dir, blobsDir), labelFile, "cerberus data 1\n"))
	wantRefused(t, dir, filepath.Join(blobsDir, labelFile))
}

func TestCrashDuringFirstStart(t *testing.T) {
	for done := range len(startSteps(t, "")) {
		dir := filepath.Join(t.TempDir(), "node")
		for _, step := range startSteps(t, dir)[:done] {
			step()
		}
		if exists(dir, storeDir) { // the crash tore the first label
			must(t, writeFile(filepath.Join(dir, raftDir), labelFile, "cerb"))
		}
		start(t, dir)
		swap(t, dir, keyFile, "", func() { wantRefused(t, dir, keyFile) })
	}
}

// TestFailedFirstStartOfOlderRelease: it left a key and an unused log, but no blobs and no marker.
func TestFailedFirstStartOfOlderRelease(t *testing.T) {
	dir := t.TempDir()
	for _, step := range startSteps(t, dir)[1:4] {
		step()
	}
	must(t, Prepare(dir))
}

func TestDirectoriesOfReleases(t *testing.T) {
	versions, err := fixtures.Versions()
	must(t, err)
	other := start(t, t.TempDir())
	for _, version := range versions {
		root := t.TempDir()
		must(t, fixtures.Unpack(version, root))
		dir := filepath.Join(root, "node")
		for _, part := range []string{keyFile, raftDir, blobsDir} {
			for _, from := range []string{"", other} {
				swap(t, dir, part, from, func() { wantRefused(t, dir, part) })
			}
		}
		key, err := identity.LoadKey(filepath.Join(dir, keyFile))
		must(t, err)
		must(t, Prepare(dir))
		must(t, Label(dir, key.Address()))
		must(t, Check(dir))
		if l, err := readLabel(dir, blobsDir); err != nil || l.node != key.Address() {
			t.Errorf("%s is labelled %v: %v", version, l, err)
		}
	}
}

func FuzzParseLabel(f *testing.F) {
	f.Add(fmt.Sprintf(labelFormat, abi.Address{1}, "ABC"))
	f.Add("cerberus data 1\nnode 0x\ndirectory \n")
	f.Fuzz(func(t *testing.T, text string) {
		l, ok := parseLabel(text)
		if ok && !strings.EqualFold(text, fmt.Sprintf(labelFormat, l.node, l.directory)) {
			t.Errorf("%q is read as %v", text, l)
		}
	})
}
