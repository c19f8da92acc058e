package main

import (
	"archive/zip"
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"
)

const (
	wheelFolder = "python"
	wheelModule = "cerberus"
	wheelName   = "cerberus_export"
)

// wheelVersion returns a version as Python's tools read it: v0.1.0 is 0.1.0, v0.1.0-7-gabc is
// 0.1.0+7.gabc, and a commit without a tag is 0+abc.
func wheelVersion(version string) string {
	parts := regexp.MustCompile(`^v?([0-9]+(?:\.[0-9]+)+)(?:-(.+))?$`).FindStringSubmatch(version)
	if parts == nil {
		parts = []string{"", "0", version}
	}
	local := strings.Trim(regexp.MustCompile(`[^0-9A-Za-z]+`).ReplaceAllString(parts[2], "."), ".")
	if local == "" {
		return parts[1]
	}
	return parts[1] + "+" + strings.ToLower(local)
}

// wheel returns the Python package as pip installs it, and the file's name.
func wheel(sources fs.FS, version string, stamp time.Time) (string, []byte, error) {
	version = wheelVersion(version)
	names, err := fs.Glob(sources, path.Join(wheelFolder, wheelModule, "*.py"))
	if err != nil {
		return "", nil, fmt.Errorf("wheel: %w", err)
	}
	names = append(names, path.Join(wheelFolder, wheelModule, "py.typed"))
	var entries []entry
	for _, name := range names {
		data, err := fs.ReadFile(sources, name)
		if err != nil {
			return "", nil, fmt.Errorf("wheel: %w", err)
		}
		entries = append(entries, entry{name: strings.TrimPrefix(name, wheelFolder+"/"), data: data})
	}
	about, err := fs.ReadFile(sources, path.Join(wheelFolder, "README.md"))
	if err != nil {
		return "", nil, fmt.Errorf("wheel: %w", err)
	}
	licence, err := fs.ReadFile(sources, "LICENSE")
	if err != nil {
		return "", nil, fmt.Errorf("wheel: %w", err)
	}
	info := wheelName + "-" + version + ".dist-info/"
	entries = append(entries,
		entry{name: info + "METADATA", data: wheelMetadata(version, about)},
		entry{name: info + "WHEEL", data: []byte("Wheel-Version: 1.0\nGenerator: cerberus\n" +
			"Root-Is-Purelib: true\nTag: py3-none-any\n")},
		entry{name: info + "licenses/LICENSE", data: licence})
	entries = append(entries, entry{name: info + "RECORD", data: wheelRecord(entries, info+"RECORD")})
	data, err := zipBytes(entries, stamp)
	return wheelName + "-" + version + "-py3-none-any.whl", data, err
}

func wheelMetadata(version string, about []byte) []byte {
	var text bytes.Buffer
	fmt.Fprintf(&text, "Metadata-Version: 2.4\nName: cerberus-export\nVersion: %s\n", version)
	text.WriteString("Summary: Makes cerberus Brains of trained models\n" +
		"License-Expression: Apache-2.0\nLicense-File: LICENSE\nRequires-Python: >=3.11\n" +
		"Description-Content-Type: text/markdown\n\n")
	text.Write(about)
	return text.Bytes()
}

// wheelRecord lists all files with their digests; its own line has none.
func wheelRecord(entries []entry, own string) []byte {
	var text bytes.Buffer
	for _, e := range sorted(entries) {
		sum := sha256.Sum256(e.data)
		fmt.Fprintf(&text, "%s,sha256=%s,%d\n", e.name, base64.RawURLEncoding.EncodeToString(sum[:]),
			len(e.data))
	}
	return append(text.Bytes(), own+",,\n"...)
}

// entry is one file of a wheel or an image.
type entry struct {
	name string
	data []byte
}

func sorted(entries []entry) []entry {
	return slices.SortedFunc(slices.Values(entries), func(a, b entry) int {
		return cmp.Compare(a.name, b.name)
	})
}

// zipBytes returns a zip of the entries, sorted by name, with one time for all.
func zipBytes(entries []entry, stamp time.Time) ([]byte, error) {
	var out bytes.Buffer
	archive := zip.NewWriter(&out)
	for _, e := range sorted(entries) {
		file, err := archive.CreateHeader(&zip.FileHeader{
			Name: e.name, Method: zip.Deflate, Modified: stamp.UTC(),
		})
		if err != nil {
			return nil, fmt.Errorf("zip: %w", err)
		}
		if _, err := file.Write(e.data); err != nil {
			return nil, fmt.Errorf("zip: %w", err)
		}
	}
	if err := archive.Close(); err != nil {
		return nil, fmt.Errorf("zip: %w", err)
	}
	return out.Bytes(), nil
}
