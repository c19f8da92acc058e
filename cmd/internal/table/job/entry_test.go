package job

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/cerberus-host/cerberus/client"
)

func check(tb testing.TB, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatal(err)
	}
}

// group returns rows that are the given texts.
func group(texts ...string) (r Result) {
	for _, text := range texts {
		r.Rows = append(r.Rows, json.RawMessage(`"`+text+`"`))
	}
	return r
}

func open(t *testing.T, dir string, name Name) *Entry {
	t.Helper()
	e, err := testKeys().Open(t.Context(), dir, name, func() { t.Error("the entry is locked") })
	check(t, err)
	t.Cleanup(e.Close)
	return e
}

func wantEntry(t *testing.T, e *Entry, want string) {
	t.Helper()
	got := fmt.Sprintf("%s, %d refused, finished: %t", e.Rows, e.Refused, e.Finished())
	if got != want {
		t.Errorf("the entry has %s, want %s", got, want)
	}
}

func TestEntryContinuesAndFinishes(t *testing.T) {
	dir := t.TempDir()
	e := open(t, dir, Name{1})
	check(t, e.Append(group("repaid", "default")))
	check(t, e.Append(Result{Rows: group("invalid").Rows, Refused: 1}))
	e.Close()

	e = open(t, dir, Name{1})
	wantEntry(t, e, `["repaid" "default" "invalid"], 1 refused, finished: false`)
	check(t, errors.Join(e.Append(group("last")), e.Finish()))
	wantEntry(t, open(t, dir, Name{1}), `["repaid" "default" "invalid" "last"], 1 refused, `+
		`finished: true`)

	files, err := os.ReadDir(dir)
	check(t, err)
	stored, err := os.ReadFile(e.path(finished))
	check(t, err)
	if len(files) != 1 || bytes.Contains(stored, []byte("repaid")) {
		t.Errorf("the cache has %v, and the file has %.80q", files, stored)
	}
}

func TestDamagedEntryIsReported(t *testing.T) {
	keys, name := testKeys(), Name{1}
	encrypt := func(k Keys, name Name, position string) []byte {
		file, err := k.encrypt(name, position, group("repaid"), 0)
		check(t, err)
		return file
	}

	for _, position := range []string{finished, "0"} {
		valid := encrypt(keys, name, position)
		flipped := func(i int) []byte {
			file := slices.Clone(valid)
			file[i] ^= 2
			return file
		}

		for damage, file := range map[string][]byte{
			"empty":            {},
			"truncated":        valid[:len(valid)-1],
			"extended":         append(slices.Clone(valid), 0),
			"version":          flipped(0),
			"nonce":            flipped(1),
			"rows":             flipped(headerBytes + 20),
			"padding":          flipped(len(valid) - 100),
			"another job":      encrypt(keys, Name{2}, position),
			"another position": encrypt(keys, name, "1"),
			"another identity": encrypt(deriveKeys([]byte("other")), name, position),
		} {
			dir := t.TempDir()
			e := open(t, dir, name)
			e.Close()
			check(t, os.WriteFile(e.path(position), file, 0o600))

			got, err := keys.Open(t.Context(), dir, name, func() {})
			if d, ok := errors.AsType[*DamagedError](err); !ok || d.Path != e.path(position) {
				t.Errorf("file %s, %s: got an entry: %t, %v", position, damage, got != nil, err)
				continue
			}

			check(t, os.Remove(e.path(position)))
			wantEntry(t, open(t, dir, name), "[], 0 refused, finished: false")
		}
	}
}

func TestSecondCallerWaitsForTheFirst(t *testing.T) {
	for finish, want := range map[bool]string{
		true:  `["a"], 0 refused, finished: true`,
		false: `["a"], 0 refused, finished: false`,
	} {
		synctest.Test(t, func(t *testing.T) {
			dir := t.TempDir()
			first := open(t, dir, Name{1})

			ctx, cancel := context.WithCancel(t.Context())
			if _, err := testKeys().Open(ctx, dir, Name{1}, cancel); !errors.Is(err, context.Canceled) {
				t.Fatalf("a caller that gave up: %v", err)
			}

			second, err := testKeys().Open(t.Context(), dir, Name{1}, func() {
				check(t, first.Append(group("a")))
				if finish {
					check(t, first.Finish())
				}
				first.Close()
			})
			check(t, err)
			defer second.Close()
			wantEntry(t, second, want)
		})
	}
}

func TestMissingCacheIsNotCreated(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "unmounted")
	if _, err := testKeys().Open(t.Context(), dir, Name{}, nil); !errors.Is(err, client.ErrUsage) {
		t.Errorf("got %v, want a usage error", err)
	}
}

func TestStoredEntry(t *testing.T) {
	dir := t.TempDir()
	check(t, os.CopyFS(dir, os.DirFS("testdata/1")))
	wantEntry(t, open(t, dir, Name{1}), `["a" "b"], 1 refused, finished: true`)
	wantEntry(t, open(t, dir, Name{2}), `["a" "b"], 1 refused, finished: false`)
}

// FuzzDecrypt checks that no other file than the one that was written is accepted.
func FuzzDecrypt(f *testing.F) {
	keys := testKeys()
	valid, err := os.ReadFile("testdata/1/" + Name{1}.String() + ".scores")
	check(f, err)
	f.Add(valid)
	f.Add(valid[:headerBytes])

	f.Fuzz(func(t *testing.T, file []byte) {
		if _, ok := keys.decrypt(Name{1}, finished, file); ok != bytes.Equal(file, valid) {
			t.Errorf("accepted: %t", ok)
		}
	})
}
