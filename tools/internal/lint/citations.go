package lint

import (
	"cmp"
	"path"
	"regexp"
	"strings"
)

// checkCitations reports the pages and headings that a Go or protobuf source names, but that do not
// exist. A page is named by its path from the root or, if its name is in capitals, by that name. A
// heading is an anchor, or is quoted before "in PAGE" or after "PAGE,".
func checkCitations(t *Tree, pages map[string]page) (findings []Finding) {
	citation := regexp.MustCompile(`(?:"([A-Z][^"]+)" in )?(?:^|\b)` +
		`(docs/[\w/-]+\.md|[\w/-]*\b[A-Z_]+\.md)\b(?:#([\w-]+)|, "([A-Z][^"]+)")?`)
	for _, f := range t.Files {
		if ext := path.Ext(f.Path); ext != ".go" && ext != ".proto" ||
			strings.HasSuffix(f.Path, "_test.go") || strings.Contains(f.Path, "/onnx-ml.") { // ONNX's own
			continue
		}
		for i, line := range strings.Split(string(f.Data), "\n") {
			if !strings.Contains(line, ".md") || strings.Contains(line, "://") {
				continue
			}
			for _, m := range citation.FindAllStringSubmatch(line, -1) {
				if !cites(pages, path.Dir(f.Path), m[2], slugOf(cmp.Or(m[1], m[3], m[4]))) {
					findings = append(findings, Finding{
						Rule: "link", Path: f.Path, Line: i + 1, Name: m[2],
						Text: "there is no such page or heading: " + m[0],
					})
				}
			}
		}
	}
	return findings
}

// cites reports whether a page with the anchor, which may be empty, is in docs, in dir or above it.
func cites(pages map[string]page, dir, name, anchor string) bool {
	for _, in := range []string{dir, "docs"} {
		if p, ok := pages[path.Join(in, name)]; ok && (anchor == "" || p.slugs[anchor]) {
			return true
		}
	}
	return dir != "." && cites(pages, path.Dir(dir), name, anchor)
}
