package study

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/suggest"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

const (
	studyNameBytesMax = 40
	nameBytesMax      = 128
	purposeBytesMax   = 1000
	// magnitudeMax and widthMin bound a range, so that every result is a finite float64.
	magnitudeMax = 1e18
	widthMin     = 1e-18
	// relativeWidthMin keeps a range far wider than the rounding error of its numbers.
	relativeWidthMin = 1e-10
)

// Parse reads and validates a study file. Unknown and repeated keys are errors. An error has the
// line and the column of its cause.
func Parse(file []byte) (*Study, error) { return parse(file, false) }

// ParseDraft is like [Parse], but also accepts an empty list of sites, for a rehearsal. Such a
// study cannot be opened.
func ParseDraft(file []byte) (*Study, error) { return parse(file, true) }

func parse(file []byte, draft bool) (*Study, error) {
	if len(file) > FileBytesMax {
		return nil, fmt.Errorf("the study file is larger than %d KiB", FileBytesMax>>10)
	}
	text, err := ingest.Text(file)
	if err != nil {
		return nil, err
	}
	p, s := &parser{text: text, draft: draft}, &Study{file: slices.Clone(file)}
	root := p.document()
	for _, step := range []func(*node, *Study){p.head, p.parties, p.columns, p.analyses} {
		if p.err == nil {
			step(root, s)
		}
	}
	if p.err != nil {
		return nil, p.err
	}
	return s, nil
}

func (p *parser) head(root *node, s *Study) {
	if n := root.get("study"); n != nil {
		version := p.integer(n, 1, math.MaxUint32)
		if s.Version = int(min(version, Version)); version > Version {
			p.failf(n, `this version of cerberus reads only "study": 1 to 3; upgrade it`)
		}
	}
	p.epsilon(root, s)
	keys := []string{"study", "name", "purpose", "ends", "columns", "analyses"}
	if root.get("sites") == nil && (root.get("issuer") != nil || root.get("members") != nil) {
		p.object(root, append(keys, "issuer", "members", "aggregators"),
			"pay", "where", "minimum", "most")
	} else {
		p.object(root, append(keys, "sites"), "pay", "epsilon")
	}
	if s.Name = p.line(root.get("name"), studyNameBytesMax); !validName(s.Name) {
		p.failf(root.get("name"), "name: use lower-case letters, digits and hyphens, as in %q",
			slug(s.Name))
	}
	s.Purpose = p.line(root.get("purpose"), purposeBytesMax)
	s.Ends = p.time(root.get("ends"))
	if n := root.get("pay"); n != nil {
		text := p.scalar(n)
		if strings.Contains(text, ".") {
			text = strings.TrimSuffix(strings.TrimRight(text, "0"), ".")
		}
		var err error
		if s.Pay, err = typed.ParseAmount(text); err != nil {
			p.failf(n, "pay: %v", err)
		}
	}
}

func validName(name string) bool {
	return name != "" && name[0] != '-' &&
		strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789-") == ""
}

// slug returns a valid name of a study that resembles text.
func slug(text string) string {
	name := strings.Join(strings.FieldsFunc(strings.ToLower(text), func(r rune) bool {
		return (r < 'a' || r > 'z') && (r < '0' || r > '9')
	}), "-")
	if name == "" {
		return "study"
	}
	return name[:min(len(name), studyNameBytesMax)]
}

func (p *parser) time(n *node) time.Time {
	text := p.line(n, nameBytesMax)
	t, err := time.Parse(time.DateOnly, text)
	if t = t.Add(24*time.Hour - time.Second); err != nil {
		t, err = time.Parse(time.RFC3339, text)
	}
	if err != nil || t.Unix() <= 0 || t.Year() > 2200 {
		p.failf(n, "ends: write a date such as 2027-03-01, or a time such as 2027-03-01T18:00:00Z")
	}
	return t.UTC().Truncate(time.Second)
}

func (p *parser) parties(root *node, s *Study) {
	if n := root.get("sites"); n != nil {
		if n.token == json.Delim('[') && n.items == nil {
			if !p.draft {
				p.failf(n, "sites: list the addresses of %d to %d sites, which each site must send you",
					SitesMin, SitesMax)
			}
			return
		}
		s.Sites = p.addresses(n, SitesMin, SitesMax)
		s.Aggregators, s.Minimum, s.Most = s.Sites, len(s.Sites), len(s.Sites)
		return
	}
	s.Issuer = p.address(root.get("issuer"))
	var err error
	if s.Members, err = abi.ParseDigest(p.line(root.get("members"), nameBytesMax)); err != nil {
		p.failf(root.get("members"), "members: expected the digest that `cerberus study members` "+
			"prints: %v", err)
	}
	s.Aggregators = p.addresses(root.get("aggregators"), AggregatorsMin, AggregatorsMax)
	s.Minimum, s.Most = PeopleDefault, PeopleMax
	if n := root.get("minimum"); n != nil {
		s.Minimum = int(p.integer(n, PeopleMin, PeopleMax))
	}
	if n := root.get("most"); n != nil {
		if s.Most = int(p.integer(n, PeopleMin, PeopleMax)); s.Most < s.Minimum {
			p.failf(n, "most: %d is less than the minimum of %d", s.Most, s.Minimum)
		}
	}
	if n := root.get("where"); n != nil {
		s.Where = p.conditions(n)
	}
}

