package build

import (
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/seal/list"
)

var (
	// countedPattern matches a hash with its count, or with the file's name as sha256sum prints it.
	countedPattern = regexp.MustCompile(`^([[:xdigit:]]{32,128})(?::(\d+)| [ *].+)$`)
	// filterPattern matches a whole domain in the syntax of Adblock or dnsmasq.
	filterPattern  = regexp.MustCompile(`^(?:\|\|([^/^*]+)\^(?:\$.*)?|(?:address|server|local)=/([^/]+)/.*)$`)
	commentPattern = regexp.MustCompile(`^([#!;]|@@|\[Adblock|(?i:[a-z\d]+:count)$).*|\s#.*`)
)

// blockLine returns the keys in a line of a published block list, their count if it has one, and
// their rule. The rule is empty for a comment, which has no keys, and for a line of no such format.
func blockLine(line string) (keys []string, count string, _ list.Rule) {
	line = strings.TrimSpace(commentPattern.ReplaceAllString(strings.TrimSpace(line), ""))
	if m := countedPattern.FindStringSubmatch(line); m != nil {
		return m[1:2], m[2], list.Hash
	}
	if m := filterPattern.FindStringSubmatch(line); m != nil {
		return []string{m[1] + m[2]}, "", list.Domain
	}
	isAddress := func(text string) bool {
		_, err := netip.ParseAddr(text)
		return err == nil
	}
	switch fields := strings.Fields(line); {
	case len(fields) == 0:
		return nil, "", ""
	case len(fields) > 1 && isAddress(fields[0]): // a hosts file, which also names the machine itself
		return slices.DeleteFunc(fields, func(host string) bool {
			return isAddress(host) || !strings.Contains(host, ".") || host == "localhost.localdomain"
		}), "", list.Domain
	}
	return []string{line}, "", ""
}

// lineSample describes the first lines of a file.
type lineSample struct {
	keys []string
	// rule is set if most lines have the format of a block list, and counted if those have counts.
	rule    list.Rule
	counted bool
}

// sampleLines ignores errors, which recur when the file is read.
func (f File) sampleLines(encoding string) (s lineSample) {
	rows, err := ingest.OpenLines(f.reader(), encoding, true)
	if err != nil {
		return s
	}
	lines, formatted := 0, 0
	for row, err := range rows.All() {
		if err != nil || lines == sampleRows {
			break
		}
		keys, count, rule := blockLine(row[0].Text)
		s.keys, s.counted = append(s.keys, keys...), s.counted || count != ""
		lines += min(len(keys), 1)
		if rule != "" && len(keys) > 0 {
			s.rule = rule
			formatted++
		}
	}
	if 2*formatted <= lines {
		s.rule, s.counted = "", false
	}
	return s
}

// mayBeTable reports whether the file could be a table, whose whole lines would match no question.
func (f File) mayBeTable(encoding string) bool {
	return f.sampleLines(encoding).rule == "" && ingest.MayBeTable(f.reader(), f.Name, encoding)
}

// planLines chooses the rule and the columns for files of lines.
func (s *source) planLines() {
	sample := s.inputs[0].sampleLines(s.Encoding)
	switch {
	case s.Lines == "" && sample.rule == "":
		s.Lines = s.chooseRule("key", inferRule("", sample.keys))
	case s.Lines == "":
		s.Lines = sample.rule
	case sample.rule != "" && sample.rule != s.Lines:
		s.notef("warning: each line is one key, so that no %[1]s alone is listed; --lines %[1]s reads "+
			"the format of this file", sample.rule)
	}
	s.Keys, s.Values = []list.Column{{Name: "key", Rule: s.Lines}}, nil
	if sample.counted && s.Lines == list.Hash {
		s.Values = []string{"count"}
	}
}

// lineCells returns the keys and the values of a line.
func (s *source) lineCells(line ingest.Cell) (keys [][]string, values []string, _ error) {
	if s.Lines == list.Hash || s.Lines == list.Domain {
		found, count, _ := blockLine(line.Text)
		return [][]string{found}, []string{count}[:len(s.Values)], nil
	}
	if s.Lines.Format() > 1 && strings.HasPrefix(line.Text, "# ") {
		return [][]string{nil}, nil, nil
	}
	s.inspectLine(line.Text)
	return s.tableCells([]ingest.Cell{line}, []field{{{0}}})
}
