package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// wheels returns the wheel of each platform.
//
// pip builds them from pyproject.toml, as it does for a user. The hooks in python/hatch_build.py
// call this command again for the version and the program.
func (b builder) wheels(ctx context.Context) (files, error) {
	dir, err := filepath.Abs(b.work("wheels"))
	if err != nil {
		return nil, err
	}
	if err := os.RemoveAll(dir); err != nil {
		return nil, err
	}
	for _, p := range b.platforms {
		err := b.pipWheel(ctx, dir, "-targets="+p.String(), "-program="+b.prebuilt)
		if err != nil {
			return nil, err
		}
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	built := make(files)
	for _, e := range entries {
		if built[e.Name()], err = os.ReadFile(filepath.Join(dir, e.Name())); err != nil {
			return nil, err
		}
	}
	return built, nil
}

// pipWheel builds a wheel into dir. The hooks pass the flags to this command.
func (b builder) pipWheel(ctx context.Context, dir string, flags ...string) error {
	encoded, err := json.Marshal(append(flags, "-version="+b.version, "-commit="+b.commit))
	if err != nil {
		return err
	}
	cmd := b.command(ctx, b.python, "-m", "pip", "wheel", "--no-deps", "--wheel-dir", dir, ".")
	// Without SOURCE_DATE_EPOCH, Hatchling gives all files one fixed time.
	cmd.Env = slices.DeleteFunc(cmd.Env, func(v string) bool {
		return strings.HasPrefix(v, "SOURCE_DATE_EPOCH=")
	})
	cmd.Env = append(cmd.Env, "CERBERUS_RELEASE_FLAGS="+string(encoded))
	_, err = output(cmd)
	return err
}

// writeProgram writes the program of the first platform and its licences to a directory, and prints
// the platform.
func (b builder) writeProgram(ctx context.Context, dir string) error {
	p := b.platforms[0]
	if err := b.buildProgram(ctx, p, filepath.Join(dir, p.executableName())); err != nil {
		return err
	}
	licences, err := b.licences(ctx, p)
	if err != nil {
		return err
	}
	fmt.Println(p)
	return writeFile(filepath.Join(dir, licencesName), licences)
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
	if strings.TrimSuffix(suffix, described) == "dev" {
		return ".dev0", described
	}
	parts := regexp.MustCompile(`^(?:(a)(?:lpha)?|(b)(?:eta)?|(rc))[.-]?0*([0-9]*)$`).
		FindStringSubmatch(strings.TrimSuffix(suffix, described))
	if parts == nil {
		return ".dev0", suffix
	}
	return parts[1] + parts[2] + parts[3] + cmp.Or(parts[4], "0"), described
}
