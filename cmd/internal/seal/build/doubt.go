package build

import (
	"bufio"
	"errors"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/seal/list"
)

// shapeBytes is the length of the beginning of a file in which [CheckLines] looks for its shape.
const shapeBytes = 64 << 10

var (
	datePattern    = regexp.MustCompile(`^(\d{4}[-/.]\d\d?[-/.]\d\d?|\d\d?[-/.]\d\d?[-/.]\d{4})$`)
	accountPattern = regexp.MustCompile(`^[A-Z]{2}\d\d ?[A-Z\d ]{11,}$`)
	countedPattern = regexp.MustCompile(`^[[:xdigit:]]{32,64}:\d+$`)
	hostsPattern   = regexp.MustCompile(`^(0\.0\.0\.0|127\.0\.0\.1|::1?)[ \t]+\S`)
)

// doubt counts the cells of one kind that a list accepts, but that may not match.
type doubt struct {
	kind, fix   string
	line, count int
}

func (s *source) suspect(c ingest.Cell, kind, fix string) {
	if s.passes > 1 {
		return
	}
	i := slices.IndexFunc(s.doubts, func(d *doubt) bool { return d.kind == kind })
	if i < 0 {
		i, s.doubts = len(s.doubts), append(s.doubts, &doubt{kind: kind, fix: fix, line: int(c.Line)})
	}
	s.doubts[i].count++
}

// inspectKey records the reason for which a question may miss a key.
func (s *source) inspectKey(c ingest.Cell, rule list.Rule) {
	if s.passes > 1 || rule == list.Exact {
		return
	}
	switch garbled := rule.Garbled(c.Text); {
	case garbled != "":
		s.suspect(c, "names that no question can find", garbled)
	case strings.ContainsAny(c.Text, ";|"):
		s.suspect(c, "keys that seem to hold several values", "each counts as one key, so its parts are "+
			"not listed: give each part a row")
	case rule == list.Digits && datePattern.MatchString(c.Text):
		s.suspect(c, "dates under the rule digits", "another order, or a year alone, is not listed")
	case rule == list.Digits && accountPattern.MatchString(c.Text):
		s.suspect(c, "account numbers under the rule digits", "it ignores the letters of country and "+
			"bank, so other accounts can be listed: use the rule text")
	}
}

// CheckLines returns an error if most of a file's first lines have the shape of a published block
// list, whose whole lines would match no question.
func CheckLines(from io.Reader) error {
	var lines, counted, hosts int
	for s := bufio.NewScanner(io.LimitReader(from, shapeBytes)); s.Scan(); {
		switch line := strings.TrimSpace(s.Text()); {
		case line == "" || line[0] == '#':
			continue
		case countedPattern.MatchString(line):
			counted++
		case hostsPattern.MatchString(line):
			hosts++
		}
		lines++
	}
	switch {
	case 2*counted > lines:
		return errors.New("the lines have the form HASH:COUNT, and no hash would match one: keep the " +
			"hashes with `cut -d: -f1 FILE >hashes.txt`, and build that file with --lines text")
	case 2*hosts > lines:
		return errors.New("this is a hosts file, and no domain would match a line: keep the domains " +
			"with `sed 's/#.*//' FILE | awk '{for (i = 2; i <= NF; i++) print $i}' >domains.txt`, and " +
			"build that file with --lines text")
	}
	return nil
}