func (p *parser) address(n *node) abi.Address {
	a, err := abi.ParseAddress(p.line(n, nameBytesMax))
	if err != nil {
		p.failf(n, "%s: %v", n.key, err)
	}
	if a.IsZero() {
		p.failf(n, "%s: the zero address has no owner", n.key)
	}
	return a
}

func (p *parser) addresses(n *node, least, most int) (list []abi.Address) {
	for _, item := range p.list(n, least, most) {
		a := p.address(item)
		if slices.Contains(list, a) {
			p.failf(item, "%s: %s is listed twice", n.key, a)
		}
		list = append(list, a)
	}
	return list
}

func (p *parser) conditions(n *node) (list []Condition) {
	if n.token != json.Delim('{') || len(n.items) > AttributesMax {
		p.failf(n, `where: expected ranges of at most %d attributes, as in {"age": [18, 65]}`,
			AttributesMax)
	}
	for _, item := range n.items {
		if !printable(item.key, nameBytesMax) {
			p.failf(item, "where: %.40q is not the name of an attribute", item.key)
		}
		if bounds := p.list(item, 2, 2); bounds != nil {
			low := p.integer(bounds[0], 0, math.MaxUint32)
			list = append(list, Condition{item.key, low, p.integer(bounds[1], low, math.MaxUint32)})
		}
	}
	slices.SortFunc(list, func(a, b Condition) int {
		return strings.Compare(a.Attribute, b.Attribute)
	})
	return list
}

func (p *parser) columns(root *node, s *Study) {
	seen := make(map[string]bool)
	for _, n := range p.list(root.get("columns"), 1, columnsMax) {
		c := p.column(n, s.Version)
		if seen[foldName(c.Name)] {
			p.failf(n, "the column %q is declared twice: two forms of one column could differ by a "+
				"single row, so keep one", c.Name)
		}
		seen[foldName(c.Name)] = true
		if s.People() && c.Range != nil {
			p.failf(n, `%s: people answer only choices: replace "range" with "cuts"`, c.Name)
		}
		if s.People() && c.find(NoAnswer) >= 0 {
			p.failf(n, "%s: remove the value %q, which every question has", c.Name, NoAnswer)
		}
		if s.Private() {
			p.checkPrivateColumn(n, &c)
		}
		s.Columns = append(s.Columns, c)
	}
}

func (p *parser) column(n *node, version int) Column {
	p.object(n, []string{"name"}, "range", "cuts", "values", "question", "label")
	if label := n.get("label"); label != nil && version == 1 {
		p.failf(label, `a label needs "study": 2`)
	}
	c := Column{
		Name:     p.line(n.get("name"), nameBytesMax),
		Label:    p.line(n.get("label"), nameBytesMax),
		Question: p.line(n.get("question"), purposeBytesMax),
		Range:    p.ascending(n.get("range"), 2, 2),
		Cuts:     p.ascending(n.get("cuts"), 1, valuesMax-1),
	}
	if foldName(c.Name) == "" {
		p.failf(n, "name: %q has no letter or digit", c.Name)
	}
	seen := make(map[string]bool)
	for _, item := range p.list(n.get("values"), 2, valuesMax) {
		value := p.scalar(item)
		if seen[foldValue(value)] {
			p.failf(item, "%s: the value %q is listed twice", c.Name, value)
		}
		c.Values, seen[foldValue(value)] = append(c.Values, value), true
	}
	if min(len(c.Range), 1)+min(len(c.Cuts), 1)+min(len(c.Values), 1) != 1 {
		p.failf(n, `%s: a column has exactly one of "range", "cuts" and "values"`, c.Name)
	}
	if r := c.Range; r != nil && r[1]-r[0] < relativeWidthMin*max(-r[0], r[1]) {
		p.failf(n, "%s: the range is too narrow for numbers of this size: widen it", c.Name)
	}
	if c.Cuts != nil {
		c.Values = []string{"<" + formatNumber(c.Cuts[0])}
		for i, cut := range c.Cuts[1:] {
			c.Values = append(c.Values, formatNumber(c.Cuts[i])+" to <"+formatNumber(cut))
		}
		c.Values = append(c.Values, ">="+formatNumber(c.Cuts[len(c.Cuts)-1]))
	}
	return c
}

