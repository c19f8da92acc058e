// Command api records the public Go API of a release in the directory api, or prints the
// incompatible changes since the releases that its arguments name.
//
//	go -C tools/api run . -release 27f603a [-from dir]
//	go -C tools/api run . 27f603a 2554319
//
// It is a module of its own, because the records need a version of golang.org/x/tools that would
// hold back the product's golang.org/x/crypto and golang.org/x/net.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"

	"github.com/cerberus-host/cerberus/tools/api/internal/compat"
)

// root is the repository's root, relative to this module.
const root = "../.."

var errName = errors.New("name the release, for example -release 27f603a")

func main() {
	release := flag.String("release", "", "record the API as this release")
	from := flag.String("from", root, "directory with the sources")
	flag.Parse()
	if err := run(context.Background(), *release, *from, flag.Args()); err != nil {
		fmt.Fprintf(os.Stderr, "api: %v\n", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, release, from string, compared []string) error {
	if len(compared) == 0 && !regexp.MustCompile(`^[0-9A-Za-z][0-9A-Za-z.-]*$`).MatchString(release) {
		return errName
	}
	api, err := compat.Load(ctx, from)
	if err != nil {
		return err
	}
	if len(compared) > 0 {
		return compare(api, compared)
	}
	archive, err := api.Marshal()
	if err != nil {
		return err
	}
	return os.WriteFile(record(release), archive, 0o644)
}

func record(release string) string { return filepath.Join(root, "api", release+".zip") }

func compare(current compat.API, releases []string) error {
	for _, release := range releases {
		archive, err := os.ReadFile(record(release))
		if err != nil {
			return fmt.Errorf("%w; record the release with make api", err)
		}
		released, err := compat.Unmarshal(archive)
		if err != nil {
			return err
		}
		for _, line := range compat.Breaks(released, current) {
			fmt.Println(release, line)
		}
	}
	return nil
}
