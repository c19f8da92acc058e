package build

import (
	"regexp"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/seal/list"
)

// sampleRows is the number of a file's rows from which a rule is inferred.
const sampleRows = 500

// inferRule returns the rule for a column, whose name may be empty, and a sample of its keys. A
// column needs either a telling name and mostly valid keys, or almost only keys of a telling shape.
func inferRule(column string, keys []string) list.Rule {
	share := func(fits func(string) bool) (percent int) {
		for _, key := range keys {
			if fits(key) {
				percent += 100
			}
		}
		return percent / max(len(keys), 1)
	}
	kinds := []struct {
		rule        list.Rule
		name, shape string
	}{
		{list.Hash, `hash|digest|^(md5|sha\d+|ntlm)$`, `^[[:xdigit:]]+$`},
		{list.Exact, `pass(word|phrase)|secret|token|(user|file|login)name`, `^$`},
		{list.Text, `e?mail`, `^\S+@\S+\.\S+$|^0x[[:xdigit:]]+$`},
		{list.Date, `date|born|birth|dob|geburt`, datePattern.String()},
		{list.Phone, `phone|mobile|fax|msisdn|^tel`, `^\+`},
		{list.Domain, `domain|host|website`, `^[^@/]+\.(\pL{2,3}|info|example|xn--\w+)\.?$`},
		{list.Account, `iban|account(no|number|s)?$|passport|card(no|number)?$|ssn|konto`, ibanShape},
		{
			list.Party, `names?\d*$|alias|^aka$|^(company|firma?|person|party|entity|organi[sz]ation)$`,
			`^['"]?\p{Lu}[\pL.,'’&-]*( [\pL.,'’&()-]+)+$`,
		},
	}
	for _, k := range kinds {
		if regexp.MustCompile(k.name).MatchString(ingest.FoldColumn(column)) &&
			(len(keys) == 0 || share(k.rule.Accepts) >= 50) {
			return k.rule
		}
	}
	// The rule date reports serial numbers and years of two digits, which exact would hide.
	if regexp.MustCompile(`^(date|born|dob)$|birthda|dateof`).MatchString(ingest.FoldColumn(column)) {
		return list.Date
	}
	for _, k := range kinds {
		shape := regexp.MustCompile(k.shape)
		if share(func(key string) bool { return shape.MatchString(key) && k.rule.Accepts(key) }) >= 70 {
			return k.rule
		}
	}
	return list.Exact
}

// chooseRule returns the rule of a key column for which the author named none. A rebuild keeps the
// rule, so that clients keep their answers and their costs.
func (s *source) chooseRule(name string, inferred list.Rule) list.Rule {
	rule := inferred
	if i := slices.IndexFunc(s.previous, func(c list.Column) bool { return c.Name == name }); i >= 0 {
		rule = s.previous[i].Rule
	} else if s.released {
		rule = list.Exact
	}
	flag := "--key " + name + "="
	if s.isLines() {
		flag = "--lines "
	}
	if rule != inferred && inferred != list.Exact {
		s.notef("kept the previous edition's rule %s; %s%s finds more spellings", rule, flag, inferred)
	} else if rule == list.Exact && !s.released && len(s.previous) == 0 {
		s.notef("with the rule exact, another case or spacing is not listed; for names, pass %sparty", flag)
	}
	return rule
}

// publicName returns the name under which clients see a key that is not one named column.
func publicName(spec string, rule list.Rule, numbered bool) string {
	switch first, _, _ := strings.Cut(spec, ","); {
	case !numbered && !strings.ContainsAny(first, "+:"):
		return strings.TrimSpace(first)
	case rule == list.Party || rule == list.Alike:
		return "name"
	case rule.Format() == 1 && rule != list.Name:
		return "key"
	}
	return string(rule)
}
