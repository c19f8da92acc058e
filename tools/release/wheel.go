package main

import (
	"archive/zip"
	"bytes"
	"cmp"
	"compress/flate"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"
)

const wheelFolder = "python"

// wheel describes one Python distribution.
type wheel struct {
	// name is the name of the distribution, with underscores; module is the package in it.
	name, module string
	version      string
	// platforms are the tags of the systems that can install it.
	platforms []string
	// headers are further lines of its metadata.
	headers []string
	// scripts are installed on the PATH, and licences next to the metadata.
	scripts, licences []entry
}

// hostWheel describes the package cerberus_host with the program for one platform.
func hostWheel(version string, p platform, executable, licences []byte) wheel {
	// The program is static, so it runs with any C library. Go requires macOS 12.
	platforms := map[string][]string{
		"linux/amd64":   {"manylinux2014_x86_64", "manylinux_2_17_x86_64", "musllinux_1_1_x86_64"},
		"linux/arm64":   {"manylinux2014_aarch64", "manylinux_2_17_aarch64", "musllinux_1_1_aarch64"},
		"darwin/arm64":  {"macosx_12_0_arm64"},
		"windows/amd64": {"win_amd64"},
	}
	return wheel{
		name: "cerberus_host", module: "cerberus_host", version: wheelVersion(version),
		platforms: platforms[p.String()],
		headers:   []string{"Summary: Export models as cerberus Brains, and ask them under encryption"},
		scripts:   []entry{{name: p.executableName(), data: executable, executable: true}},
		licences:  []entry{{name: licencesName, data: licences}},
	}
}

// exportWheel describes the package cerberus, which forwards the exporter's former name. It is a
// distribution of its own because the validation library Cerberus has the same import name.
func exportWheel(version string) wheel {
	version = wheelVersion(version)
	return wheel{
		name: "cerberus_export", module: "cerberus", version: version, platforms: []string{"any"},
		headers: []string{
			"Summary: Provides the exporter of cerberus-host under its former name",
			"Requires-Dist: cerberus-host==" + version,
		},
	}
}

// wheels returns the wheel of each platform, and that of the exporter's former name.
func (b builder) wheels(ctx context.Context) (files, error) {
	all := []wheel{exportWheel(b.version)}
	for _, p := range b.platforms {
		executable, err := b.executable(ctx, p)
		if err != nil {
			return nil, err
		}
		licences, err := b.licences(ctx, p)
		if err != nil {
			return nil, err
		}
		w := hostWheel(b.version, p, executable, licences)
		// A prebuilt program is packed for tests, which would spend seconds on compressing it.
		w.scripts[0].stored = b.prebuilt != ""
		all = append(all, w)
	}
	built := make(files)
	for _, w := range all {
		data, err := w.build(os.DirFS(b.folder), b.stamp)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", w.fileName(), err)
		}
		built[w.fileName()] = data
	}
	return built, nil
}

// wheelVersion returns a version as Python's tools read it: v0.1.0 is 0.1.0, v0.1.0-7-gabc is
// 0.1.0+7.gabc, v0.2.0-rc.1 is 0.2.0rc1, and a commit without a tag is 0+abc.
func wheelVersion(version string) string {
	parts := regexp.MustCompile(`^v?([0-9]+(?:\.[0-9]+)+)(?:-(.+))?$`).FindStringSubmatch(version)
	if parts == nil {
		parts = []string{"", "0", version}
	} else {
		segment, rest := preRelease(strings.ToLower(parts[2]))
		parts[1], parts[2] = parts[1]+segment, rest
	}
	local := strings.Trim(regexp.MustCompile(`[^0-9A-Za-z]+`).ReplaceAllString(parts[2], "."), ".")
	if local == "" {
		return parts[1]
	}
	return parts[1] + "+" + strings.ToLower(local)
}

// preRelease splits the suffix of a version into a segment of PEP 440 that ranks below the release,
// and the rest. The segment is empty if only `git describe` has added the suffix.
func preRelease(suffix string) (segment, rest string) {
	described := regexp.MustCompile(`(^|-)([0-9]+-g[0-9a-f]+(-dirty)?|dirty)$`).FindString(suffix)
	if described == suffix {
		return "", suffix
	}
	parts := regexp.MustCompile(`^(?:(a)(?:lpha)?|(b)(?:eta)?|(rc))[.-]?0*([0-9]*)$`).
		FindStringSubmatch(strings.TrimSuffix(suffix, described))
	if parts == nil {
		return ".dev0", suffix
	}
	return parts[1] + parts[2] + parts[3] + cmp.Or(parts[4], "0"), described
}

