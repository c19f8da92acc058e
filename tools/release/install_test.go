package main

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/internal/slowtest"
)

const (
	importPath = "github.com/cerberus-host/cerberus"
	// ordinaryUser is who tries the program if the test is run by root.
	ordinaryUser = "65534"
)

// TestOneFileIsTheWholeProduct installs the program in the two ways in which people get it. Then a
// user without a home folder's content, without a network and with nothing but that file starts a
// node and asks it.
func TestOneFileIsTheWholeProduct(t *testing.T) {
	slowtest.Only(t)
	t.Run("go install", func(t *testing.T) { askAlone(t, installed(t)) })
	t.Run("archive", func(t *testing.T) { askAlone(t, unpacked(t)) })
}

// TestClientsListTheirModules: whoever imports package client has a module graph that resolves.
func TestClientsListTheirModules(t *testing.T) {
	slowtest.Only(t)
	dir := t.TempDir()
	env := fromGit(t)
	write(t, dir, "go.mod", "module asker\n\ngo 1.26.0\n")
	write(t, dir, "main.go", "package main\n\nimport _ \""+importPath+"/client\"\n\nfunc main() {}\n")
	command(t, dir, env, "go", "get", importPath+"/client@latest")
	list := command(t, dir, env, "go", "list", "-m", "all")
	if !strings.Contains(list, importPath+" v") {
		t.Errorf("modules:\n%s", list)
	}
	command(t, dir, env, "go", "vet", ".")
}

// fromGit is an environment in which the go command gets the last commit of this repository as from
// its address on the network, and other modules from the module cache or, if they are missing
// there, from where this machine gets modules.
func fromGit(t *testing.T) []string {
	t.Helper()
	home, clone := t.TempDir(), filepath.Join(t.TempDir(), "cerberus.git")
	command(t, "../..", nil, "git", "clone", "--quiet", "--bare", ".", clone)
	cache := command(t, ".", nil, "go", "env", "GOMODCACHE", "GOCACHE", "GOPROXY")
	paths := strings.Split(strings.TrimSpace(cache), "\n")
	return append(os.Environ(),
		"HOME="+home, "GOPATH=", "GOMODCACHE=", "GOCACHE="+paths[1], "GOFLAGS=-modcacherw -trimpath",
		"GOPROXY=file://"+paths[0]+"/cache/download,"+paths[2], "GOPRIVATE="+importPath,
		"GOSUMDB=off", "GOTOOLCHAIN=local", "CGO_ENABLED=0", "GIT_CONFIG_COUNT=2",
		"GIT_CONFIG_KEY_0=url.file://"+clone+".insteadOf",
		"GIT_CONFIG_VALUE_0=https://"+importPath,
		"GIT_CONFIG_KEY_1=safe.directory", "GIT_CONFIG_VALUE_1=*",
	)
}

func installed(t *testing.T) string {
	t.Helper()
	env, bin := fromGit(t), t.TempDir()
	command(t, t.TempDir(), append(env, "GOBIN="+bin), "go", "install",
		importPath+"/cmd/cerberus@latest")
	return filepath.Join(bin, program)
}

// unpacked returns the program of a release's archive, alone in its folder.
func unpacked(t *testing.T) string {
	t.Helper()
	b := builder{
		folder: "../..", tools: toolsWith(t, "goreleaser"), version: "v0.0.0-test", stamp: stampTime(),
		platforms: []platform{{runtime.GOOS, runtime.GOARCH}},
	}
	if err := errors.Join(b.writeInputs(t.Context()), b.goreleaser(t.Context())); err != nil {
		t.Fatal(err)
	}
	dir, name := t.TempDir(), b.name(b.platforms[0])
	command(t, ".", nil, "tar", "-xzf", b.work("output", name+".tar.gz"), "-C", dir)
	return filepath.Join(dir, name, program)
}

// toolsWith returns the directory of the build tools, or skips the test if it lacks the named one.
func toolsWith(t *testing.T, name string) string {
	t.Helper()
	tools, err := filepath.Abs("../../bin/tools")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Join(tools, name)); err != nil {
		t.Skipf("run `make bin/tools/%s` first", name)
	}
	return tools
}

// first is what a user does first. The node tells when it is ready.
const first = `
cerberus version
cerberus dev >dev.log 2>&1 &
node=$!
begin=$(date +%s%N)
until grep -q try: dev.log; do
	kill -0 $node || { cat dev.log; exit 1; }
	sleep 0.05
done
echo "ready after $((($(date +%s%N) - begin) / 1000000)) ms"
cerberus ask sentiment "a joy from start to end" ||
	{ cat dev.log; exit 1; }
kill $node
wait $node
`

// askAlone runs the program as an ordinary user in an empty folder, without a network.
func askAlone(t *testing.T, file string) {
	t.Helper()
	info, err := os.Stat(file)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("the program has %d bytes", info.Size())
	//nolint:usetesting // t.TempDir is closed to other users
	home, err := os.MkdirTemp("", "cerberus-home-")
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(home)
	own := filepath.Join(home, program)
	content, err := os.ReadFile(file)
	if err := errors.Join(err, os.WriteFile(own, content, 0o755), os.Chmod(home, 0o777)); err != nil {
		t.Fatal(err)
	}
	isolate, enter := "-rn", ""
	if os.Geteuid() == 0 {
		isolate = "-n"
		enter = fmt.Sprintf("setpriv --reuid=%s --regid=%[1]s --clear-groups", ordinaryUser)
	}
	env := []string{"HOME=" + home, "PATH=" + home + ":/usr/sbin:/usr/bin:/sbin:/bin"}
	begun := time.Now()
	out := command(t, home, env, "unshare", isolate, "sh", "-c",
		"ip link set lo up && exec "+enter+" sh -euc '"+first+"'")
	t.Logf("after %s:\n%s", time.Since(begun).Round(time.Millisecond), out)
	if !strings.Contains(out, "positive") {
		t.Error("the question was not answered")
	}
}

// command runs a program and returns what it printed.
func command(t *testing.T, dir string, env []string, name string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Dir, cmd.Env = dir, env
	var errs bytes.Buffer
	cmd.Stderr = &errs
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s %v: %v\n%s\n%s", name, args, err, out, errs.Bytes())
	}
	return string(out)
}
