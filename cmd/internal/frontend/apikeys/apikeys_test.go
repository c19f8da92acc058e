package apikeys

import (
	"crypto/sha256"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

const oldKey, newKey = "old-0123456789abcdef", "new-0123456789abcdef"

// invalidFiles maps the contents of a file to a part of its error.
var invalidFiles = map[string]string{
	"":                                 "no key",
	"# only a comment\n\n":             "no key",
	newKey + "\nold-01":                "line 2: a key needs at least 16",
	newKey + " # billing":              "line 1: a key must be printable",
	strings.Repeat("\x00", 32):         "line 1: a key must be printable",
	strings.Repeat(newKey+"\n", 1<<12): "larger than 64 KiB",
}

// A secretVolume is a directory that is updated as Kubernetes updates a mounted Secret: its file is
// a link through ..data, which is itself a link to the current version.
type secretVolume struct {
	t   *testing.T
	dir string
}

func newSecretVolume(t *testing.T, text string) (v secretVolume, file string) {
	t.Helper()
	v = secretVolume{t, t.TempDir()}
	file = filepath.Join(v.dir, "key")
	if err := os.Symlink(filepath.Join("..data", "key"), file); err != nil {
		t.Skipf("no symbolic links: %v", err)
	}
	v.update(text)
	return v, file
}

func (v secretVolume) update(text string) {
	v.t.Helper()
	version, link := v.t.TempDir(), filepath.Join(v.dir, "..data_tmp")
	v.check(os.WriteFile(filepath.Join(version, "key"), []byte(text), 0o440))
	v.check(os.Symlink(version, link))
	v.check(os.Rename(link, filepath.Join(v.dir, "..data")))
}

func (v secretVolume) check(err error) {
	v.t.Helper()
	if err != nil {
		v.t.Fatal(err)
	}
}

// after advances the fake clock, and lets the reloads of that time finish.
func after(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

func wantKeys(t *testing.T, s *Set, want ...string) {
	t.Helper()
	for _, token := range []string{oldKey, newKey, "", "old-01", oldKey + "x", "# only a comment"} {
		if got := s.Contains(token); got != slices.Contains(want, token) {
			t.Errorf("Contains(%q) = %t, with the keys %q", token, got, want)
		}
	}
}

func TestRotation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		volume, file := newSecretVolume(t, oldKey)
		s, err := Open(file)
		volume.check(err)
		go s.Watch(t.Context(), slog.New(slog.DiscardHandler))
		wantKeys(t, s, oldKey)

		volume.update("\ufeff# billing\r\n" + oldKey + "\r\n\r\n  " + newKey + "\n")
		after(reloadInterval)
		wantKeys(t, s, oldKey, newKey)

		volume.update(newKey)
		after(reloadInterval)
		wantKeys(t, s, newKey)
	})
}

// A sharedLog is a log that a test reads while another goroutine writes it.
type sharedLog struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *sharedLog) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

// drain returns the text that was written since the previous call.
func (l *sharedLog) drain() string {
	l.mu.Lock()
	defer l.mu.Unlock()

	text := l.text.String()
	l.text.Reset()
	return text
}

func TestInvalidReloadKeepsKeys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		volume, file := newSecretVolume(t, oldKey)
		s, err := Open(file)
		volume.check(err)
		var log sharedLog
		go s.Watch(t.Context(), slog.New(slog.NewTextHandler(&log, nil)))

		wantFailure := func(cause string) {
			t.Helper()
			log.drain()
			after(reminderInterval + reloadInterval)
			wantKeys(t, s, oldKey)
			if text := log.drain(); !s.Stale() || strings.Count(text, cause) != 2 ||
				strings.Contains(text, newKey) {
				t.Errorf("stale: %t; want %q twice, and no key, in the log:\n%s", s.Stale(), cause, text)
			}

			volume.update(oldKey)
			if after(reloadInterval); s.Stale() {
				t.Error("the keys are stale after a repair")
			}
		}
		for text, cause := range invalidFiles {
			volume.update(text)
			wantFailure(cause)
		}
		volume.check(os.Remove(filepath.Join(volume.dir, "..data")))
		wantFailure("read the API keys")
	})
}

func TestOpenRefusesInvalidFiles(t *testing.T) {
	for text, cause := range invalidFiles {
		_, file := newSecretVolume(t, text)
		if _, err := Open(file); err == nil || !strings.Contains(err.Error(), cause) {
			t.Errorf("Open(%.40q) = %v, want %q", text, err, cause)
		}
	}
	if _, err := Open(t.TempDir()); err == nil || !strings.Contains(err.Error(), "regular file") {
		t.Errorf("Open of a directory = %v", err)
	}
}

func TestFixed(t *testing.T) {
	wantKeys(t, Fixed(oldKey), oldKey)
	wantKeys(t, Fixed(""))
}

func FuzzParse(f *testing.F) {
	f.Add("# billing\r\n" + oldKey + "\n" + newKey)
	f.Add(newKey + "\nold-01")
	f.Fuzz(func(t *testing.T, text string) {
		digests, err := parse(text)
		if (err == nil) != (len(digests) > 0) {
			t.Fatalf("got %d keys and the error %v", len(digests), err)
		}
		for word := range strings.FieldsSeq(text) {
			if len(word) < keyBytesMin && slices.Contains(digests, sha256.Sum256([]byte(word))) {
				t.Errorf("%q is a key", word)
			}
		}
	})
}
