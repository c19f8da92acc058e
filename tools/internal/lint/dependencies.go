package lint

import (
	"regexp"
	"slices"
	"strings"
)

// rationalePath is the page that explains each direct dependency.
const rationalePath = "docs/RATIONALE.md"

// CheckDependencies wants one line "- `module`: why" in docs/RATIONALE.md for each
// direct dependency of go.mod, and no such line for a module that is none.
func CheckDependencies(t *Tree) []Finding {
	mod, page := t.File("go.mod"), t.File(rationalePath)
	if mod == nil || page == nil {
		return []Finding{{
			Rule: "dependency", Path: rationalePath, Text: "go.mod or this page is missing",
		}}
	}
	direct := directDependencies(string(mod.Data))
	explained := map[string]int{}
	entry := regexp.MustCompile("^- `([a-z0-9.]+\\.[a-z]+/[^`]+)`: \\S")
	for i, line := range strings.Split(string(page.Data), "\n") {
		if m := entry.FindStringSubmatch(line); m != nil {
			explained[m[1]] = i + 1
		}
	}
	var findings []Finding
	for _, module := range direct {
		if explained[module] == 0 {
			findings = append(findings, Finding{
				Rule: "dependency", Path: rationalePath, Name: module,
				Text: "say in one line \"- `" + module + "`: …\" why we depend on it",
			})
		}
	}
	for module, line := range explained {
		if !slices.Contains(direct, module) {
			findings = append(findings, Finding{
				Rule: "dependency", Path: rationalePath, Line: line, Name: module,
				Text: module + " is not a direct dependency: delete its line",
			})
		}
	}
	slices.SortFunc(findings, func(a, b Finding) int { return strings.Compare(a.Name, b.Name) })
	return findings
}

// directDependencies returns the modules of others that go.mod requires without the
// mark of an indirect one.
func directDependencies(mod string) []string {
	var modules []string
	inBlock := false
	for line := range strings.SplitSeq(mod, "\n") {
		line = strings.TrimSpace(line)
		switch {
		case line == "require (":
			inBlock = true
			continue
		case line == ")":
			inBlock = false
		case strings.HasPrefix(line, "require "):
			line = strings.TrimPrefix(line, "require ")
		case !inBlock:
			continue
		}
		fields := strings.Fields(line)
		ours := strings.HasPrefix(line, modulePath)
		if len(fields) >= 2 && !ours && !strings.HasSuffix(line, "// indirect") {
			modules = append(modules, fields[0])
		}
	}
	return modules
}
