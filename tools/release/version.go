package main

import (
	"context"
	"os"
	"strings"

	"github.com/cerberus-host/cerberus/internal/version"
)

// describe returns the version and the abbreviated commit of the working directory. Outside a
// repository, as in an unpacked archive of the sources, the commit is empty.
func describe(ctx context.Context) (name, commit string, err error) {
	if _, err := os.Stat(".git"); err != nil {
		return version.Number, "", nil //nolint:nilerr // The sources need not be a repository.
	}
	if commit, err = gitOutput(ctx, "rev-parse", "HEAD"); err != nil {
		return "", "", err
	}
	count, err := gitOutput(ctx, "rev-list", "--count", "HEAD")
	if err != nil {
		return "", "", err
	}
	changes, err := gitOutput(ctx, "status", "--porcelain", "--untracked-files=no")
	if err != nil {
		return "", "", err
	}
	if commit = commit[:7]; changes != "" {
		commit += "-dirty"
	}
	return versionAt(version.Number, count, commit), commit, nil
}

// versionAt returns the version of a commit that has count ancestors, itself included. Between
// releases it has the form that `git describe` prints, so that later commits rank higher.
func versionAt(number, count, commit string) string {
	if !strings.HasSuffix(number, "-dev") {
		return number
	}
	return number + "-" + count + "-g" + commit
}
