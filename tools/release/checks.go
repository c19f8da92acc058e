package main

import (
	"context"
	"errors"
	"fmt"
	"go/version"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/mod/modfile"
)

// databaseTimeout bounds the request that tests whether the vulnerability database is reachable.
const databaseTimeout = 20 * time.Second

var errOldGo = errors.New("the go command is too old for a release")

// checkToolchain refuses a go command older than the toolchain in go.mod. The go command switches
// to that toolchain by itself, unless GOTOOLCHAIN forbids it.
func (b builder) checkToolchain(ctx context.Context) error {
	mod, err := os.ReadFile(filepath.Join(b.folder, "go.mod"))
	if err != nil {
		return err
	}
	have, err := output(b.command(ctx, "go", "env", "GOVERSION"))
	if err != nil {
		return err
	}
	return compareToolchain(mod, string(have))
}

// compareToolchain compares the toolchain line of a go.mod file with the value of GOVERSION.
func compareToolchain(mod []byte, have string) error {
	file, err := modfile.Parse("go.mod", mod, nil)
	if err != nil {
		return err
	}
	if file.Toolchain == nil {
		// The go line then names the toolchain, and the go command enforces that line itself.
		return nil
	}
	// Experiments follow the version, after a space.
	have, _, _ = strings.Cut(strings.TrimSpace(have), " ")
	if want := file.Toolchain.Name; version.Compare(have, want) < 0 {
		return fmt.Errorf("%w: it is %s, and go.mod names %s; set GOTOOLCHAIN=%[3]s",
			errOldGo, have, want)
	}
	return nil
}

// checkVulnerabilities fails if a program calls code with a known vulnerability. Otherwise it
// returns one line that says whether the check ran.
func (b builder) checkVulnerabilities(ctx context.Context, database string) (string, error) {
	const skipped = "NOT CHECKED for known vulnerabilities: "
	if database == "off" {
		return skipped + "the database is turned off", nil
	}
	if problem := probeDatabase(ctx, database); problem != "" {
		return skipped + problem + "; set VULNDB to a mirror or to file:///DIRECTORY", nil
	}
	for _, p := range b.platforms {
		cmd := b.tool(ctx, "govulncheck", append([]string{"-db=" + database}, p.packages()...)...)
		cmd.Env = append(cmd.Env, "GOOS="+p.os, "GOARCH="+p.arch)
		if _, err := output(cmd); err != nil {
			return "", fmt.Errorf("%s: %w", p, err)
		}
	}
	return "govulncheck found no known vulnerability, by " + database, nil
}

// probeDatabase returns why a remote database is unreachable, or "". A local one is left to
// govulncheck, so that a wrong path fails the release.
func probeDatabase(ctx context.Context, database string) string {
	if !strings.HasPrefix(database, "http") {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, databaseTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet,
		strings.TrimSuffix(database, "/")+"/index/db.json.gz", nil)
	if err != nil {
		return err.Error()
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err.Error()
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusOK {
		return database + " answered " + response.Status
	}
	return ""
}
