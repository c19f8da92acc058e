package lint

import (
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

const (
	budgetsPath = "docs/budgets.txt"
	// guides is the section of that file whose pages may not grow.
	guides = "guides"
	// readingPathMax bounds the sum of the budgets of the guides in docs.
	readingPathMax = 22_000
)

// A budget is the limit of one page.
type budget struct {
	words, line int
	section     string
}

// CheckBudgets reports Markdown files that exceed their limit in docs/budgets.txt or have none, and
// guides that name a commit.
func CheckBudgets(t *Tree) []Finding {
	budgets, findings := readBudgets(t)
	findings = append(findings, checkReadingPath(budgets)...)
	commit := regexp.MustCompile("(?:^|[\\s(`])([0-9a-f]{7,8})(?:$|[\\s)`.,;:])")
	for _, f := range t.Files {
		if path.Ext(f.Path) != ".md" {
			continue
		}
		b, listed := budgets[f.Path]
		delete(budgets, f.Path)
		if text := b.check(countWords(string(f.Data)), listed); text != "" {
			findings = append(findings, Finding{Rule: "budget", Path: f.Path, Text: text})
		}
		for i, line := range parsePage(f).lines {
			m := commit.FindStringSubmatch(line)
			if b.section == guides && m != nil && strings.ContainsAny(m[1], "0123456789") &&
				strings.ContainsAny(m[1], "abcdef") {
				findings = append(findings, Finding{
					Rule: "commit", Path: f.Path, Line: i + 1, Name: m[1],
					Text: "a guide names a release by its version number, which CHANGELOG.md gives",
				})
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(budgets)) {
		findings = append(findings, Finding{
			Rule: "budget", Path: budgetsPath, Line: budgets[name].line, Name: name,
			Text: "the page does not exist: delete this line",
		})
	}
	return findings
}

// checkReadingPath reports budgets of guides that add up to more than readingPathMax.
func checkReadingPath(budgets map[string]budget) []Finding {
	total := 0
	for name, b := range budgets {
		if b.section == guides && path.Dir(name) == "docs" {
			total += b.words
		}
	}
	if total <= readingPathMax {
		return nil
	}
	return []Finding{{Rule: "budget", Path: budgetsPath, Text: fmt.Sprintf(
		"the guides' budgets add up to %d words, above %d: lower another one", total, readingPathMax)}}
}

// check describes how a page of that many words breaks its budget, or returns "".
func (b budget) check(words int, listed bool) string {
	switch {
	case !listed:
		return fmt.Sprintf("the page has %d words and no budget: add it to %s", words, budgetsPath)
	case words <= b.words:
		return ""
	case b.section == guides:
		return fmt.Sprintf("the guide has %d words, and its budget is %d: move detail to a page in "+
			"docs/reference", words, b.words)
	}
	return fmt.Sprintf("the page has %d words, and its budget is %d: shorten it, or raise its line in "+
		"%s and give the reason in the commit", words, b.words, budgetsPath)
}

// readBudgets parses lines of the forms "[SECTION]" and "WORDS PATH".
func readBudgets(t *Tree) (budgets map[string]budget, findings []Finding) {
	budgets = make(map[string]budget)
	f := t.File(budgetsPath)
	if f == nil {
		return budgets, nil
	}
	section := ""
	for i, line := range strings.Split(string(f.Data), "\n") {
		fields := strings.Fields(line)
		if len(fields) == 0 || strings.HasPrefix(line, "#") {
			continue
		}
		if strings.HasPrefix(line, "[") {
			section = strings.Trim(line, "[] ")
			continue
		}
		name := fields[len(fields)-1]
		words, err := strconv.Atoi(fields[0])
		if _, twice := budgets[name]; err != nil || len(fields) != 2 || twice {
			findings = append(findings, Finding{
				Rule: "budget", Path: budgetsPath, Line: i + 1,
				Text: "write a number of words and a path, once for each page",
			})
			continue
		}
		budgets[name] = budget{words: words, line: i + 1, section: section}
	}
	return budgets, findings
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
