package lint

import (
	"path"
	"regexp"
	"slices"
	"strings"
)

// CheckCommits reports guides that name a commit. Only the references, the benchmarks, and the
// specifications of the formats and the protocol may.
func CheckCommits(t *Tree) []Finding {
	commit := regexp.MustCompile("(?:^|[\\s(`])([0-9a-f]{7,8})(?:$|[\\s)`.,;:])")
	exempt := []string{
		"docs/FORMATS.md", "docs/security/protocol.md", "docs/reference", "docs/benchmarks",
	}

	var findings []Finding
	for _, f := range t.Files {
		if !strings.HasPrefix(f.Path, "docs/") || path.Ext(f.Path) != ".md" ||
			slices.Contains(exempt, f.Path) || slices.Contains(exempt, path.Dir(f.Path)) {
			continue
		}

		for i, line := range parsePage(f).lines {
			m := commit.FindStringSubmatch(line)
			if m != nil && strings.ContainsAny(m[1], "0123456789") && strings.ContainsAny(m[1], "abcdef") {
				findings = append(findings, Finding{
					Rule: "commit", Path: f.Path, Line: i + 1, Name: m[1],
					Text: "a guide names a release by its version number, which CHANGELOG.md gives",
				})
			}
		}
	}
	return findings
}
