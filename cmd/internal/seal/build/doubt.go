package build

import (
	"regexp"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/internal/seal/list"
)

const ibanShape = `^[A-Z]{2}\d\d ?[A-Z\d ]{11,}$`

var (
	datePattern = regexp.MustCompile(
		`^(\d{4}[-/.]\d\d?[-/.]\d\d?|\d\d?[-/. ](\d\d?|\pL{3})[-/. ]\d{4})$`)
	ibanPattern = regexp.MustCompile(ibanShape)
)

// doubt counts the cells of one kind that a list accepts, but that may not match.
type doubt struct {
	kind, fix string
	// first is the position of the first such cell.
	first string
	count int
}

// suspect counts a doubt about the current row.
func (s *source) suspect(kind, fix string) {
	if s.passes > 1 {
		return
	}
	i := slices.IndexFunc(s.doubts, func(d *doubt) bool { return d.kind == kind })
	if i < 0 {
		i = len(s.doubts)
		s.doubts = append(s.doubts, &doubt{kind: kind, fix: fix, first: s.position(s.file, s.line)})
	}
	s.doubts[i].count++
}

// inspectKey records the reason for which a question may miss a key.
func (s *source) inspectKey(text string, rule list.Rule) {
	if s.passes > 1 || rule == list.Exact && s.isLines() {
		return
	}
	switch garbled := rule.Garbled(text); {
	case garbled != "":
		s.suspect("keys that questions may not find", garbled)
	case (rule == list.Text || rule == list.Exact) && strings.ContainsAny(text, ";|"):
		s.suspect("keys that seem to hold several values", "to list each, pass --split ';|'")
	case rule == list.Party && (strings.Count(text, ",") > 3 || strings.Contains(text, " / ")):
		s.suspect("keys that may hold several names", "if so, pass their separator to --split")
	case rule == list.Account && list.InvalidIBAN(text):
		s.suspect("IBANs with wrong check digits", "correct them, and remove any text after them")
	case rule == list.Phone && list.HasNationalPrefix(text):
		s.suspect("telephone numbers that seem to have a national prefix", "write them in international "+
			"form, without Argentina's 15 or Turkmenistan's 8")
	case rule.Format() > 1:
	case datePattern.MatchString(text):
		s.suspect("dates under the rule "+string(rule), "another notation is not listed: use the rule date")
	case ibanPattern.MatchString(text):
		s.suspect("account numbers under the rule "+string(rule), "use the rule account, which ignores "+
			"spaces and keeps the letters of country and bank")
	case strings.HasPrefix(text, "+") && list.Phone.Accepts(text):
		s.suspect("telephone numbers under the rule "+string(rule), "another prefix is not listed: use "+
			"the rule phone")
	}
}
