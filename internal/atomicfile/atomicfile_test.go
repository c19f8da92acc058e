package atomicfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
)

// wantOnly checks that path has the given content, and is the only entry of its directory.
func wantOnly(t *testing.T, path, want string) {
	t.Helper()
	got, err := os.ReadFile(path)
	entries, _ := os.ReadDir(filepath.Dir(path))
	if err != nil || string(got) != want || len(entries) != 1 {
		t.Errorf("got %q, %v in %v; want %q alone", got, err, entries, want)
	}
}

func TestWriteReplaces(t *testing.T) {
	for name, write := range map[string]func(string, []byte, fs.FileMode) error{
		"Write": Write, "WriteCache": WriteCache,
		"WriteVia": func(path string, data []byte, mode fs.FileMode) error {
			if err := os.WriteFile(path+".part", []byte("left by a crash"), 0o600); err != nil {
				return err
			}
			return WriteVia(path+".part", path, data, mode)
		},
	} {
		path := filepath.Join(t.TempDir(), "file")
		if err := errors.Join(write(path, []byte("longer"), 0o600),
			write(path, []byte("new"), 0o666)); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		wantOnly(t, path, "new")
		if info, _ := os.Stat(path); info.Mode() != 0o666 {
			t.Errorf("%s: the mode is %v", name, info.Mode())
		}
	}
}

func TestFailureKeepsTheOldFile(t *testing.T) {
	path, failure := filepath.Join(t.TempDir(), "file"), errors.New("disk full")
	if err := Write(path, []byte("old"), 0o600); err != nil {
		t.Fatal(err)
	}
	failing := func(*os.File) error { return failure }
	for _, err := range []error{
		WriteFunc(path, 0o600, failing),
		disk{sync: failing}.replace(tempName(path), path, 0o600, content([]byte("new"))),
	} {
		if !errors.Is(err, failure) {
			t.Errorf("got %v", err)
		}
	}
	wantOnly(t, path, "old")

	missing := filepath.Join(path+"s", "file")
	if err := Write(missing, nil, 0o600); !errors.Is(err, fs.ErrNotExist) ||
		!strings.Contains(err.Error(), missing) {
		t.Errorf("in a missing directory: %v", err)
	}
}

func TestOneCreateWins(t *testing.T) {
	withoutLinks := system()
	withoutLinks.link = func(string, string) error { return fs.ErrPermission }
	for _, d := range []disk{system(), withoutLinks} {
		const writers = 8
		path := filepath.Join(t.TempDir(), "key")
		var filled, group sync.WaitGroup
		var winner atomic.Pointer[string]
		filled.Add(writers)
		for i := range writers {
			group.Go(func() {
				text := strings.Repeat("x", i+1)
				err := d.create(path, 0o600, func(f *os.File) error {
					filled.Done()
					filled.Wait() // no writer publishes before all have found the name free
					return content([]byte(text))(f)
				})
				if err == nil && winner.Swap(&text) != nil || err != nil && !errors.Is(err, fs.ErrExist) {
					t.Errorf("writer %d is a second winner, or failed: %v", i, err)
				}
			})
		}
		group.Wait()
		if err := Create(path, nil, 0o600); !errors.Is(err, fs.ErrExist) {
			t.Errorf("a later call: %v", err)
		}
		wantOnly(t, path, *winner.Load())
	}
}

// TestSyncOrder checks that the content is durable before it has its name, and the name before the
// call returns.
func TestSyncOrder(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("Windows cannot sync a directory")
	}
	root := t.TempDir()
	path := filepath.Join(root, "keys", "default", "secret")
	var synced []string
	d := system()
	d.sync = func(f *os.File) error {
		name := strings.TrimPrefix(f.Name(), root)
		if strings.Contains(name, TempPrefix) {
			name = "content"
		}
		if _, err := os.Stat(path); err == nil {
			name += " after publishing"
		}
		synced = append(synced, name)
		return nil
	}
	err := errors.Join(d.mkdirAll(filepath.Dir(path), 0o700), d.create(path, 0o600, content(nil)),
		os.Remove(path), d.replace(tempName(path), path, 0o600, content(nil)))
	want := []string{
		"/keys", "", "content", "/keys/default after publishing",
		"content", "/keys/default after publishing",
	}
	if err != nil || !slices.Equal(synced, want) {
		t.Errorf("synced %q, %v; want %q", synced, err, want)
	}

	for cause, fails := range map[syscall.Errno]bool{syscall.EINVAL: false, syscall.EIO: true} {
		d.sync = func(*os.File) error { return cause }
		if err := d.syncDir(root); (err != nil) != fails {
			t.Errorf("syncing a directory gives %v: got %v", cause, err)
		}
	}
}

// A client's store removes the temporary links to a file together with the file, which another
// process can do as soon as the file exists.
func TestCreateOutlivesRemovalOfItsLink(t *testing.T) {
	d := system()
	d.link = func(temp, path string) error {
		return errors.Join(os.Link(temp, path), os.Remove(temp))
	}

	if err := d.create(filepath.Join(t.TempDir(), "file"), 0o600, content(nil)); err != nil {
		t.Error(err)
	}
}

func TestCreateReportsFailedLink(t *testing.T) {
	for cause, unsupported := range map[syscall.Errno]bool{
		syscall.EPERM: true, syscall.ENOSYS: true, syscall.EOPNOTSUPP: true, syscall.EXDEV: true,
		syscall.ENOENT: false, syscall.ENOSPC: false, syscall.EIO: false,
	} {
		d := system()
		d.link = func(temp, path string) error {
			return &os.LinkError{Op: "link", Old: temp, New: path, Err: cause}
		}
		dir := t.TempDir()
		path := filepath.Join(dir, "key")

		err := d.create(path, 0o600, content([]byte("secret")))
		if unsupported {
			if err != nil {
				t.Errorf("%v: %v", cause, err)
			}
			wantOnly(t, path, "secret")
			continue
		}

		left, _ := os.ReadDir(dir)
		if !errors.Is(err, cause) || len(left) > 0 {
			t.Errorf("%v: got %v, and the files %v", cause, err, left)
		}
	}
}

// While one process removes a file, a second one removes it too, and a third one gets its inode for
// a temporary file. A rename has the same effect on every file system.
func TestRemoveSparesReusedInode(t *testing.T) {
	path := filepath.Join(t.TempDir(), "record")
	if err := Create(path, []byte("content"), 0o600); err != nil {
		t.Fatal(err)
	}

	unrelated := tempName(path)
	d := system()
	d.readDir = func(dir string) ([]fs.DirEntry, error) {
		if err := os.Rename(path, unrelated); err != nil {
			t.Fatal(err)
		}
		return os.ReadDir(dir)
	}

	if err := d.remove(path); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("got %v for a file that is gone", err)
	}
	wantOnly(t, unrelated, "content")
}
