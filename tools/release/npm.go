package main

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"strings"
)

const (
	npmFolder   = "js"
	npmScope    = "cerberus-host"
	npmManifest = "package.json"
)

// npmVersion returns a version that npm accepts. npm ignores build metadata, so a commit after a
// tag becomes a pre-release: 0.1.0+7.gabc is 0.1.0-7-gabc. Hyphens keep a hash such as 0123456
// from being read as a number, which must not have a leading zero.
func npmVersion(semantic string) string {
	version, build, ok := strings.Cut(semantic, "+")
	if !ok {
		return version
	}
	return version + "-" + strings.ReplaceAll(build, ".", "-")
}

// npmNames returns the platform as Node's process.platform and process.arch name it.
func (p platform) npmNames() (system, cpu string) {
	return strings.Replace(p.os, "windows", "win32", 1), strings.Replace(p.arch, "amd64", "x64", 1)
}

// npm returns the tarballs of the client package and of one program package for each platform.
//
// The client does not list the program packages as dependencies, not even as optional ones: npm
// would look their names up in a registry, where they are not ours.
func (b builder) npm(ctx context.Context) (files, error) {
	if err := os.RemoveAll(b.work("npm")); err != nil {
		return nil, err
	}
	source, err := b.read(path.Join(npmFolder, npmManifest))
	if err != nil {
		return nil, err
	}
	var manifest map[string]any
	if err := json.Unmarshal(source[npmManifest], &manifest); err != nil {
		return nil, fmt.Errorf("read %s: %w", npmManifest, err)
	}
	version := npmVersion(packageVersion(b.version, b.stamp))
	manifest["version"] = version
	delete(manifest, "devDependencies")
	if err := b.stageClient(ctx, manifest); err != nil {
		return nil, err
	}
	names := []string{"client"}
	for _, p := range b.platforms {
		name, err := b.stageProgram(ctx, p, manifest)
		if err != nil {
			return nil, err
		}
		names = append(names, name)
	}
	built := make(files)
	for _, name := range names {
		cmd := b.command(ctx, "npm", "pack", "--offline", "--ignore-scripts", "--silent")
		cmd.Dir = b.work("npm", name)
		if _, err := output(cmd); err != nil {
			return nil, err
		}
		tarball := npmScope + "-" + name + "-" + version + ".tgz"
		if built[tarball], err = os.ReadFile(b.work("npm", name, tarball)); err != nil {
			return nil, err
		}
	}
	return built, nil
}

// stageClient compiles the client package into the working folder.
func (b builder) stageClient(ctx context.Context, manifest map[string]any) error {
	content, err := b.read("LICENSE", path.Join(npmFolder, "README.md"))
	if err != nil {
		return err
	}
	if err := b.stage("client", manifest, content); err != nil {
		return err
	}
	lib, err := filepath.Abs(b.work("npm", "client", "lib"))
	if err != nil {
		return err
	}
	steps := [][]string{{"node", "node_modules/typescript/bin/tsc", "--outDir", lib}}
	// make keeps the checkout's compiler up to date; a copy of the sources has none.
	if _, err := os.Stat(filepath.Join(b.folder, npmFolder, "node_modules")); err != nil {
		steps = append([][]string{{"npm", "ci", "--silent", "--include=dev"}}, steps...)
	}
	for _, step := range steps {
		cmd := b.command(ctx, step[0], step[1:]...)
		cmd.Dir = filepath.Join(b.folder, npmFolder)
		if _, err := output(cmd); err != nil {
			return err
		}
	}
	return fixModes(b.work("npm", "client"), "lib/cli.js")
}

// stageProgram writes a platform's package to the working folder, and returns its name.
func (b builder) stageProgram(
	ctx context.Context, p platform, client map[string]any,
) (string, error) {
	system, cpu := p.npmNames()
	name := system + "-" + cpu
	manifest := maps.Clone(client)
	maps.DeleteFunc(manifest, func(key string, _ any) bool {
		return key != "version" && key != "private" && key != "license" && key != "repository"
	})
	maps.Copy(manifest, map[string]any{
		"name":        "@" + npmScope + "/" + name,
		"description": "The cerberus program for " + p.String(),
		"os":          []string{system},
		"cpu":         []string{cpu},
		// Yarn cannot execute a file in a zip archive.
		"preferUnplugged": true,
	})
	content, err := b.read("LICENSE", "NOTICE")
	if err != nil {
		return "", err
	}
	if content[licencesName], err = b.licences(ctx, p); err != nil {
		return "", err
	}
	executable := "bin/" + p.executableName()
	if content[executable], err = b.executable(ctx, p); err != nil {
		return "", err
	}
	if err := b.stage(name, manifest, content); err != nil {
		return "", err
	}
	return name, fixModes(b.work("npm", name), executable)
}

// read returns source files by their base names.
func (b builder) read(names ...string) (files, error) {
	content := make(files)
	for _, name := range names {
		data, err := os.ReadFile(filepath.Join(b.folder, name))
		if err != nil {
			return nil, err
		}
		content[path.Base(name)] = data
	}
	return content, nil
}

// stage writes a package's manifest and files to the working folder.
func (b builder) stage(name string, manifest map[string]any, content files) error {
	text, err := json.MarshalIndent(manifest, "", "  ")
	if err != nil {
		return fmt.Errorf("write %s: %w", npmManifest, err)
	}
	content[npmManifest] = append(text, '\n')
	for file, data := range content {
		if err := writeFile(b.work("npm", name, file), data); err != nil {
			return err
		}
	}
	return nil
}

// fixModes makes the modes of a package's files, which npm records, independent of the umask.
func fixModes(dir, executable string) error {
	return filepath.WalkDir(dir, func(name string, entry os.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		mode := os.FileMode(0o644)
		if name == filepath.Join(dir, executable) {
			mode = 0o755
		}
		return os.Chmod(name, mode) //nolint:gosec // in our own temporary directory
	})
}
