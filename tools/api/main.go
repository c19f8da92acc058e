// Command api writes the file of a release to the directory api: the lines of the public Go API
// that no earlier release has.
//
//	go run ./tools/api -release v0.2.0 [-from dir]
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/tools/internal/apilist"
)

var errName = errors.New("name the release, for example -release v0.2.0")

func main() {
	release := flag.String("release", "", "name of the release; the file gets it")
	from := flag.String("from", ".", "directory with the sources of the release")
	flag.Parse()
	if err := run(context.Background(), *release, *from); err != nil {
		fmt.Fprintf(os.Stderr, "api: %v\n", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, release, from string) error {
	if !regexp.MustCompile(`^[0-9A-Za-z][0-9A-Za-z.-]*$`).MatchString(release) || release == "except" {
		return errName
	}
	api, err := apilist.Load(ctx, from)
	if err != nil {
		return err
	}
	file := release + ".txt"
	earlier, err := apilist.Released("api", file)
	if err != nil {
		return err
	}
	lines := slices.DeleteFunc(api.Lines(), func(line string) bool {
		_, found := slices.BinarySearch(earlier, line)
		return found
	})
	text := strings.Join(append(lines, ""), "\n")
	return os.WriteFile(filepath.Join("api", file), []byte(text), 0o644)
}
