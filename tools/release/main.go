// Command release builds the files of a release: an archive and an SBOM for each target, a .deb, an
// .rpm and a container image for each Linux target, the Python wheels, the npm packages, and
// SHA256SUMS.
//
//	make release [TARGETS=linux/amd64] [VERSION=v0.1.0] [VULNDB=URL]
//	make wheel [TARGETS=linux/amd64] [VERSION=v0.1.0]
//	make npm [TARGETS=linux/amd64] [VERSION=v0.1.0]
//
// GoReleaser makes the archives and packages, crane the image, Syft the SBOMs, and pip the
// wheels. This command prepares their inputs and checks the result. It refuses a Go version older
// than the toolchain in go.mod, and a program that govulncheck finds vulnerable.
//
// To verify that the build is reproducible, everything is built twice: in place, and from a copy of
// the sources in another directory with an empty build cache. The release fails if any file
// differs. Anyone with the sources and the same Go version can therefore rebuild the files and
// compare them.
package main

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

var errNotReproducible = errors.New("two builds of the same sources differ")

// options are the flags of the command.
type options struct {
	out, version, targets, tools, database string
	only, program, commit, python          string
	once                                   bool
}

func main() {
	var o options
	flag.StringVar(&o.out, "out", "dist", "directory to write the release to")
	flag.StringVar(&o.version, "version", "", "version to stamp (default: that of the sources)")
	flag.StringVar(&o.commit, "commit", "", "commit to stamp (default: HEAD)")
	flag.StringVar(&o.python, "python", "python3", "interpreter whose pip builds the wheels")
	flag.StringVar(&o.targets, "targets", "", "comma-separated OS/ARCH pairs (default: all)")
	flag.StringVar(&o.tools, "tools", "bin/tools", "directory with the tools of .ci/tools.txt")
	flag.StringVar(&o.database, "vulndb", "https://vuln.go.dev",
		`URL of the vulnerability database, or "off"`)
	flag.BoolVar(&o.once, "once", false, "skip the second build, which verifies reproducibility")
	flag.StringVar(&o.only, "only", "", "build only these packages, once and unchecked: wheel or npm;\n"+
		"or a part of a wheel: version or program")
	flag.StringVar(&o.program, "program", "", "with -only, package this program instead of building one")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	err := run(ctx, o)
	stop()
	if err != nil {
		fmt.Fprintf(os.Stderr, "release: %v\n", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, o options) error {
	b, err := newBuilder(ctx, o)
	if err != nil {
		return err
	}
	switch o.only {
	case "":
	case "version":
		fmt.Println(wheelVersion(b.version))
		return nil
	case "program":
		return b.writeProgram(ctx, o.out)
	default:
		return b.writeOnly(ctx, o.only, o.out)
	}
	if err := b.checkToolchain(ctx); err != nil {
		return err
	}
	verdict, err := b.checkVulnerabilities(ctx, o.database)
	if err != nil {
		return err
	}
	built, err := b.build(ctx)
	if err != nil {
		return err
	}
	how := "built once"
	if !o.once {
		if err := b.rebuild(ctx, built); err != nil {
			return err
		}
		how = "each built twice with equal bytes"
	}
	if err := built.write(o.out); err != nil {
		return err
	}
	fmt.Printf("%s%d files in %s, %s\n%s\n", built.sums(), len(built), o.out, how, verdict)
	return nil
}

// writeOnly writes the packages for one language to a directory.
func (b builder) writeOnly(ctx context.Context, kind, dir string) error {
	build, known := map[string]func(context.Context) (files, error){
		"wheel": b.wheels, "npm": b.npm,
	}[kind]
	if !known {
		return fmt.Errorf("unknown value %q for -only; choose wheel or npm", kind)
	}
	built, err := build(ctx)
	if err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(built)) {
		file := filepath.Join(dir, name)
		if err := writeFile(file, built[name]); err != nil {
			return err
		}
		fmt.Printf("%s (%.1f MB)\n", file, float64(len(built[name]))/1e6)
	}
	return nil
}

// files maps the names of a release's files to their contents.
type files map[string][]byte

// sums returns the lines that `sha256sum -c` reads.
func (f files) sums() []byte {
	var text bytes.Buffer
	for _, name := range slices.Sorted(maps.Keys(f)) {
		fmt.Fprintf(&text, "%x  %s\n", sha256.Sum256(f[name]), name)
	}
	return text.Bytes()
}

// write writes the files and SHA256SUMS to a directory.
func (f files) write(dir string) error {
	for name, data := range f {
		if err := writeFile(filepath.Join(dir, name), data); err != nil {
			return err
		}
	}
	return writeFile(filepath.Join(dir, "SHA256SUMS"), f.sums())
}

// compare returns errNotReproducible with the names of the files that differ in other.
func (f files) compare(other files) error {
	all := maps.Clone(f)
	maps.Copy(all, other)
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(all)), func(name string) bool {
		return bytes.Equal(f[name], other[name])
	})
	if len(names) > 0 {
		return fmt.Errorf("%w: %s; `git status` shows untracked files, which only the first build sees",
			errNotReproducible, strings.Join(names, ", "))
	}
	return nil
}

// rebuild builds a copy of the sources with an empty cache, and compares the result with first.
func (b builder) rebuild(ctx context.Context, first files) error {
	scratch, err := os.MkdirTemp("", "cerberus-release-")
	if err != nil {
		return fmt.Errorf("scratch directory: %w", err)
	}
	defer func() { _ = os.RemoveAll(scratch) }()
	there := b
	there.folder, there.cache = filepath.Join(scratch, "sources"), filepath.Join(scratch, "cache")
	if err := copyTracked(ctx, b.folder, there.folder); err != nil {
		return err
	}
	second, err := there.build(ctx)
	if err != nil {
		return err
	}
	return first.compare(second)
}

// commitTime returns the time of the last commit, which becomes the time of every
// archived file: the same for everyone who builds that commit.
func commitTime(ctx context.Context) (time.Time, error) {
	text, err := gitOutput(ctx, "log", "-1", "--format=%ct")
	if err != nil {
		return time.Time{}, err
	}
	seconds, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return time.Time{}, fmt.Errorf("commit time: %w", err)
	}
	return time.Unix(seconds, 0).UTC(), nil
}

func gitOutput(ctx context.Context, args ...string) (string, error) {
	text, err := output(exec.CommandContext(ctx, "git", args...))
	return strings.TrimSpace(string(text)), err
}

// output runs a command and returns its standard output. An error includes the messages,
// which some tools print to standard output.
func output(cmd *exec.Cmd) ([]byte, error) {
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	stdout, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w\n%s", filepath.Base(cmd.Path), cmd.Args[1], err,
			cmp.Or(stderr.String(), string(stdout)))
	}
	return stdout, nil
}

// copyTracked copies the files that git tracks, as they are in the folder now.
func copyTracked(ctx context.Context, from, to string) error {
	list, err := gitOutput(ctx, "-C", from, "ls-files", "-z")
	if err != nil {
		return err
	}
	for name := range strings.SplitSeq(strings.TrimRight(list, "\x00"), "\x00") {
		data, err := os.ReadFile(filepath.Join(from, name))
		if err != nil {
			return fmt.Errorf("copy sources: %w", err)
		}
		if err := writeFile(filepath.Join(to, name), data); err != nil {
			return fmt.Errorf("copy sources: %w", err)
		}
	}
	return nil
}

// writeFile writes a file, and creates its directory if necessary.
func writeFile(name string, data []byte) error {
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return err
	}
	return os.WriteFile(name, data, 0o644)
}
