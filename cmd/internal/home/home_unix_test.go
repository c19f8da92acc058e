//go:build unix

package home_test

import (
	"bytes"
	"crypto/rand"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/home"
	"github.com/cerberus-host/cerberus/host/identity"
)

func must(t *testing.T, errs ...error) {
	t.Helper()
	for _, err := range errs {
		if err != nil {
			t.Fatal(err)
		}
	}
}

func TestReadIdentity(t *testing.T) {
	key, err := identity.GenerateKey(rand.Reader)
	dir := t.TempDir()
	file, link := filepath.Join(dir, "file"), filepath.Join(dir, "link")
	must(t, err, os.WriteFile(file, bytes.TrimSpace(key.Marshal()), 0o600), os.Symlink(file, link))
	for _, mode := range []fs.FileMode{0o400, 0o440, 0o644, 0o660} {
		must(t, os.Chmod(file, mode))
		if got, err := home.ReadIdentity(link); err != nil || got.Address() != key.Address() {
			t.Errorf("mode %v: %v", mode, err)
		}
	}
	long := filepath.Join(dir, "long")
	must(t, os.Chmod(file, 0o666), os.WriteFile(long, make([]byte, 2000), 0o600))
	for path, want := range map[string]string{link: "chmod", dir: "not a key", long: "not a key"} {
		if _, err := home.ReadIdentity(path); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", path, err, want)
		}
	}
}

// outcome describes how a job uses a home that has the file keys/k.
func outcome(t *testing.T, dir string) string {
	t.Helper()
	store, err := home.Open(dir)
	if err != nil {
		return "refused"
	}
	must(t, store.Write("new", nil))
	var facts []string
	if _, err := store.Read("keys/k"); err == nil {
		facts = append(facts, "reads")
	}
	if _, err := os.Stat(filepath.Join(dir, "new")); err == nil {
		facts = append(facts, "writes")
	}
	if _, err := os.Stat(home.CompiledDir(dir)); err != nil {
		facts = append(facts, "drops code")
	}
	return strings.Join(facts, ", ")
}

func TestOpen(t *testing.T) {
	const fsGroup = "chmod -R g+rwX . && chmod g+s . cache/compiled"
	cases := map[string]string{
		"true":                           "reads, writes",
		"chmod 2777 . && rm brains.lock": "",
		"chmod 777 .":                    "refused",
		"chmod 770 .":                    "refused",
		"chmod 440 keys/k":               "writes",
		fsGroup:                          "reads, writes, drops code",
		fsGroup + " && chmod o+r keys/k": "writes, drops code",
		fsGroup + " && chmod o+w keys":   "refused",
		fsGroup + " && ln -s k keys/l":   "refused",
	}
	if os.Geteuid() == 0 {
		cases[fsGroup+" && chown 1 keys/k"] = "refused"
	} else {
		cases["chmod 500 ."] = "reads"
	}
	for script, want := range cases {
		dir := t.TempDir()
		cmd := exec.CommandContext(t.Context(), "sh", "-c",
			"umask 077 && mkdir -p keys cache/compiled && touch keys/k brains.lock && "+script)
		cmd.Dir = dir
		must(t, os.Chmod(dir, 0o700), cmd.Run())
		for range 2 { // A refusal must not make the home acceptable.
			if got := outcome(t, dir); got != want {
				t.Errorf("after %s: %q, want %q", script, got, want)
			}
		}
		must(t, os.Chmod(dir, 0o700))
	}
}

func TestOverlay(t *testing.T) {
	base := client.NewMemStore()
	store := home.Overlay(base, "keys")
	must(t, base.Write("pins/b", nil), store.Write("pins/b", []byte("new")),
		store.Create("pins/a", nil), store.Write("keys/k", nil))
	old, errOld := base.Read("pins/b")
	changed, errChanged := store.Read("pins/b")
	_, errSaved := base.Read("keys/k")
	names, err := store.List("pins")
	must(t, errOld, errChanged, errSaved, err)
	if len(old) > 0 || string(changed) != "new" || !slices.Equal(names, []string{"pins/a", "pins/b"}) {
		t.Errorf("the base has %q, and the overlay %q and %v", old, changed, names)
	}
	must(t, base.Write("keycounts/k/row/1", nil))
	if names, _ := store.List("keycounts/k/row"); len(names) > 0 {
		t.Error("the overlay continues a count that it cannot save")
	}
}
