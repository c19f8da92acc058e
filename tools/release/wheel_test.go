package main

import (
	"archive/zip"
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"
	"time"
)

// TestWheel builds the Python package and reads it back as pip does.
func TestWheel(t *testing.T) {
	sources := os.DirFS("../..")
	name, data, err := wheel(sources, "v0.1.0", stampTime())
	if err != nil {
		t.Fatal(err)
	}
	if name != "cerberus_export-0.1.0-py3-none-any.whl" {
		t.Errorf("the file is called %s", name)
	}
	_, again, err := wheel(sources, "v0.1.0", stampTime().In(time.FixedZone("east", 3600)))
	if err != nil || !bytes.Equal(data, again) {
		t.Errorf("a second wheel of the same sources differs: %v", err)
	}
	archive, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		t.Fatal(err)
	}
	files := make(map[string][]byte)
	for _, f := range archive.File {
		reader, err := f.Open()
		if err != nil {
			t.Fatal(err)
		}
		if files[f.Name], err = io.ReadAll(reader); err != nil {
			t.Fatal(err)
		}
	}
	const info = "cerberus_export-0.1.0.dist-info/"
	if !strings.Contains(string(files[info+"METADATA"]), "\nVersion: 0.1.0\n") {
		t.Errorf("metadata:\n%s", files[info+"METADATA"])
	}
	if files["cerberus/__init__.py"] == nil || files["cerberus/py.typed"] == nil {
		t.Error("the package itself is missing")
	}
	lines := strings.Split(strings.TrimSpace(string(files[info+"RECORD"])), "\n")
	if len(lines) != len(files) {
		t.Errorf("%d files are recorded, and %d there", len(lines), len(files))
	}
	for _, line := range lines {
		name, _, _ := strings.Cut(line, ",")
		sum := sha256.Sum256(files[name])
		want := fmt.Sprintf("%s,sha256=%s,%d", name, base64.RawURLEncoding.EncodeToString(sum[:]),
			len(files[name]))
		if line != want && line != info+"RECORD,," {
			t.Errorf("recorded is %s, want %s", line, want)
		}
	}
}

func TestWheelVersion(t *testing.T) {
	for version, want := range map[string]string{
		"v0.1.0":                 "0.1.0",
		"v0.1.0-7-gabc123-dirty": "0.1.0+7.gabc123.dirty",
		"73d09b4":                "0+73d09b4",
	} {
		if got := wheelVersion(version); got != want {
			t.Errorf("%s is %s, want %s", version, got, want)
		}
	}
}
