package main

import (
	"archive/zip"
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"testing"
	"time"
)

// unpack builds a wheel twice, reads it back as pip does, and checks its RECORD.
func unpack(t *testing.T, w wheel) *zip.Reader {
	t.Helper()
	sources := os.DirFS("../..")
	data, err := w.build(sources, stampTime())
	if err != nil {
		t.Fatal(err)
	}
	again, err := w.build(sources, stampTime().In(time.FixedZone("east", 3600)))
	if err != nil || !bytes.Equal(data, again) {
		t.Errorf("a second wheel of the same sources differs: %v", err)
	}
	archive, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		t.Fatal(err)
	}
	record := w.name + "-0.1.0.dist-info/RECORD"
	lines := strings.Split(strings.TrimSpace(member(t, archive, record)), "\n")
	if len(lines) != len(archive.File) {
		t.Errorf("%d files are recorded, and %d there", len(lines), len(archive.File))
	}
	for _, line := range lines {
		name, _, _ := strings.Cut(line, ",")
		text := member(t, archive, name)
		sum := sha256.Sum256([]byte(text))
		want := fmt.Sprintf("%s,sha256=%s,%d", name, base64.RawURLEncoding.EncodeToString(sum[:]),
			len(text))
		if line != want && line != record+",," {
			t.Errorf("recorded is %s, want %s", line, want)
		}
	}
	return archive
}

func member(t *testing.T, archive *zip.Reader, name string) string {
	t.Helper()
	data, err := fs.ReadFile(archive, name)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

func TestHostWheel(t *testing.T) {
	platforms, err := parsePlatforms("")
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range platforms {
		w := hostWheel("v0.1.0", p, []byte("program"), []byte("terms"))
		if len(w.platforms) == 0 {
			t.Fatalf("%s has no tag", p)
		}
		archive := unpack(t, w)
		member(t, archive, "cerberus_host/py.typed")
		member(t, archive, "cerberus_host/_export/brain.py")
		member(t, archive, "cerberus_host-0.1.0.dist-info/licenses/"+licencesName)
		if _, err := fs.Stat(archive, "cerberus"); err == nil {
			t.Error("the wheel overwrites the validation library Cerberus")
		}
		script, err := fs.Stat(archive, "cerberus_host-0.1.0.data/scripts/"+p.executableName())
		if err != nil || script.Mode() != 0o755 {
			t.Errorf("%s: the program is %v: %v", p, script, err)
		}
		about := member(t, archive, "cerberus_host-0.1.0.dist-info/METADATA")
		if !strings.Contains(about, "\nVersion: 0.1.0\n") || strings.Contains(about, "Requires-Dist") {
			t.Errorf("metadata:\n%s", about)
		}
	}
}

func TestExportWheel(t *testing.T) {
	w := exportWheel("v0.1.0")
	if name := w.fileName(); name != "cerberus_export-0.1.0-py3-none-any.whl" {
		t.Errorf("the file is called %s", name)
	}
	archive := unpack(t, w)
	member(t, archive, "cerberus/__init__.py")
	about := member(t, archive, "cerberus_export-0.1.0.dist-info/METADATA")
	if !strings.Contains(about, "\nRequires-Dist: cerberus-host==0.1.0\n") {
		t.Errorf("metadata:\n%s", about)
	}
}

func TestWheelVersion(t *testing.T) {
	for version, want := range map[string]string{
		"v0.1.0":                 "0.1.0",
		"v0.1.0-7-gabc123-dirty": "0.1.0+7.gabc123.dirty",
		"v0.1.0-dirty":           "0.1.0+dirty",
		"v0.2.0-rc.1":            "0.2.0rc1",
		"v0.2.0-RC10-7-gabc":     "0.2.0rc10+7.gabc",
		"v0.2.0-alpha-7-gabc":    "0.2.0a0+7.gabc",
		"v0.2.0-beta.2-dirty":    "0.2.0b2+dirty",
		"v0.2.0-nightly.3":       "0.2.0.dev0+nightly.3",
		"b123456":                "0+b123456",
		"73d09b4":                "0+73d09b4",
	} {
		if got := wheelVersion(version); got != want {
			t.Errorf("%s is %s, want %s", version, got, want)
		}
	}
}
