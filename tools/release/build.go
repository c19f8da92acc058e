package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/plugins"
)

const (
	program = "cerberus"
	// workFolder holds the directories "input" and "output" that .goreleaser.yaml names.
	workFolder   = "bin/release"
	licencesName = "THIRD_PARTY_LICENSES.txt"
)

// platform is one operating system and architecture that we release for.
type platform struct{ os, arch string }

func (p platform) String() string { return p.os + "/" + p.arch }

// parsePlatforms returns the platforms in a comma-separated list, or all for an empty one. The
// list "host" is this machine, for which pip can build even if there is no release for it.
func parsePlatforms(list string) ([]platform, error) {
	if list == "host" {
		return []platform{{runtime.GOOS, runtime.GOARCH}}, nil
	}
	all := []platform{
		{"linux", "amd64"}, {"linux", "arm64"}, {"darwin", "arm64"}, {"windows", "amd64"},
	}
	if list == "" {
		return all, nil
	}
	var chosen []platform
	for name := range strings.SplitSeq(list, ",") {
		i := slices.IndexFunc(all, func(p platform) bool { return p.String() == name })
		if i < 0 {
			return nil, fmt.Errorf("unknown target %q; choose from %v", name, all)
		}
		chosen = append(chosen, all[i])
	}
	return chosen, nil
}

// packages returns the main packages that are released for the platform.
func (p platform) packages() []string {
	if p.os == "linux" {
		return []string{"./cmd/cerberus", "./cmd/cerberus-gpu"}
	}
	return []string{"./cmd/cerberus"}
}

// executableName returns the name of the program's file on the platform.
func (p platform) executableName() string {
	if p.os == "windows" {
		return program + ".exe"
	}
	return program
}

// builder builds a release from the sources in one folder.
type builder struct {
	folder string
	// cache is the folder of the build cache; empty means the user's own.
	cache string
	// tools is the absolute path of the folder with GoReleaser and the other tools.
	tools string
	// prebuilt is the file of a program to package instead of building one; it may be empty.
	prebuilt string
	// python is the interpreter whose pip builds the wheels.
	python          string
	version, commit string
	stamp           time.Time
	platforms       []platform
}

// newBuilder returns a builder for the working directory.
func newBuilder(ctx context.Context, o options) (b builder, err error) {
	b = builder{folder: ".", prebuilt: o.program, python: o.python}
	if b.version, b.commit, err = describe(ctx); err != nil {
		return builder{}, err
	}
	b.version, b.commit = cmp.Or(o.version, b.version), cmp.Or(o.commit, b.commit)
	// The version is also the image's tag.
	if !regexp.MustCompile(`^[0-9A-Za-z][0-9A-Za-z.-]{1,99}$`).MatchString(b.version) {
		return builder{}, fmt.Errorf("invalid version %q: use letters, digits, dots and hyphens",
			b.version)
	}
	if b.platforms, err = parsePlatforms(o.targets); err != nil {
		return builder{}, err
	}
	if o.program != "" && (o.only == "" || len(b.platforms) != 1) {
		return builder{}, errors.New("-program needs -only, and the program's platform as -targets")
	}
	if b.tools, err = filepath.Abs(o.tools); err != nil {
		return builder{}, err
	}
	if o.only == "" || o.only == "npm" {
		b.stamp, err = commitTime(ctx)
	}
	return b, err
}

// number is the version without its "v".
func (b builder) number() string { return strings.TrimPrefix(b.version, "v") }

// name returns the name of a platform's files, without an extension.
func (b builder) name(p platform) string {
	return strings.Join([]string{program, b.number(), p.os, p.arch}, "_")
}

// work returns a path in the builder's working folder.
func (b builder) work(parts ...string) string {
	return filepath.Join(b.folder, workFolder, filepath.Join(parts...))
}

// build returns all files of the release but the checksums.
func (b builder) build(ctx context.Context) (files, error) {
	if err := b.writeInputs(ctx); err != nil {
		return nil, err
	}
	if err := b.goreleaser(ctx); err != nil {
		return nil, err
	}
	built, err := b.wheels(ctx)
	if err != nil {
		return nil, err
	}
	tarballs, err := b.npm(ctx)
	if err != nil {
		return nil, err
	}
	maps.Copy(built, tarballs)
	for _, p := range b.platforms {
		name, extensions := b.name(p), []string{".tar.gz"}
		switch p.os {
		case "windows":
			extensions = []string{".zip"}
		case "linux":
			extensions = append(extensions, ".deb", ".rpm")
			if built[name+".image.tar"], err = b.image(ctx, p); err != nil {
				return nil, err
			}
		}
		for _, e := range extensions {
			if built[name+e], err = os.ReadFile(b.work("output", name+e)); err != nil {
				return nil, err
			}
		}
		if built[name+".cdx.json"], err = b.sbom(ctx, name+extensions[0]); err != nil {
			return nil, err
		}
	}
	return built, nil
}