func (w wheel) fileName() string {
	return fmt.Sprintf("%s-%s-py3-none-%s.whl", w.name, w.version, strings.Join(w.platforms, "."))
}

// build returns the file that pip installs. sources is the root of the repository.
func (w wheel) build(sources fs.FS, stamp time.Time) ([]byte, error) {
	entries, err := pythonPackage(sources, w.module)
	if err != nil {
		return nil, err
	}
	about, err := fs.ReadFile(sources, path.Join(wheelFolder, "README.md"))
	if err != nil {
		return nil, err
	}
	licences := slices.Clone(w.licences)
	for _, name := range []string{"LICENSE", "NOTICE"} {
		data, err := fs.ReadFile(sources, name)
		if err != nil {
			return nil, err
		}
		licences = append(licences, entry{name: name, data: data})
	}
	base := w.name + "-" + w.version
	info := base + ".dist-info/"
	entries = slices.Concat(entries,
		below(base+".data/scripts/", w.scripts), below(info+"licenses/", licences),
		below(info, []entry{
			{name: "METADATA", data: w.metadata(licences, about)}, {name: "WHEEL", data: w.tags()},
		}))
	entries = append(entries, entry{name: info + "RECORD", data: wheelRecord(entries, info+"RECORD")})
	return zipBytes(entries, stamp)
}

// pythonPackage returns the sources of a package and its subpackages.
func pythonPackage(sources fs.FS, module string) (entries []entry, err error) {
	root := path.Join(wheelFolder, module)
	err = fs.WalkDir(sources, root, func(name string, _ fs.DirEntry, err error) error {
		if err != nil || path.Ext(name) != ".py" && path.Base(name) != "py.typed" {
			return err
		}
		data, err := fs.ReadFile(sources, name)
		entries = append(entries, entry{name: strings.TrimPrefix(name, wheelFolder+"/"), data: data})
		return err
	})
	return entries, err
}

func (w wheel) metadata(licences []entry, about []byte) []byte {
	var text bytes.Buffer
	fmt.Fprintf(&text, "Metadata-Version: 2.4\nName: %s\nVersion: %s\n%s\n",
		strings.ReplaceAll(w.name, "_", "-"), w.version, strings.Join(w.headers, "\n"))
	for _, e := range sorted(licences) {
		fmt.Fprintf(&text, "License-File: %s\n", e.name)
	}
	text.WriteString("License-Expression: Apache-2.0\nClassifier: Typing :: Typed\n" +
		"Requires-Python: >=3.11\nDescription-Content-Type: text/markdown\n\n")
	text.Write(about)
	return text.Bytes()
}

// tags returns the file WHEEL.
func (w wheel) tags() []byte {
	text := fmt.Appendf(nil, "Wheel-Version: 1.0\nGenerator: cerberus\nRoot-Is-Purelib: %t\n",
		len(w.scripts) == 0)
	for _, tag := range w.platforms {
		text = fmt.Appendf(text, "Tag: py3-none-%s\n", tag)
	}
	return text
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
	name       string
	data       []byte
	executable bool
	// stored leaves the file uncompressed in a zip.
	stored bool
}

// below returns the entries with a directory before their names.
func below(dir string, entries []entry) []entry {
	moved := slices.Clone(entries)
	for i := range moved {
		moved[i].name = dir + moved[i].name
	}
	return moved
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
	archive.RegisterCompressor(zip.Deflate, func(w io.Writer) (io.WriteCloser, error) {
		return flate.NewWriter(w, flate.BestCompression)
	})
	for _, e := range sorted(entries) {
		header := &zip.FileHeader{Name: e.name, Method: zip.Deflate, Modified: stamp.UTC()}
		header.SetMode(0o644)
		if e.executable {
			header.SetMode(0o755)
		}
		if e.stored {
			header.Method = zip.Store
		}
		file, err := archive.CreateHeader(header)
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
