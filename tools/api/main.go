// Command api records the public Go API of a release in the directory api; see package compat.
//
//	go run ./tools/api -release 27f603a [-from dir]
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"

	"github.com/cerberus-host/cerberus/tools/internal/compat"
)

var errName = errors.New("name the release, for example -release 27f603a")

func main() {
	release := flag.String("release", "", "name of the release and its archive")
	from := flag.String("from", ".", "directory with the sources of the release")
	flag.Parse()
	if err := run(context.Background(), *release, *from); err != nil {
		fmt.Fprintf(os.Stderr, "api: %v\n", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, release, from string) error {
	if !regexp.MustCompile(`^[0-9A-Za-z][0-9A-Za-z.-]*$`).MatchString(release) {
		return errName
	}
	api, err := compat.Load(ctx, from)
	if err != nil {
		return err
	}
	archive, err := api.Marshal()
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join("api", release+".zip"), archive, 0o644)
}