// executable returns the stripped program for a platform.
func (b builder) executable(ctx context.Context, p platform) ([]byte, error) {
	file, err := filepath.Abs(b.work("programs", p.os+"_"+p.arch, p.executableName()))
	if err != nil {
		return nil, err
	}
	if err := b.buildProgram(ctx, p, file); err != nil {
		return nil, err
	}
	return os.ReadFile(file)
}

// buildProgram writes the stripped program for a platform to a file. The flags are those of
// .goreleaser.yaml, so packages for other languages hold the same bytes as the archives.
func (b builder) buildProgram(ctx context.Context, p platform, file string) error {
	if b.prebuilt == "" {
		_, err := b.goOutput(ctx, p, "build", "-trimpath", "-buildvcs=false", "-o", file,
			"-ldflags=-s -w -buildid= -X main.version="+b.version+" -X main.commit="+b.commit,
			"./cmd/cerberus")
		return err
	}
	data, err := os.ReadFile(b.prebuilt)
	if err != nil {
		return err
	}
	if err := writeFile(file, data); err != nil {
		return err
	}
	return os.Chmod(file, 0o755) //nolint:gosec // It is a program for all users.
}

// writeInputs writes the shipped Brains, the manual and each platform's licences to an empty
// working folder.
func (b builder) writeInputs(ctx context.Context) error {
	if err := os.RemoveAll(b.work()); err != nil {
		return err
	}
	manual := b.command(ctx, "make", "docs", "SITE="+workFolder+"/input/manual")
	if _, err := output(manual); err != nil {
		return err
	}
	brains, err := plugins.Shipped()
	if err != nil {
		return err
	}
	inputs := make(files)
	for _, brain := range brains {
		inputs["brains/"+brain.Name+".wasm"] = brain.Module
		inputs["brains/"+brain.Name+".model"] = brain.Model
	}
	for _, p := range b.platforms {
		if inputs[p.os+"_"+p.arch+"/"+licencesName], err = b.licences(ctx, p); err != nil {
			return err
		}
	}
	for name, data := range inputs {
		if err := writeFile(b.work("input", name), data); err != nil {
			return err
		}
	}
	return nil
}

// goreleaser builds the programs, archives and packages. A snapshot needs no tag and publishes
// nothing. Parallel builds would enter an archive in the order in which they finish.
func (b builder) goreleaser(ctx context.Context) error {
	cmd := b.tool(ctx, "goreleaser", "release", "--snapshot", "--parallelism=1", "--timeout=4h")
	if !slices.ContainsFunc(b.platforms, func(p platform) bool { return p.os == "linux" }) {
		cmd.Args = append(cmd.Args, "--skip=nfpm")
	}
	cmd.Env = append(cmd.Env,
		"RELEASE_VERSION="+b.version,
		"RELEASE_COMMIT="+b.commit,
		"RELEASE_NAME="+program+"_"+b.number(),
		"RELEASE_PACKAGE_VERSION="+packageVersion(b.version, b.stamp),
		"RELEASE_TARGETS="+fmt.Sprint(b.platforms),
		fmt.Sprint("RELEASE_EPOCH=", b.stamp.Unix()),
		"RELEASE_TIME="+b.stamp.Format(time.RFC3339))
	_, err := output(cmd)
	return err
}

// packageVersion converts the output of git describe to a semantic version that dpkg and rpm sort
// in the order of the commits: v0.1.0-7-gabc is 0.1.0+7.gabc, and a commit without a tag is 0.0.0
// with its time.
func packageVersion(version string, stamp time.Time) string {
	parts := regexp.MustCompile(`^v?(\d+\.\d+\.\d+(?:-[a-z][0-9a-z.]*)??)(?:-(\d+-g.+|dirty))?$`).
		FindStringSubmatch(version)
	if parts == nil {
		parts = []string{"", "0.0.0", stamp.UTC().Format("20060102150405") + "." + version}
	}
	if parts[2] == "" {
		return parts[1]
	}
	return parts[1] + "+" + strings.ReplaceAll(parts[2], "-", ".")
}

// command prepares a command in the builder's folder, without the user's settings that would change
// the result.
func (b builder) command(ctx context.Context, name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir = b.folder
	cmd.Env = append(os.Environ(),
		"CGO_ENABLED=0", "GOFLAGS=", "GOEXPERIMENT=", "GOWORK=off", "TZ=UTC")
	if b.cache != "" {
		cmd.Env = append(cmd.Env, "GOCACHE="+b.cache)
	}
	return cmd
}

// tool prepares a command for one of the release's tools.
func (b builder) tool(ctx context.Context, name string, args ...string) *exec.Cmd {
	return b.command(ctx, filepath.Join(b.tools, name), args...)
}

// goOutput runs the go command for a platform.
func (b builder) goOutput(ctx context.Context, p platform, args ...string) ([]byte, error) {
	cmd := b.command(ctx, "go", args...)
	cmd.Env = append(cmd.Env, "GOOS="+p.os, "GOARCH="+p.arch, "GOAMD64=v1", "GOARM64=v8.0")
	return output(cmd)
}
