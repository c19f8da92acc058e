package lint

import (
	"path"
	"regexp"
	"strings"
)

// CheckWords reports absolute paths of a developer's machine, and markers of unfinished work in the
// files that the godox linter does not read.
func CheckWords(t *Tree) []Finding {
	unfinished := regexp.MustCompile(`\b(TODO|FIXME|XXX|HACK)\b`)
	machine := regexp.MustCompile("(^|[\\s\"'`(=:])/(work|root|tmp|home|Users)/")
	var findings []Finding
	for _, f := range t.Files {
		if !isText(f.Path) || strings.HasPrefix(f.Path, "proto/buf/") ||
			strings.Contains("/"+f.Path, "/testdata/") {
			continue
		}
		linted := path.Ext(f.Path) == ".go" || f.Path == ".golangci.yml"
		for i, line := range strings.Split(string(f.Data), "\n") {
			if word := unfinished.FindString(line); word != "" && !linted {
				findings = append(findings, Finding{
					Rule: "unfinished", Path: f.Path, Line: i + 1, Name: word,
					Text: "finish the work, or remove the feature from help and docs: " + word,
				})
			}
			if machine.MatchString(line) {
				findings = append(findings, Finding{
					Rule: "machine-path", Path: f.Path, Line: i + 1,
					Text: "absolute path of one machine: use a relative path or a placeholder",
				})
			}
		}
	}
	return findings
}