func formatNumber(v float64) string { return strconv.FormatFloat(v, 'f', -1, 64) }

func (p *parser) ascending(n *node, least, most int) (list []float64) {
	for i, item := range p.list(n, least, most) {
		if list = append(list, p.number(item)); i > 0 && list[i]-list[i-1] < widthMin {
			p.failf(item, "%s: each number must be greater than the one before it", n.key)
		}
	}
	return list
}

func (p *parser) analyses(root *node, s *Study) {
	limit := NumbersMax
	if s.People() {
		limit = BallotNumbersMax
	}
	for _, n := range p.list(root.get("analyses"), 1, columnsMax) {
		for _, a := range p.entry(n, s) {
			if p.err != nil {
				return
			}
			p.checkAnalysis(n, s, a)
			s.Analyses = append(s.Analyses, a)
			if p.err == nil && s.Len() > limit {
				p.failf(n, "with this analysis the study has %s sums, and the limit is %d: use fewer "+
					"analyses, columns or values", atLeast(n, s.Len()), limit)
			}
		}
	}
}

func (p *parser) analysis(n *node, s *Study) (a Analysis) {
	for _, kind := range []Kind{Logistic, Linear, Mean, Count} {
		if n.get(string(kind)) != nil {
			a.Kind = kind
		}
	}
	key := string(a.Kind)
	switch a.Kind {
	case Count:
		p.object(n, []string{key})
		a.On = p.names(n.get(key), s, crossedMax)
		return a
	case Mean:
		p.object(n, []string{key}, "by")
		a.On = p.names(n.get("by"), s, crossedMax)
	case Linear, Logistic:
		p.object(n, []string{key, "on"}, "by_site")
		a.On, a.BySite = p.names(n.get("on"), s, CoefficientsMax-1), p.boolean(n.get("by_site"))
	default:
		p.failf(n, `an analysis is an object with one of "count", "mean", "linear" and "logistic"`)
		return a
	}
	a.Outcome = p.name(n.get(key), s)
	return a
}

// names reads a list of declared columns, or a single one.
func (p *parser) names(n *node, s *Study, most int) (list []string) {
	if n != nil && n.token != json.Delim('[') {
		return []string{p.name(n, s)}
	}
	for _, item := range p.list(n, 1, most) {
		list = append(list, p.name(item, s))
	}
	return list
}

func (p *parser) name(n *node, s *Study) string {
	name := p.line(n, nameBytesMax)
	folded := foldName(name)
	for _, c := range s.Columns {
		if foldName(c.Name) == folded {
			return c.Name
		}
	}
	if p.err == nil {
		if near, ok := suggest.Near(name, s.names()); ok {
			p.failf(n, "the column %q is not declared: did you mean %q?", name, near)
		}
		p.failf(n, `the column %q is not declared: add it to "columns"`, name)
	}
	return name
}

func (s *Study) names() []string {
	names := make([]string, len(s.Columns))
	for i, c := range s.Columns {
		names[i] = c.Name
	}
	return names
}

func (p *parser) checkAnalysis(n *node, s *Study, a Analysis) {
	if s.People() && a.Kind != Count {
		p.failf(n, `a study of people can only "count"`)
	}
	if s.Private() && a.Kind != Count {
		p.failf(n, `a study with "epsilon" has only "count" and "pairs"; fit models to its synthetic table`)
		return
	}
	names := a.columns()
	for i, name := range names {
		if slices.Contains(names[:i], name) {
			p.failf(n, "the analysis uses the column %q twice", name)
		}
		if i < len(a.On) && !a.regression() && s.Column(name).Values == nil {
			p.failf(n, `%s is a number, but groups need a choice: replace its "range" with "cuts"`, name)
		}
	}
	switch outcome := s.Column(a.Outcome); {
	case a.Kind == Logistic && len(outcome.Values) != 2:
		p.failf(n, "the outcome of a logistic regression needs two values or one cut, which %s does "+
			"not have", a.Outcome)
	case (a.Kind == Mean || a.Kind == Linear) && outcome.Range == nil:
		p.failf(n, `%s is a choice, but %q needs a number with a "range"`, a.Outcome, a.Kind)
	}
	if count := len(s.terms(a.On)) + 1; a.regression() && count > CoefficientsMax {
		p.failf(n, "the regression has %d coefficients, and the limit is %d: use fewer columns or "+
			"values", count, CoefficientsMax)
	}
}
