package disk_test

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/test/faults/box"
	"github.com/cerberus-host/cerberus/test/faults/disk"
)

func TestMain(m *testing.M) { os.Exit(box.Run(m)) }

func mount(t *testing.T) *disk.Disk {
	t.Helper()
	d, err := disk.Mount(t.TempDir(), time.Now)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := d.Close(); err != nil {
			t.Error(err)
		}
	})
	return d
}

// unplug loses all that is not safe, or, with keep, nothing.
func unplug(t *testing.T, d *disk.Disk, keep bool) {
	t.Helper()
	d.Unplug()
	if err := d.Plug(func(n int) int {
		if keep {
			return n - 1
		}
		return 0
	}); err != nil {
		t.Fatal(err)
	}
}

func write(t *testing.T, name string, data []byte, sync bool) {
	t.Helper()
	f, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := f.WriteAt(data, 0); err != nil {
		t.Fatal(err)
	}
	if sync {
		if err := f.Sync(); err != nil {
			t.Fatal(err)
		}
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
}

func syncDir(t *testing.T, dir string) {
	t.Helper()
	f, err := os.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(f.Sync(), f.Close()); err != nil {
		t.Fatal(err)
	}
}

func content(t *testing.T, name string) string {
	t.Helper()
	data, err := os.ReadFile(name)
	if errors.Is(err, os.ErrNotExist) {
		return "missing"
	}
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

func TestOrdinaryFiles(t *testing.T) {
	d := mount(t)
	big := make([]byte, 3<<20+17)
	rng := rand.New(rand.NewPCG(1, 2))
	for i := range big {
		big[i] = byte(rng.Uint32())
	}
	name := filepath.Join(d.Dir(), "a", "b")
	if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		t.Fatal(err)
	}
	write(t, name, big, true)
	if got, err := os.ReadFile(name); err != nil || !bytes.Equal(got, big) {
		t.Fatalf("read %d bytes, %v", len(got), err)
	}
	if err := os.Truncate(name, 5000); err != nil {
		t.Fatal(err)
	}
	if err := os.Truncate(name, 9000); err != nil {
		t.Fatal(err)
	}
	if got := content(t, name); got != string(big[:5000])+string(make([]byte, 4000)) {
		t.Error("what was cut off came back")
	}
	if err := os.Link(name, filepath.Join(d.Dir(), "c")); err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(name); err != nil {
		t.Fatal(err)
	}
	if got := content(t, d.Dir()+"/c"); len(got) != 9000 {
		t.Errorf("%d bytes under the other name", len(got))
	}
	if err := os.Remove(d.Dir() + "/a"); err != nil {
		t.Fatal(err)
	}
	list, err := os.ReadDir(d.Dir())
	if err != nil || len(list) != 1 || list[0].Name() != "c" {
		t.Errorf("%v, %v", list, err)
	}
}

// The power goes: what was synced stays, what was not is gone, or stays if the disk was quick.
func TestPowerLoss(t *testing.T) {
	for _, quick := range []bool{false, true} {
		d := mount(t)
		name := func(s string) string { return filepath.Join(d.Dir(), s) }
		write(t, name("safe"), []byte("old"), true)
		write(t, name("moved"), []byte("m"), true)
		syncDir(t, d.Dir())
		write(t, name("safe"), []byte("new"), false)
		write(t, name("nameless"), []byte("n"), true)
		if err := os.Rename(name("moved"), name("there")); err != nil {
			t.Fatal(err)
		}
		unplug(t, d, quick)
		want := map[string]string{"safe": "old", "moved": "m", "there": "missing", "nameless": "missing"}
		if quick {
			want = map[string]string{"safe": "new", "moved": "missing", "there": "m", "nameless": "n"}
		}
		for file, text := range want {
			if got := content(t, name(file)); got != text {
				t.Errorf("quick %t: %s holds %q, want %q", quick, file, got, text)
			}
		}
	}
}

// After a failed fsync the next one succeeds, and the data are not there.
func TestFailedSyncIsNotMadeUpFor(t *testing.T) {
	d := mount(t)
	name := filepath.Join(d.Dir(), "f")
	write(t, name, []byte("old"), true)
	syncDir(t, d.Dir())
	f, err := os.OpenFile(name, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := f.WriteAt([]byte("new"), 0); err != nil {
		t.Fatal(err)
	}
	d.FailSyncs(true)
	if err := f.Sync(); !errors.Is(err, syscall.EIO) {
		t.Errorf("fsync: %v, want EIO", err)
	}
	d.FailSyncs(false)
	if err := errors.Join(f.Sync(), f.Close()); err != nil {
		t.Fatal(err)
	}
	if got := content(t, name); got != "new" {
		t.Errorf("the cache holds %q", got)
	}
	unplug(t, d, false)
	if got := content(t, name); got != "old" {
		t.Errorf("stable storage holds %q", got)
	}
}

func TestFullDisk(t *testing.T) {
	d := mount(t)
	name := filepath.Join(d.Dir(), "f")
	write(t, name, make([]byte, 8192), false)
	d.SetFree(8192)
	f, err := os.OpenFile(name, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := f.WriteAt(make([]byte, 32768), 0); !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("no room left: %v", err)
	}
	if got := len(content(t, name)); got != 16384 {
		t.Errorf("%d bytes had room, want 16384", got)
	}
	if _, err := f.WriteAt([]byte("over"), 0); err != nil {
		t.Errorf("what has room cannot be overwritten: %v", err)
	}
	if err := f.Close(); err != nil {
		t.Error(err)
	}
	if err := os.Remove(name); err != nil {
		t.Fatal(err)
	}
	write(t, name, make([]byte, 16384), false)
	var s syscall.Statfs_t
	if err := syscall.Statfs(d.Dir(), &s); err != nil || s.Bavail != 0 {
		t.Errorf("%d pages left, %v", s.Bavail, err)
	}
}

// A process that waits for the disk goes on when the disk does, and ends when it is killed.
func TestStall(t *testing.T) {
	d := mount(t)
	cut := d.StallAfter(1)
	done := make(chan error, 1)
	go func() { done <- os.WriteFile(filepath.Join(d.Dir(), "f"), []byte("x"), 0o600) }()
	<-cut
	select {
	case err := <-done:
		t.Fatalf("the write came back: %v", err)
	default:
	}
	d.Resume()
	if err := <-done; err != nil {
		t.Error(err)
	}
	cut = d.StallAfter(1)
	c := exec.Command("touch", filepath.Join(d.Dir(), "g"))
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	<-cut
	if err := c.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	d.Unplug()
	if err := c.Wait(); err == nil {
		t.Error("the killed process succeeded")
	}
	if err := d.Plug(func(int) int { return 0 }); err != nil {
		t.Fatal(err)
	}
	if got := content(t, filepath.Join(d.Dir(), "g")); got != "missing" {
		t.Errorf("%q", got)
	}
}
