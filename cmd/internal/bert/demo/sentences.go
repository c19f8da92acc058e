package main

import (
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/internal/learn"
)

// sentences returns a fixed sample of different sentences from the comments below dir.
func sentences(dir string, count int) ([]string, error) {
	comments := regexp.MustCompile(`(?m)(^\t*// .*\n)+`)
	prose := regexp.MustCompile(`^[A-Za-z][A-Za-z0-9 ,'-]{40,140}\.$`)
	var all []string
	fsys := os.DirFS(dir)
	err := fs.WalkDir(fsys, ".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			return err
		}
		source, err := fs.ReadFile(fsys, name)
		_, code, _ := strings.Cut(string(source), "\npackage ") // skip the licence
		for _, comment := range comments.FindAllString(code, -1) {
			text := strings.Join(strings.Fields(strings.ReplaceAll(comment, "// ", "")), " ")
			for s := range strings.SplitAfterSeq(text, ". ") {
				if s = strings.TrimSpace(s); prose.MatchString(s) {
					all = append(all, s)
				}
			}
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", dir, err)
	}
	slices.Sort(all)
	if all = slices.Compact(all); len(all) < count {
		return nil, fmt.Errorf("%s has %d sentences, but the demo needs %d", dir, len(all), count)
	}
	learn.NewRandom(1).Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all[:count], nil
}
