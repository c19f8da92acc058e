package lint

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

const (
	budgetsPath = "docs/budgets.txt"
	// guides is the section of that file with the manual's reading path.
	guides = "guides"
)

// A section is a group of pages with a common limit.
type section struct {
	name               string
	limit, words, line int
}

// A pattern assigns the pages that it matches to a section.
type pattern struct {
	text    string
	line    int
	section *section
	used    bool
}

// matches reports whether the pattern matches a path or, if it starts with "**/", its last element.
func (p *pattern) matches(name string) bool {
	text, anywhere := strings.CutPrefix(p.text, "**/")
	if anywhere {
		name = path.Base(name)
	}
	ok, _ := path.Match(text, name) // An invalid pattern is reported as unused.
	return ok
}

// CheckBudgets reports the sections of docs/budgets.txt that exceed their limit, Markdown files
// without a section, and guides that name a commit.
func CheckBudgets(t *Tree) []Finding {
	sections, patterns, findings := readBudgets(t)
	report := func(name string, line int, text string) {
		findings = append(findings, Finding{Rule: "budget", Path: name, Line: line, Text: text})
	}
	for _, f := range t.Files {
		if path.Ext(f.Path) != ".md" {
			continue
		}
		i := slices.IndexFunc(patterns, func(p *pattern) bool { return p.matches(f.Path) })
		if i < 0 {
			report(f.Path, 0, "the page belongs to no section: add it to "+budgetsPath)
			continue
		}
		s := patterns[i].section
		patterns[i].used, s.words = true, s.words+countWords(string(f.Data))
		if s.name == guides {
			findings = append(findings, checkCommits(f)...)
		}
	}
	for _, p := range patterns {
		if !p.used {
			report(budgetsPath, p.line, "no further page matches "+p.text+": delete this line")
		}
	}
	for _, s := range sections {
		if s.words > s.limit {
			report(budgetsPath, s.line, fmt.Sprintf("the section %s has %d words, and its budget is %d: "+
				"shorten one of its pages", s.name, s.words, s.limit))
		}
	}
	return findings
}

func checkCommits(f File) (findings []Finding) {
	commit := regexp.MustCompile("(?:^|[\\s(`])([0-9a-f]{7,8})(?:$|[\\s)`.,;:])")
	for i, line := range parsePage(f).lines {
		m := commit.FindStringSubmatch(line)
		if m != nil && strings.ContainsAny(m[1], "0123456789") && strings.ContainsAny(m[1], "abcdef") {
			findings = append(findings, Finding{
				Rule: "commit", Path: f.Path, Line: i + 1, Name: m[1],
				Text: "a guide names a release by its version number, which CHANGELOG.md gives",
			})
		}
	}
	return findings
}

// readBudgets parses lines of the form "[SECTION] WORDS", each followed by lines with patterns.
func readBudgets(t *Tree) (sections []*section, patterns []*pattern, findings []Finding) {
	f := t.File(budgetsPath)
	if f == nil {
		return nil, nil, nil
	}
	header := regexp.MustCompile(`^\[(\w+)\] (\d{1,9})$`)
	for i, line := range strings.Split(string(f.Data), "\n") {
		switch m := header.FindStringSubmatch(line); {
		case line == "" || line[0] == '#':
		case m != nil:
			limit, _ := strconv.Atoi(m[2]) // It has only digits.
			sections = append(sections, &section{name: m[1], limit: limit, line: i + 1})
		case sections == nil || line[0] == '[':
			findings = append(findings, Finding{
				Rule: "budget", Path: budgetsPath, Line: i + 1, Text: `begin a section with "[NAME] WORDS"`,
			})
		default:
			last := sections[len(sections)-1]
			patterns = append(patterns, &pattern{text: line, line: i + 1, section: last})
		}
	}
	return sections, patterns, findings
}

// countWords counts the words of a page as wc does, but without generated text: a whole file that
// says so in its first line, or the lines from <!-- NAME --> to <!-- /NAME --> or
// <!-- end of NAME -->.
func countWords(text string) (words int) {
	if strings.HasPrefix(text, "<!-- Code generated ") {
		return 0
	}
	marker := regexp.MustCompile(`^<!-- (/|end of )?(\w+).*-->$`)
	before := make(map[string]int) // the count at each opening marker
	for line := range strings.SplitSeq(text, "\n") {
		m := marker.FindStringSubmatch(line)
		switch {
		case m == nil:
			words += len(strings.Fields(line))
		case m[1] == "":
			before[m[2]] = words
		default:
			if count, opened := before[m[2]]; opened {
				words = count
			}
		}
	}
	return words
}
