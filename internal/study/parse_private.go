package study

import (
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/internal/study/privacy"
)

// epsilon reads the member that makes a study private. Only version 3 has it, so that no earlier
// release takes such a study for an exact one.
func (p *parser) epsilon(root *node, s *Study) {
	n := root.get("epsilon")
	switch {
	case n == nil && s.Version == Version:
		p.failf(root, `"study": 3 needs an "epsilon"; for exact sums, write "study": 2`)
	case n == nil:
	case root.get("sites") == nil && root.get("issuer") != nil:
		p.failf(n, `a study of people cannot have "epsilon": only sites add noise`)
	case s.Version != Version:
		p.failf(n, `"epsilon" needs "study": 3`)
	default:
		s.Epsilon = p.number(n)
		if s.Epsilon < privacy.EpsilonMin || s.Epsilon > privacy.EpsilonMax {
			p.failf(n, "epsilon: expected a number from %v to %v", privacy.EpsilonMin, privacy.EpsilonMax)
		}
	}
}

func (p *parser) checkPrivateColumn(n *node, c *Column) {
	if c.Range != nil {
		p.failf(n, `%s: a study with "epsilon" only counts: replace "range" with "cuts"`, c.Name)
	}
	if c.find(Missing) >= 0 {
		p.failf(n, "%s: remove the value %q, which every column has", c.Name, Missing)
	}
}

// entry returns the analyses of one entry in the file. "pairs" stands for a count of each pair.
func (p *parser) entry(n *node, s *Study) []Analysis {
	if n.get("pairs") == nil {
		a := p.analysis(n, s)
		if s.Private() {
			s.entriesInWords = append(s.entriesInWords, a.String())
		}
		return []Analysis{a}
	}

	if !s.Private() {
		p.failf(n, `"pairs" needs "epsilon"; in an exact study, write a "count" for each pair`)
	}
	p.object(n, []string{"pairs"})
	names := p.names(n.get("pairs"), s, columnsMax)
	if len(names) < 2 {
		p.failf(n, "pairs: list at least two columns")
	}
	s.entriesInWords = append(s.entriesInWords, "counts of each pair of "+strings.Join(names, ", "))

	var list []Analysis
	for _, pair := range pairs(names) {
		list = append(list, Analysis{Kind: Count, On: pair})
	}
	return list
}

// atLeast formats the sums of a study up to an entry, which are not all counted if it has pairs.
func atLeast(entry *node, sums int) string {
	if entry.get("pairs") != nil {
		return "at least " + strconv.Itoa(sums)
	}
	return strconv.Itoa(sums)
}
